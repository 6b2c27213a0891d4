import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { constants } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { isatty } from "node:tty";
import { CommandError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { startGuard } from "./tree-guard.ts";
import { TREE_VARIABLE, TreeMembers } from "./tree-members.ts";

export interface TreeOptions {
  readonly env: Io["env"];
  /** With `ignore`, the tree has its own process group, so Ctrl-C at a terminal reaches only this process. */
  readonly stdin: "inherit" | "ignore";
  /** Redirects the standard output of the tree to standard error. */
  readonly stdout?: "stderr";
  /** Time between SIGTERM and SIGKILL. */
  readonly graceMs: number;
}

/** A command and all processes that it has started. It ends even if this process is killed. */
export interface ProcessTree {
  readonly pid: number;
  /** Resolves when the first process has ended: with its exit code, or 128 and the number of its signal. */
  readonly exited: Promise<number>;
  /** Resolves with the same code when the last process has ended. */
  readonly ended: Promise<number>;
  /** Sends a signal to all processes. */
  signal(signal: NodeJS.Signals): void;
  /** Sends SIGTERM, and SIGKILL after `graceMs`. Resolves as `ended`; a second call sends nothing. */
  stop(): Promise<number>;
  /** Kills all processes after this time, even if this process is paused. Replaces the time of an earlier call. */
  killAfter(ms: number): void;
}

/** Exit codes of a shell for a command that does not exist, and for one that cannot be executed. */
const [NOT_FOUND, NOT_EXECUTABLE] = [127, 126];
/** Only a parent is notified of the end of a process, so the others are polled. */
const POLL_MS = 25;

/**
 * Starts a command.
 * @throws CommandError with exit code 127 or 126 if it cannot be run.
 */
export async function startTree(command: readonly string[], options: TreeOptions): Promise<ProcessTree> {
  const [file = "", ...args] = command;
  const { stdin, stdout, graceMs } = options;
  // Only processes in the foreground group of a terminal can read from it.
  const onTerminal = stdin === "inherit" && [0, 1, 2].some((descriptor) => isatty(descriptor));
  const ownsGroup = !onTerminal && process.platform !== "win32";
  const id = randomUUID();
  const env = { ...options.env, [TREE_VARIABLE]: `${options.env[TREE_VARIABLE] ?? ""}/${id}` };
  const guard = startGuard(id, graceMs);
  try {
    const child = spawn(file, args, { env, stdio: [stdin, stdout === "stderr" ? 2 : 1, 2], detached: ownsGroup });
    if (child.pid === undefined) throw (await once(child, "error"))[0];
    const members = new TreeMembers(id, child.pid, ownsGroup);
    guard.watch(members.target);
    const exited = once(child, "exit").then(([code, signal]) => (code as number | null) ?? codeOfSignal(signal));
    const tree = superviseTree(members, exited, graceMs);
    void tree.ended.then(() => guard.dismiss());
    return { pid: child.pid, exited, ...tree, killAfter: guard.killAfter };
  } catch (error) {
    guard.dismiss();
    const { code } = error as NodeJS.ErrnoException;
    const exitCode = code === "ENOENT" ? NOT_FOUND : NOT_EXECUTABLE;
    throw new CommandError("DISTER_ERR_INVALID", `cannot run ${JSON.stringify(file)}: ${code}`, exitCode);
  }
}

/** The exit code that a shell reports for a process that a signal has ended. */
export function codeOfSignal(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

function superviseTree(
  members: TreeMembers,
  exited: Promise<number>,
  graceMs: number,
): Pick<ProcessTree, "ended" | "signal" | "stop"> {
  let hasEnded = false;
  let killTimer: NodeJS.Timeout | undefined;
  const ended = exited.then(async (code) => {
    while (members.anyAlive()) await delay(POLL_MS);
    hasEnded = true;
    clearTimeout(killTimer);
    return code;
  });
  // After the end, the ids can belong to other processes.
  const signal = (name: NodeJS.Signals): void => {
    if (!hasEnded) members.signal(name);
  };
  // Repeated, because a process can start another one just before it is killed.
  const kill = (): void => {
    signal("SIGKILL");
    killTimer = setTimeout(kill, POLL_MS);
  };
  const stop = (): Promise<number> => {
    if (!hasEnded && killTimer === undefined) {
      signal("SIGTERM");
      killTimer = setTimeout(kill, graceMs);
    }
    return ended;
  };
  return { ended, signal, stop };
}
