import { isDisterError } from "@dister/types";

/** Exit codes of `disterd`. Those above 1 are from sysexits.h; a supervisor should not restart the node after them. */
export const EXIT = { stopped: 0, failed: 1, data: 65, outputLost: 74, config: 78 } as const;

/** System errors that remain until an operator fixes them; all others can be temporary. */
const PERMANENT: ReadonlySet<string> = new Set([
  "ENOENT",
  "ENOTDIR",
  "EISDIR",
  "EEXIST",
  "ELOOP",
  "ENAMETOOLONG",
  "EACCES",
  "EPERM",
  "EINVAL",
  "ENOTFOUND",
  "EAFNOSUPPORT",
]);

/**
 * Returns the exit code after a fatal error of a running node. It is usually 1, because a restart repairs most errors, even a
 * damaged log.
 */
export function stoppedCodeOf(error: unknown): number {
  const isPermanent = isDisterError(error, "DISTER_ERR_ENTRY") || isDisterError(error, "DISTER_ERR_NEWER");
  return isPermanent ? EXIT.data : EXIT.failed;
}

/** The exit code after a failed start; 1 for errors that can be temporary, such as a full disk or a port in use. */
export function exitCodeOf(error: unknown): number {
  if (!isDisterError(error)) return EXIT.failed;
  const { code = "" } = (error.cause ?? {}) as { code?: string };
  switch (error.code) {
    case "DISTER_ERR_CONFIG":
    case "DISTER_ERR_INVALID":
      return isTransient(code) ? EXIT.failed : EXIT.config;
    case "DISTER_ERR_DISK":
      return PERMANENT.has(code) ? EXIT.config : EXIT.failed;
    case "DISTER_ERR_STORE":
      return code === "" ? EXIT.data : EXIT.failed;
    case "DISTER_ERR_DAMAGED":
    case "DISTER_ERR_IDENTITY":
    case "DISTER_ERR_LOG_CORRUPT":
    case "DISTER_ERR_ENTRY":
    case "DISTER_ERR_NEWER":
      return EXIT.data;
    default:
      return EXIT.failed;
  }
}

/** True for temporary system errors, and for certificates that are not valid yet: the clock may not be set. */
function isTransient(code: string): boolean {
  return code === "CERT_NOT_YET_VALID" || (/^E[A-Z\d]+$/.test(code) && !PERMANENT.has(code));
}
