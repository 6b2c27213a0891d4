import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { Socket } from "node:net";
import { constants, devNull } from "node:os";
import type { Readable } from "node:stream";
import { isatty } from "node:tty";
import { DisterError } from "@dister/types";
import { type OutputPipe, openOutputPipes } from "./output-pipes.ts";
import { type Guard, startGuard } from "./tree-guard.ts";
import { TREE_VARIABLE, TreeProcesses } from "./tree-processes.ts";
import { TreeStopper } from "./tree-stop.ts";

/** Options of {@link startTree}. */
export interface TreeOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Default: the working directory of this process. */
  readonly cwd?: string;
  /**
   * With `inherit` at a terminal, the tree shares the process group of this process, so that it can read from the terminal.
   * Otherwise the tree has its own group, and Ctrl-C reaches only this process. On Windows, a tree never has its own group.
   */
  readonly stdin: "inherit" | "ignore";
  /**
   * `ignore` discards the standard output and standard error of the tree; `capture` provides both in
   * {@link ProcessTree.outputs}. Default: both are inherited.
   */
  readonly output?: "ignore" | "capture";
  /** Milliseconds between the first signal of `stop` and SIGKILL. */
  readonly graceMs: number;
  /** The start of the tree's id, by which a later process can find the tree if this process is killed. */
  readonly family?: string | undefined;
  /** The signal that all processes of the tree get if this process is killed. Default: SIGTERM. */
  readonly stopSignal?: NodeJS.Signals;
}

/** A command and all processes that it has started. It ends even if this process is killed. */
export interface ProcessTree {
  readonly pid: number;
  /** Standard output and standard error if they are captured, and otherwise empty. The caller must read both. */
  readonly outputs: readonly Readable[];
  /** Resolves when the first process has ended: with its exit code, or with 128 plus the number of the signal that ended it. */
  readonly exited: Promise<number>;
  /** Resolves when the command and all processes that it has started have ended, with the same exit code as `exited`. */
  readonly ended: Promise<number>;
  /** Sends a signal to all processes. */
  signal(signal: NodeJS.Signals): void;
  /** Sends a signal to the program itself: neither to launchers above it, such as `npm` and `sh`, nor to its own workers. */
  signalProgram(signal: NodeJS.Signals): void;
  /**
   * Sends SIGTERM to all processes, and SIGKILL after `graceMs`. Resolves as `ended`; a second call sends nothing.
   * @param programSignal - is first sent to the program alone, so that it can stop its workers in its own way. The rest of a
   *   shell command then gets a few seconds to finish, before it gets the signal too. SIGTERM follows for what is left.
   * @param jobMs - if a shell traps `programSignal`, its running command gets that signal only after this time. Default: 0.
   */
  stop(programSignal?: NodeJS.Signals, jobMs?: number): Promise<number>;
  /** Kills all processes after this time, even if this process is paused. Replaces the time of an earlier call. */
  killAfter(ms: number): void;
  /** Tells what the processes are and have, on systems with `/proc`. */
  readonly processes: Pick<TreeProcesses, "anyAlive" | "users" | "sockets" | "memoryBytes">;
}

/** A command that cannot be run. */
export class StartError extends DisterError {
  /** As a shell reports it: 127 if the command does not exist, otherwise 126. */
  readonly exitCode: number;

  constructor(file: string, cause: NodeJS.ErrnoException) {
    const { code } = cause;
    const reason = START_PROBLEMS[code ?? ""];
    const message = `cannot run ${JSON.stringify(file)}: ${reason === undefined ? code : `${reason} (${code})`}`;
    const hint = code === "ENOENT" && /[ =]/.test(file) ? ". To run a shell command line, put sh -c before it" : "";
    super("DISTER_ERR_INVALID", {}, { message: message + hint, cause });
    this.exitCode = code === "ENOENT" ? NOT_FOUND : NOT_EXECUTABLE;
  }
}

