// The desired and the actual state of a supervisor, which are the inputs of `plan`.

import type { ProcessState } from "./process-report.ts";
import type { VersionState } from "./version-state.ts";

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
  /** Whether its last check has passed. */
  readonly passesCheck: boolean;
  /** It has used more memory than its program allows. */
  readonly isOversized: boolean;
  /** Infinite until the process is retired. */
  readonly retiredAtMs: number;
}

/** What a new process is started as. */
export type Placement = Pick<ProcessView, "id" | "slot" | "number" | "role" | "version">;

/** The desired state, resolved to the versions that can run on this machine now. */
export interface Goal {
  /** The version that all slots should run. Undefined if there is nothing to run, or the supervisor stops. */
  readonly target?: VersionState | undefined;
  /** The number of slots, which is 0 without a target. */
  readonly count: number;
  /** True at the beginning of a pause, while requests wait for the next process. */
  readonly holdsRequests?: boolean | undefined;
  /** The trial, while it should have a canary. */
  readonly canary?: VersionState | undefined;
  /** The version whose standbys stay after a trial. */
  readonly former?: VersionState | undefined;
  /** The former version, while a comparison needs a process of it. */
  readonly comparison?: VersionState | undefined;
}

/** The delay that failed starts have caused. */
export interface Backoff {
  /** The number of processes in a row that have never worked. */
  readonly failedStartCount: number;
  /** No process starts before this time. */
  readonly notBeforeMs: number;
}

/**
 * Machines replace the process of an exclusive program one at a time.
 * - `none`: this machine replaces no such process.
 * - `waiting`: it has asked for its turn, and the old process keeps serving.
 * - `taken`: the old process may stop. The turn lasts until the next process serves, or is no longer expected to.
 */
export type TurnState = "none" | "waiting" | "taken";

/** A place for one current process, and for the processes that take part in replacing it. */
export interface SlotView {
  /** Counts from 1. */
  readonly number: number;
  readonly backoff: Backoff;
}

/** What exists at one moment. */
export interface ActualState<Process = ProcessView, Slot = SlotView> {
  /** The oldest first. A retired process can outlast its slot. */
  readonly processes: readonly Process[];
  /** The first `Goal.count` slots are *kept*. Any further slot is *surplus*, and ends when the kept slots have taken over. */
  readonly slots: readonly Slot[];
  /** Applies to the starts of all *extra* processes: successors, canaries, and standbys. */
  readonly extraBackoff: Backoff;
  readonly turn: TurnState;
  /** The id of the latest process that was started, or 0. */
  readonly lastId: number;
}

/** The result of one pass of a supervisor. */
export interface Pass {
  readonly desired: Goal;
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

/** Failures in a row that make a crash loop. */
export const CRASH_LOOP_FAILURES = 3;

/** Returns a copy that does not change with the process. */
export function viewOf(process: ProcessView): ProcessView {
  const { id, slot, number, role, state, version, isLaunched, passesCheck, isOversized, retiredAtMs } = process;
  return { id, slot, number, role, state, version, isLaunched, passesCheck, isOversized, retiredAtMs };
}
