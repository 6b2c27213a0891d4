import { checkString } from "@dister/types/internal/arguments";
import { takeKernelLock } from "@dister/types/internal/files";
import { openExclusively } from "./database.ts";
import { databaseError } from "./database-error.ts";
import { assertInstalled } from "./installation.ts";

/**
 * Takes a lock of the kernel on a file, through the SQLite of this package. The lock is effective between containers with a shared
 * disk and ends with the process, even after a crash. The empty file remains after the release. No other code in this process may
 * open the file: closing any descriptor of it releases the lock.
 * @returns the function that releases the lock; keep a reference to it while the lock is needed.
 * @throws DisterError `DISTER_ERR_LOCKED` with the process id of the holder if it is visible; errors of opening a
 *   database.
 */
export function takeFileLock(path: string): () => void {
  checkString("path", path);
  assertInstalled();
  return takeKernelLock(path, begin);
}

function begin(path: string): (() => void) | undefined {
  try {
    const database = openExclusively(path);
    return () => void database.close();
  } catch (error) {
    if ((error as { code?: unknown }).code === "SQLITE_BUSY") return undefined;
    throw databaseError(error, path);
  }
}