const START_PROBLEMS: Readonly<Record<string, string>> = {
  ENOENT: "there is no such program",
  EACCES: "it is not executable, or this user cannot enter the working directory",
  E2BIG: "the environment is too large; Linux allows 128 kB for one variable",
};
/** Exit codes of a shell for a command that does not exist, and for one that cannot be executed. */
const [NOT_FOUND, NOT_EXECUTABLE] = [127, 126];
const OUTPUT_TARGETS = {
  inherit: [1, 2],
  ignore: ["ignore", "ignore"],
  capture: ["pipe", "pipe"],
} as const;

/**
 * Starts a command.
 * @throws StartError if it cannot be run.
 */
export async function startTree(command: readonly string[], options: TreeOptions): Promise<ProcessTree> {
  const [file = "", ...args] = command;
  const { cwd, stdin, output, graceMs, family = "" } = options;
  const ownsGroup = getsOwnGroup(options);
  const id = family + randomUUID();
  const env = { ...options.env, [TREE_VARIABLE]: `${options.env[TREE_VARIABLE] ?? ""}/${id}` };
  let pipes: OutputPipe[] | undefined;
  let guard: Guard | undefined;
  let emptyInput: number | undefined;
  try {
    if (output === "capture") pipes = await openOutputPipes();
    const spareReaders = pipes?.map(({ spareReader }) => spareReader);
    guard = await startGuard(id, { signal: options.stopSignal ?? "SIGTERM", graceMs }, spareReaders);
    // A shell gives its background jobs a read-only `/dev/null`. This one is writable, so that `planSignal` can recognize them.
    if (stdin === "ignore") emptyInput = openSync(devNull, "r+");
    const targets = pipes?.map(({ writer }) => writer) ?? OUTPUT_TARGETS[output ?? "inherit"];
    const child = spawn(file, args, { env, cwd, stdio: [emptyInput ?? stdin, ...targets], detached: ownsGroup });
    const { pid } = child;
    if (pid === undefined) throw (await once(child, "error"))[0];
    const target = ownsGroup ? -pid : pid;
    guard.watch(target);
    const processes = new TreeProcesses(id, target);
    const exited = once(child, "exit").then(([code, signal]) => (code as number | null) ?? codeOfSignal(signal));
    const stopper = new TreeStopper(processes, { pid, exited }, graceMs);
    void stopper.ended.then(guard.dismiss);
    return {
      pid,
      outputs: outputsOf(child, pipes),
      exited,
      ended: stopper.ended,
      signal: (signal) => void stopper.signal(signal),
      signalProgram: (signal) => stopper.signalProgram(signal),
      stop: (signal, jobMs) => stopper.stop(signal, jobMs),
      killAfter: guard.killAfter,
      processes,
    };
  } catch (error) {
    guard?.dismiss();
    for (const { reader } of pipes ?? []) closeSync(reader);
    throw new StartError(file, error as NodeJS.ErrnoException);
  } finally {
    if (emptyInput !== undefined) closeSync(emptyInput);
    for (const descriptor of pipes?.flatMap(({ writer, spareReader }) => [writer, spareReader]) ?? [])
      closeSync(descriptor);
  }
}

/** Returns the streams from which the output of a command can be read. */
function outputsOf(child: ChildProcess, pipes: readonly OutputPipe[] | undefined): Socket[] {
  const outputs =
    pipes?.map(({ reader }) => new Socket({ fd: reader, writable: false })) ??
    [child.stdout, child.stderr].filter((stream) => stream instanceof Socket);
  // A process that has escaped from the tree may hold a pipe open, and must not keep this process alive.
  for (const stream of outputs) stream.unref();
  return outputs;
}

/** Whether a command gets its own process group. Only processes in the foreground group of a terminal can read from it. */
function getsOwnGroup({ stdin }: TreeOptions): boolean {
  const onTerminal = stdin === "inherit" && [0, 1, 2].some((descriptor) => isatty(descriptor));
  return !onTerminal && process.platform !== "win32";
}

/** The exit code that a shell reports for a process that a signal has ended. */
export function codeOfSignal(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

/** Returns the command that runs a line in the shell of this platform. */
export function shellCommand(line: string): string[] {
  return process.platform === "win32" ? ["cmd.exe", "/d", "/c", line] : ["/bin/sh", "-c", line];
}
