import type { FetchOutput } from "./fetch-output.ts";
import type { StartHint } from "./process-report.ts";
import type { ProcessSpec, Variables } from "./program.ts";

/** The result of one check. `output` says why it has not passed, such as `status 503`. */
export interface CheckResult {
  /**
   * `failed`: the process has answered with an error. `unreachable`: it has refused or closed the connection. `unknown`: the check
   * could not be carried out, for a reason that lies outside of the process.
   */
  readonly outcome: "passed" | "failed" | "unreachable" | "timeout" | "unknown";
  readonly output: string;
  /** The HTTP status with which an `http` check has failed. */
  readonly status?: number | undefined;
  /** Present if a process that has never passed listens at another address, or does not know the path of its check. */
  readonly hint?: StartHint;
}

/** How a process has ended. */
export interface Exit {
  /** True for the exit code 0, unless the program has only put itself in the background. */
  readonly isClean: boolean;
  /** For people, such as `exited with code 1`. */
  readonly reason: string;
}

/** A started program, with all processes that it has started in turn. */
export interface RunningProcess {
  readonly pid: number;
  /** The port at 127.0.0.1 on which the program must listen. Undefined for a background worker, which serves no requests. */
  readonly port: number | undefined;
  /** Resolves when its main process has ended. Never rejects. */
  readonly exited: Promise<Exit>;
  /**
   * Runs the program's check once, within a time limit. Resolves early if the signal aborts. Never rejects.
   * @param hasRecentReply - if true, a check of the type `reply` sends no request, and only connects to the port.
   */
  check(signal: AbortSignal, hasRecentReply?: boolean): Promise<CheckResult>;
  /**
   * Returns the last lines that the program has printed, within `OUTPUT_LIMITS`, and with the values of its environment variables
   * masked. Until a process in a read-only release has passed a check, the last line is a hint on where it can write.
   */
  lastLines?(): readonly string[];
  /** Returns the memory of all its processes in bytes, or undefined if the system does not tell at present. Never rejects. */
  memoryBytes?(): Promise<number | undefined>;
  /** Asks the program to end, kills it after a time limit, and resolves when none of its processes is left. Never rejects. */
  stop(): Promise<void>;
}

/** What a process is started with. */
export interface Launch {
  /** The number of the process, from 1 to the count. */
  readonly number: number;
  readonly spec: ProcessSpec;
  readonly directory: string;
}

/** Why the code of a version could not be fetched. */
export interface FetchFailure {
  /** A sentence such as `the fetch of v18 exited with code 1`. */
  readonly reason: string;
  /** The last lines that the failed fetch command has printed, limited and masked as in {@link RunningProcess.lastLines}. */
  readonly output: readonly string[];
}

/** A shell command that runs once, with the directory and the variables of a version. */
export interface Task {
  /** Marks its lines in the log. */
  readonly name: string;
  readonly command: string;
  readonly spec: ProcessSpec;
  /** Further variables. */
  readonly variables?: Variables | undefined;
  readonly timeoutMs: number;
  /** How many lines {@link RunningTask.output} returns. Default: `OUTPUT_LIMITS.lineCount`. */
  readonly keptLineCount?: number | undefined;
}

/** A {@link Task} that was started. */
export interface RunningTask {
  /** Resolves when none of its processes is left: with a reason such as `exited with code 1`, or undefined after a success. */
  readonly failure: Promise<string | undefined>;
  /** Returns its last lines, masked as in {@link RunningProcess.lastLines}, and how many lines it has printed in all. */
  output(): { readonly output: readonly string[]; readonly lineCount: number };
}

/** Starts processes. The messages of its errors are shown to users, and contain no values of variables. */
export interface Launcher {
  /**
   * Brings the code of a version to this machine, within a time limit. Several calls may run at once, also for the same release.
   * @param signal - aborts when the version is no longer wanted. The promise then resolves as soon as no process of the fetch is left.
   * @returns undefined if the code is already here. Otherwise a promise that never rejects, and resolves with undefined after a success.
   */
  fetch?(spec: ProcessSpec, signal: AbortSignal): Promise<FetchFailure | undefined> | undefined;
  /**
   * Returns the working directory that the program would have now, with links resolved.
   * @throws Error if there is no such directory.
   */
  resolveDirectory(spec: ProcessSpec): string;
  /** Rejects if the program cannot be run. The error or its `cause` has the `code` of the system, if there is one. */
  start(launch: Launch): Promise<RunningProcess>;
  /** Starts a task, whose code must already be here. Never throws. */
  run(task: Task): RunningTask;
  /** Returns the output of the fetch command of the versions with this `fetchId`, while it runs and for a few seconds afterward. */
  fetchOutput?(fetchId: string | undefined): FetchOutput | undefined;
}
