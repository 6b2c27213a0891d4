// What `dister run` reports about its processes, for `dister ps` and the console. A report is an ordinary key that ends with the
// lease of its instance. It is not part of the instance's `meta`, where each change would wake all callers of the service.

import type { LogId } from "@dister/types";
import { integer, list, object, oneOf, optional, orNothing, parse, text, time, when } from "../basics/shape.ts";
import { type CanaryComparison, COMPARISON } from "./comparison.ts";

/**
 * The life of a process under `dister run`.
 * - `starting`: it runs, but has not passed its check yet.
 * - `serving`: it passes its check, and gets requests.
 * - `failing`: its check fails. It gets requests only while no other process passes.
 * - `draining`: it gets no new requests, and finishes the open ones.
 * - `stopping`: it has received its stop signal.
 */
export type ProcessState = "starting" | "serving" | "failing" | "draining" | "stopping";

/** One process, or the slot of a process that has ended and will be started again. */
export interface ProcessReport {
  /** From 1 to `--count`. A process has the number of the process that it replaces, so two can have the same number for a moment. */
  readonly number: number;
  /** `waiting`: no process with this number runs at present. */
  readonly state: ProcessState | "waiting";
  /**
   * Set only during a rollout. A `canary` runs the new version beside the old processes. A `standby` is an old process that keeps
   * running, so that the rollout can be undone quickly.
   */
  readonly role?: "canary" | "standby" | undefined;
  readonly pid?: number | undefined;
  /** The version for display, such as `v7` or `trial`. It contains no values of the environment. */
  readonly version?: string | undefined;
  /** The name of the release that the process runs, from its environment variable `RELEASE`. */
  readonly release?: string | undefined;
  /** The working directory, with links resolved. */
  readonly folder?: string | undefined;
  /** When the process started: ISO 8601, by the clock of its machine. */
  readonly startedAt?: string | undefined;
  /** Why the check fails, for a `failing` process. */
  readonly output?: string | undefined;
  /**
   * How often a process with this number has failed and was restarted since `dister run` started. Replacements by a new version
   * do not count.
   */
  readonly restarts: number;
  /** The last failure of a process with this number. `reason` reads like `exited with code 1`; `at` is ISO 8601. */
  readonly lastEnd?: { readonly reason: string; readonly at: string } | undefined;
}

/** What `dister run` reports about the processes of one instance. It is stored in the key that {@link reportKey} returns. */
export interface InstanceReport {
  /** The processes, sorted by number and then by age, oldest first. */
  readonly processes: readonly ProcessReport[];
  /** Present while the instance takes part in a rollout. */
  readonly trial?: TrialReport | undefined;
}

/** What an instance has observed while it tried the new version of a rollout. */
export interface TrialReport {
  /** The id of the rollout. */
  readonly id: LogId;
  /** The request counts of the canary and the old version. Present once the comparison starts, and updated about once a second. */
  readonly comparison?: CanaryComparison | undefined;
  /**
   * A second port of the instance's proxy, which reaches only the processes of the new version. It is open only if the rollout
   * asks for it.
   */
  readonly previewPort?: number | undefined;
  /**
   * Set after the new version has failed: the last lines printed by its process, or by the command that fetches its code. The
   * values of environment variables are masked.
   */
  readonly output?: readonly string[] | undefined;
}

/** The most lines in {@link TrialReport.output}, and the most characters of each line. */
export const OUTPUT_LIMITS = { lineCount: 20, lineChars: 300 } as const;

/** The name in the `meta` of an instance that is present while one of its processes keeps failing soon after each start. */
export const CRASH_LOOP_META = "dister.crashLoop";

/** The id of the `ttl` check with which `dister run` reports the health of its processes. */
export const PROCESSES_CHECK = "processes";

/** Returns the prefix of the keys and locks that the instances of a service can write. */
export function reportsPrefix(service: string): string {
  return `${service}/@reports/`;
}

/** Returns the key of the {@link InstanceReport} of an instance. */
export function reportKey(service: string, instanceId: string): string {
  return reportsPrefix(service) + instanceId;
}

/**
 * Parses the report that `dister run` stores about an instance's processes, and drops unknown fields. Returns undefined if it is
 * invalid, which can happen because any client with write access can set the report's key.
 */
export function parseReport(json: unknown): InstanceReport | undefined {
  return parse(REPORT, json);
}

/** Reads {@link TrialReport.output}. */
export const OUTPUT = list(
  when<string>((line) => text(line).length <= OUTPUT_LIMITS.lineChars),
  OUTPUT_LIMITS.lineCount,
);

/** The most processes that are read from a report. It exceeds the old and new processes together at the highest `--count`. */
const PROCESSES_MAX = 1_000;

const PROCESS = object<ProcessReport>({
  number: integer(),
  state: oneOf("starting", "serving", "failing", "draining", "stopping", "waiting"),
  role: optional(oneOf("canary", "standby")),
  pid: optional(integer()),
  version: optional(text),
  release: optional(text),
  folder: optional(text),
  startedAt: optional(time),
  output: optional(text),
  restarts: integer(),
  lastEnd: optional(object({ reason: text, at: time })),
});

const TRIAL = object<TrialReport>({
  id: integer(),
  comparison: optional(COMPARISON),
  previewPort: optional(integer(1, 65_535)),
  output: optional(OUTPUT),
});

const REPORT = object<InstanceReport>({ processes: list(PROCESS, PROCESSES_MAX), trial: orNothing(TRIAL) });
