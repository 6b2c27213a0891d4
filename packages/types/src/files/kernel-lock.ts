import { closeSync, openSync, readFileSync, statSync } from "node:fs";
import { DisterError } from "../base/errors.ts";
import { diskError } from "./disk-error.ts";

/** Offset of the first byte that SQLite locks. */
const PENDING_BYTE = 0x4000_0000;

/**
 * Locks a file through SQLite, which uses kernel locks: they are effective between containers with a shared disk and
 * end with the process, even after a crash. The empty file remains after the release. No other code in this process may
 * open the file: closing any descriptor of it releases the lock.
 * @param begin - opens the file as a database, begins an exclusive transaction, and returns the function that closes the database.
 *   It returns undefined if the database is busy.
 * @returns the function that releases the lock; keep a reference to it while the lock is needed.
 * @throws DisterError `DISTER_ERR_LOCKED` with the process id of the holder if it is visible; the errors of `begin`.
 */
export function takeKernelLock(path: string, begin: (path: string) => (() => void) | undefined): () => void {
  makeEmptyFile(path);
  const release = begin(path);
  if (release === undefined) throw lockedBy(path, holderOf(path));
  return release;
}

function makeEmptyFile(path: string): void {
  try {
    closeSync(openSync(path, "wx", 0o600));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw diskError("create", path, error);
  }
}

function lockedBy(path: string, pid: number): DisterError {
  if (pid > 0) return new DisterError("DISTER_ERR_LOCKED", { path, pid });
  const message = `${path} is in use by a process that is not visible, for example in another container`;
  return new DisterError("DISTER_ERR_LOCKED", { path, pid }, { message });
}

/**
 * Returns the id of the process that holds the lock, from Linux's `/proc/locks`. Returns 0 if the process is in another
 * container, and on other systems.
 */
function holderOf(path: string): number {
  try {
    const inode = statSync(path).ino;
    const locks = readFileSync("/proc/locks", "utf8").matchAll(
      /^\d+: POSIX +ADVISORY +WRITE (\d+) \w+:\w+:(\d+ \d+) /gm,
    );
    return Number([...locks].find(([, , place]) => place === `${inode} ${PENDING_BYTE}`)?.[1] ?? 0);
  } catch {
    return 0;
  }
}
