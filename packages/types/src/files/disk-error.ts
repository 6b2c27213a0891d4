import { DisterError } from "../base/errors.ts";

/**
 * The `errno` of an exceeded disk quota, on Linux and on macOS. Node.js has no name for this error: its `code` is
 * `Unknown system error -122` instead of `EDQUOT`.
 */
const QUOTA_ERRNOS: readonly unknown[] = [-122, -69];

/**
 * Converts an error of the file system to `DISTER_ERR_DISK_FULL` if the disk or the user's quota is full, and otherwise to
 * `DISTER_ERR_DISK`.
 * @param reason - the reason that `DISTER_ERR_DISK` shows. Default: the code of the cause, or its message if it has no code.
 */
export function diskError(operation: string, path: string, cause: unknown, reason?: string): DisterError {
  const { code, errno, message } = cause as { code?: string; errno?: number; message: string };
  if (code === "ENOSPC" || code === "EDQUOT" || QUOTA_ERRNOS.includes(errno))
    return new DisterError("DISTER_ERR_DISK_FULL", { path }, { cause });
  return new DisterError("DISTER_ERR_DISK", { operation, path, reason: reason ?? code ?? message }, { cause });
}
