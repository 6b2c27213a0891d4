// The options of a rollout, and what their callbacks receive.

import type { CanaryLimits, CanaryRules, Rollout } from "@dister/model";
import type { CallOptions } from "../connection/caller.ts";
import type { PlannedChange, RolloutInstance } from "./rollout-stages.ts";

/** Options of `rollouts.run` and `rollouts.plan`. */
export interface RolloutOptions extends Pick<CallOptions, "signal">, CanaryLimits {
  /**
   * How many instances run the change after each stage, as numbers or percentages. Default: `[1, "50%", "100%"]`. A final stage
   * of 100% is added if it is missing.
   */
  readonly stages?: readonly (number | string)[] | undefined;
  /**
   * Milliseconds for which all changed instances must stay healthy after each stage, default 30,000. It must be at least as long
   * as their checks need to detect a failure. 0 skips the wait, and the canaries too.
   */
  readonly soakMs?: number | undefined;
  /**
   * Your own test of the new version. It is called when the canaries have started, every five seconds during the waiting period
   * after each stage (`soakMs`), and at the end of that period. If it throws or returns false, the rollout fails.
   */
  readonly verify?: ((stage: VerifiedStage) => unknown) | undefined;
  /**
   * Set it to false to roll out without canaries. With a canary, the requests of one user can alternate between the old and the
   * new version, which breaks programs that keep sessions in memory. Default: true.
   */
  readonly canary?: boolean | undefined;
  /** Statuses below 500 that also count as failures of a request, such as `[429]` or `["4xx"]`. */
  readonly failOn?: readonly (number | string)[] | undefined;
  /**
   * Milliseconds without a reply after which a request counts as failed, default 10,000. The limit grows if the old version is
   * slower.
   */
  readonly replyTimeoutMs?: number | undefined;
  /**
   * Milliseconds without progress after which a stage of the rollout fails, default 120,000. Each call of the `verify` function
   * must also finish within this time.
   */
  readonly stageTimeoutMs?: number | undefined;
  /** Milliseconds after the death of this process until all instances return to the stored value, default 10,000. */
  readonly ttlMs?: number | undefined;
  /** Start only if the key has this `modifyIndex`; 0 means that the key must not exist. */
  readonly ifModifyIndex?: number | undefined;
  /** Why the change is made. It is stored in the history of the key. */
  readonly message?: string | undefined;
  /** Called several times a second. */
  readonly onProgress?: ((progress: RolloutProgress) => void) | undefined;
}

/** The argument of a rollout's `verify` function, which describes the stage to test. */
export interface VerifiedStage {
  /** The number of the stage, starting at 1. */
  readonly stage: number;
  /** The instances that already run the new version. A request to one of their addresses never reaches the old version. */
  readonly instances: readonly RolloutInstance[];
  /** Aborts when the rollout has ended. */
  readonly signal: AbortSignal;
}

/** A running rollout, with the state of its instances. */
export interface RolloutProgress {
  /** The record of the rollout, with the live request counts in `comparison`. */
  readonly rollout: Rollout;
  readonly instances: readonly RolloutInstance[];
  /**
   * For how many milliseconds the changed instances have stayed healthy in the current stage. It exceeds `soakMs` if the rollout
   * waits longer, because it cannot tell yet whether the canaries fail more often than the old version.
   */
  readonly soakedMs: number;
  /**
   * After a failure: the ids of the instances that have not yet been seen back on the old version. Instances listed in the last
   * call of `onProgress` may still run the change.
   */
  readonly returning?: readonly string[] | undefined;
}

/** The validated change and options. */
export interface RolloutRequest extends PlannedChange, Omit<RolloutOptions, keyof PlannedChange> {
  readonly stageTimeoutMs: number;
  readonly rules: CanaryRules;
}
