// What a supervisor reports about its processes.

import { integer, list, object, oneOf, optional, text, time, when } from "@dister/model/shape";

/**
 * The life of a process under `dister run`.
 * - `starting`: it runs, but has not passed its check yet.
 * - `serving`: it passes its check, and gets requests.
 * - `busy`: it has passed its check, but answers nothing at present. It gets requests only while no other process passes.
 * - `failing`: its check fails. It gets requests only while no other process passes.
 * - `draining`: it gets no new requests, and finishes the open ones.
 * - `stopping`: it has received its stop signal.
 */
export type ProcessState = "starting" | "serving" | "busy" | "failing" | "draining" | "stopping";

/** One process, or the slot of a process that has ended and will be started again. */
export interface ProcessReport {
  /** From 1 to the count. A process has the number of the process that it replaces, so two can have the same number for a moment. */
  readonly number: number;
  /** `waiting`: no process with this number runs at present. */
  readonly state: ProcessState | "waiting";
  /**
   * Set only during a rollout. A `canary` runs the new version beside the old processes. A `standby` is an old process that keeps
   * running, so that the rollout can be rolled back quickly.
   */
  readonly role?: "canary" | "standby" | undefined;
  readonly pid?: number | undefined;
  /** The version for display, such as `#7`. */
  readonly version?: string | undefined;
  /** The name of the release that the process runs, from its environment variable `RELEASE`. */
  readonly release?: string | undefined;
  /** The working directory, with links resolved. */
  readonly directory?: string | undefined;
  /** When the process started: ISO 8601, by the clock of its machine. */
  readonly startedAt?: string | undefined;
  /** The memory of the process and its children, to within a tenth. Shared memory counts once. */
  readonly memoryBytes?: number | undefined;
  /** The last result of the check, such as `status 503`, for a process that is `starting` or `failing`. */
  readonly output?: string | undefined;
  /**
   * How often a process with this number has failed and was restarted since the supervisor started. Replacements by a new version,
   * and planned exits, do not count.
   */
  readonly restarts: number;
  /** The last failure of a process with this number. `reason` reads like `exited with code 1`; `at` is ISO 8601. */
  readonly lastEnd?: { readonly reason: string; readonly at: string } | undefined;
}

/** The most lines of output that are reported after a failure, and the most characters of each line. */
export const OUTPUT_LIMITS = { lineCount: 20, lineChars: 300 } as const;

/** Validates the lines of output that another machine has reported. */
export const OUTPUT = list(
  when<string>((line) => text(line).length <= OUTPUT_LIMITS.lineChars),
  OUTPUT_LIMITS.lineCount,
);

/** Why the processes of a version do not start, as far as the supervisor can tell. */
export interface StartHint {
  readonly text: string;
  /** The last lines of the process, with the values of its variables masked. */
  readonly output: readonly string[];
}

export const START_HINT = object<StartHint>({ text, output: OUTPUT });

/** The most processes that are read from a report. It exceeds the old and new processes together at the highest count. */
const PROCESSES_MAX = 1_000;

const PROCESS = object<ProcessReport>({
  number: integer(),
  state: oneOf("starting", "serving", "busy", "failing", "draining", "stopping", "waiting"),
  role: optional(oneOf("canary", "standby")),
  pid: optional(integer()),
  version: optional(text),
  release: optional(text),
  directory: optional(text),
  startedAt: optional(time),
  memoryBytes: optional(integer()),
  output: optional(text),
  restarts: integer(),
  lastEnd: optional(object({ reason: text, at: time })),
});

/** Validates the processes that another machine has reported. */
export const PROCESSES = list(PROCESS, PROCESSES_MAX);
