import { readFileSync, statSync, truncateSync } from "node:fs";
import { resolve } from "node:path";
import { DisterError } from "@dister/types";
import { takeKernelLock } from "@dister/types/internal/files";
import { bootId } from "@dister/types/internal/platform";

const SQLITE_BUSY = 5;

/**
 * Takes a lock of the kernel on a file, through the SQLite of Node.js, which has no other way to lock a file.
 * @returns the function that releases the lock; keep a reference to it while the lock is needed.
 * @throws DisterError `DISTER_ERR_LOCKED`; or a plain system error.
 */
export function takeLock(path: string): () => void {
  if (statSync(path, { throwIfNoEntry: false })?.size) takeOverFormerLock(path);
  return takeKernelLock(path, begin);
}

function begin(path: string): (() => void) | undefined {
  // A node brings its own lock, and does not spend memory on this module.
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
  // SQLite would read a relative path that starts with `file:` as a URI.
  const database = new DatabaseSync(resolve(path));
  const close = (): void => database[Symbol.dispose]();
  try {
    // Without any write or journal this works on a full disk and leaves no files.
    database.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE");
    return close;
  } catch (error) {
    close();
    if ((error as { errcode?: number }).errcode === SQLITE_BUSY) return undefined;
    throw error;
  }
}

/** Empties the lock file of 0.6.0, unless its process still runs. The file has that process's id, start time, and boot id. */
function takeOverFormerLock(path: string): void {
  const [pid, start, boot] = readFileSync(path, "utf8").trim().split(" ");
  const holder = Number(pid);
  if (holder > 0 && boot === (bootId() ?? "-") && isAlive(holder) && startOf(holder) === start) {
    throw new DisterError("DISTER_ERR_LOCKED", { path, pid: holder });
  }
  truncateSync(path);
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

/** Start time of a process, in ticks since boot; "-" if the system does not provide it. */
function startOf(pid: number): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    // The program name in parentheses may contain anything. The fields after it are numbers, the 20th is the start time.
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19] ?? "-";
  } catch {
    return "-";
  }
}
