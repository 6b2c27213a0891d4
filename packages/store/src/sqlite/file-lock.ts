import { closeSync, openSync, readFileSync, statSync } from "node:fs";
import { DisterError } from "@dister/types";
import { checkString } from "@dister/types/internal/arguments";
import { diskError } from "@dister/types/internal/files";
import { type Database, openExclusively } from "./database.ts";
import { databaseError } from "./database-error.ts";
import { FILE_MODE } from "./database-file.ts";
import { assertInstalled } from "./installation.ts";

/** Offset of the first byte that SQLite locks. */
const PENDING_BYTE = 0x4000_0000;

/**
 * Locks a file through SQLite, which uses kernel locks: they are effective between containers with a shared disk and
 * end with the process, even after a crash. The empty file remains after the release. No other code in this process may
 * open the file: closing any descriptor of it releases the lock.
 * @returns the function that releases the lock; keep a reference to it while the lock is needed.
 * @throws DisterError `DISTER_ERR_LOCKED` with the process id of the holder if it is visible; errors of opening a
 *   database.
 */
export function takeFileLock(path: string): () => void {
  checkString("path", path);
  assertInstalled();
  makeEmptyFile(path);
  let database: Database;
  try {
    database = openExclusively(path);
  } catch (error) {
    if (codeOf(error) !== "SQLITE_BUSY") throw databaseError(error, path);
    throw lockedBy(path, holderOf(path));
  }
  return () => void database.close();
}

function makeEmptyFile(path: string): void {
  try {
    closeSync(openSync(path, "wx", FILE_MODE));
  } catch (error) {
    if (codeOf(error) !== "EEXIST") throw diskError("create", path, error);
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

function codeOf(error: unknown): unknown {
  return (error as { code?: unknown } | undefined)?.code;
}
