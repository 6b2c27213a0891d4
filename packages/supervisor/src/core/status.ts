import type { ProcessReport, StartHint } from "./process-report.ts";
import type { ProcessSpec } from "./program.ts";
import type { Refusal, TrialStep } from "./versions.ts";

/** The state of all processes at one moment. */
export interface SupervisorStatus {
  readonly processes: readonly ProcessReport[];
  /**
   * True if a process passes its check. For a program that must not run twice, it also stays true during the gap in which a
   * healthy process is replaced. So it does while a process starts again after a planned exit.
   */
  readonly isHealthy: boolean;
  /** Every process that has passed its check is busy, and answers nothing at present. */
  readonly isBusy: boolean;
  /** A process keeps failing soon after each start. */
  readonly isCrashLooping: boolean;
  /** The version that all processes run, or are being replaced with. Undefined while there is nothing to run. */
  readonly target: ProcessSpec | undefined;
  /** The number of processes that `target` is to have. */
  readonly count: number;
  /** The number of processes that pass their check with `target`, at most `count`. */
  readonly readyCount: number;
  /** A process of another version than `target`, or beyond `count`, is still in use. A canary and a standby do not count. */
  readonly isChanging: boolean;
  /** The code of a version is being fetched. */
  readonly isFetching: boolean;
  /** Why the stored version was given up for now. It stays during a further attempt, until a process passes. */
  readonly refusal: Refusal | undefined;
  readonly trial: TrialStatus | undefined;
  /** Present while a process that has never passed listens at another address than its own. */
  readonly hint?: StartHint | undefined;
  /** The longest time in milliseconds between a failure of a check and its effect on this status. */
  readonly detectionMs: number;
}

/** The progress of a trial, and what has been observed about it. */
export interface TrialStatus {
  readonly id: string;
  /** The port that reaches only the new version, if the rollout asks for one. */
  readonly previewPort?: number | undefined;
  /** The last step that is complete. Undefined while the code is being fetched. */
  readonly step: TrialStep | undefined;
  /** Why the trial was given up. */
  readonly refusal: string | undefined;
  /** The last lines of the new version, with the values of its variables masked. Present only after a refusal. */
  readonly output: readonly string[] | undefined;
}
