// What a supervisor knows about its processes, as plain data.

import type { ProcessState } from "./process-report.ts";
import type { VersionState } from "./versions.ts";

/**
 * What a process is for. A slot has at most one process in each role, apart from `retired`.
 * - `current`: it occupies its slot, and gets the slot's requests.
 * - `successor`: it is starting, and replaces the current process when it passes its check.
 * - `canary`: it runs a trial beside the current process, and becomes the successor at the switch.
 * - `standby`: it runs the version before the current one. It answers the pages that it has served, takes part in comparisons,
 *   and becomes `current` again after a rollback. A worker keeps taking jobs.
 * - `retired`: it is out of use for good, and drains or stops. A process can get this role from any other.
 *
 * ```
 * canary ──▶ successor ──▶ current ◀──▶ standby
 * ```
 */
export type Role = "current" | "successor" | "canary" | "standby" | "retired";

/** One process at one moment. The supervisor chooses its role, and the process's own behavior determines its state. */
export interface ProcessView {
  /** Unique among all processes that a supervisor has started. */
  readonly id: number;
  /** The number of its slot. */
  readonly slot: number;
  /** The number that the program sees. It differs from `slot` only for a process that was started for a comparison. */
  readonly number: number;
  readonly role: Role;
  readonly state: Exclude<ProcessState, "busy">;
  readonly version: VersionState;
  /** Whether the launcher has started it. */
  readonly isLaunched: boolean;
  /** It has used more memory than its program allows. */
  readonly isOversized: boolean;
  /** Infinite until the process is retired. */
  readonly retiredAtMs: number;
}

/** The result of one pass of a supervisor. */
export interface Pass {
  readonly desired: {
    readonly target: VersionState | undefined;
    readonly count: number;
    readonly canary: VersionState | undefined;
    readonly former: VersionState | undefined;
  };
  readonly processes: readonly ProcessView[];
  /** The process whose incident has caused the pass. */
  readonly failedId: number | undefined;
  readonly nowMs: number;
}

/**
 * Milliseconds for which a retired process still counts as an extra process. Most have ended by then, and one that finishes a
 * long job must not hold up the next batch.
 */
export const LEAVING_MS = 5_000;
