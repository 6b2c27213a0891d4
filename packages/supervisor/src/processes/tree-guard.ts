// Starts scripts/guard.sh, which is explained here because `ps` shows the whole text of the script.
//
// The first line of its input is the target, and each further line is the time until SIGKILL in seconds. An empty line dismisses the
// guard. The input ends when this process does. That can be after the start of the command and before the first line, and the guard
// then finds the processes by their mark alone. `send` signals the target first, and then each marked process outside of it once.
// The order matters, because a shell whose child is killed first would go on with its next command.
//
// Descriptors 3 and 4 are the pipes of a captured output. The guard copies them to 5 and 6 after this process has ended, so that
// a program that logs while it stops does not die of SIGPIPE. If that copy fails or falls behind, the rest is discarded. The guard
// ends soon after the tree, which tells the next `dister run` that an exclusive program can start.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { isResourceExhaustion } from "../core/blame.ts";
import { effectiveUser, readProcessFile } from "./process-table.ts";
import { GUARD } from "./scripts/index.ts";

/** A shell that ends a tree of processes when this process cannot, because it is killed or paused. */
export interface Guard {
  /** Tells the guard which tree to end: the pid of the first process, or its process group as a negative id. */
  watch(target: number): void;
  killAfter(this: void, ms: number): void;
  dismiss(this: void): void;
}

const NAME = "dister-guard";
const NO_GUARD: Guard = { watch() {}, killAfter() {}, dismiss() {} };

/** Returns the id of the tree that a process guards. Undefined if it is no guard of this user. */
export function guardedTree(pid: number): string | undefined {
  const [, , , name, id] = readProcessFile(pid, "cmdline").split("\0", 5);
  return name === NAME && effectiveUser(pid) === process.geteuid?.() ? id : undefined;
}

/**
 * Starts a shell that ends a command and its child processes if this process is killed.
 * @param id - the value in the variable `DISTER_TREE` by which the shell recognizes those processes.
 * @param readers - the descriptors from which their standard output and standard error can be read, if those are captured.
 * @throws on resource exhaustion.
 */
export async function startGuard(
  id: string,
  { signal, graceMs }: { readonly signal: NodeJS.Signals; readonly graceMs: number },
  readers?: readonly number[],
): Promise<Guard> {
  if (process.platform === "win32") return NO_GUARD;
  const stop = signal.slice("SIG".length);
  const args = ["-c", GUARD, NAME, id, String(graceMs / 1_000), String(readers !== undefined), stop];
  const outputs = readers === undefined ? [] : [...readers, 1, 2];
  // The guard gets its own process group: signals to this process's group must not end it, and its `kill 0` must reach only its
  // own timers.
  const guard = spawn("/bin/sh", args, { detached: true, stdio: ["pipe", "ignore", "ignore", ...outputs] });
  if (guard.pid === undefined) {
    const [error] = await once(guard, "error");
    if (isResourceExhaustion(error)) throw error;
    // An image without a shell can still run a program.
    return NO_GUARD;
  }
  const input = guard.stdin!;
  input.on("error", () => {});
  guard.unref();
  return {
    watch: (target) => void input.write(`${target}\n`),
    killAfter: (ms) => void input.write(`${(ms / 1_000).toFixed(3)}\n`),
    dismiss: () => void input.end("\n\n"),
  };
}
