import { DisterError } from "../base/errors.ts";

/** Runs a call of the file system. @throws DisterError `DISTER_ERR_DISK`. */
export function onDisk<T>(operation: string, path: string, run: () => T): T {
  try {
    return run();
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    throw new DisterError("DISTER_ERR_DISK", { operation, path, reason: code ?? message }, { cause });
  }
}
