import { linkSync, readFileSync, renameSync, unlinkSync, writeFileSync } from "node:fs";
import { DisterError } from "@dister/types";
import { bootId } from "@dister/types/internal/platform";

const ATTEMPTS_MAX = 100;

/**
 * Takes a lock file. It contains the process id, the start time of the process, and the boot id of the machine, because process
 * ids are reused. The file is written under another name and linked, so it is never incomplete. The lock of a dead process
 * is taken over, by one process at a time.
 * @returns the function that releases the lock.
 * @throws DisterError `DISTER_ERR_LOCKED`; or a plain system error.
 */
export function takeLock(path: string): () => void {
  const content = `${process.pid} ${startOf(process.pid)} ${bootId() ?? "-"}\n`;
  const own = unusedName(path, content);
  try {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      if (linked(own, path)) return () => release(path, content);
      const seen = contentOf(path);
      if (seen !== undefined) removeStale(path, own, seen);
    }
    throw new DisterError("DISTER_ERR_LOCKED", { path, pid: 0 });
  } finally {
    unlinkSync(own);
  }
}

/**
 * Removes the lock file of a dead process. A second lock file guards this step, so that two processes cannot both take over, one
 * removing the other's new lock.
 */
function removeStale(path: string, own: string, seen: string): void {
  refuseIfHeld(path, seen);
  const guard = `${path}.takeover`;
  if (!linked(own, guard)) {
    const takeover = contentOf(guard);
    if (takeover === undefined) return;
    refuseIfHeld(path, takeover);
    // A process died during its takeover.
    const aside = `${own}.stale`;
    renameSync(guard, aside);
    unlinkSync(aside);
    return;
  }
  try {
    if (contentOf(path) === seen) unlinkSync(path);
  } finally {
    unlinkSync(guard);
  }
}

function refuseIfHeld(path: string, content: string): void {
  const [pid, start, boot] = content.trim().split(" ");
  const holder = Number(pid);
  // A power loss can leave an empty lock file.
  if (!Number.isSafeInteger(holder) || holder <= 0 || boot === undefined) return;
  if (boot !== (bootId() ?? "-") || !isAlive(holder) || startOf(holder) !== start) return;
  throw new DisterError("DISTER_ERR_LOCKED", { path, pid: holder });
}

function release(path: string, content: string): void {
  if (contentOf(path) === content) unlinkSync(path);
}

function unusedName(path: string, content: string): string {
  for (let attempt = 0; ; attempt++) {
    const name = `${path}.${process.pid}.${attempt}`;
    try {
      writeFileSync(name, content, { flag: "wx", mode: 0o600 });
      return name;
    } catch (error) {
      if (!hasCode(error, "EEXIST") || attempt >= ATTEMPTS_MAX) throw error;
    }
  }
}

function linked(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch (error) {
    if (hasCode(error, "EEXIST")) return false;
    throw error;
  }
}

function contentOf(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (hasCode(error, "ENOENT")) return undefined;
    throw error;
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return !hasCode(error, "ESRCH");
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

function hasCode(error: unknown, code: string): boolean {
  // Under Jest, the errors of Node.js are not instances of `Error`.
  return (error as NodeJS.ErrnoException).code === code;
}
