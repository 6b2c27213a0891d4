// The options of a rollout, and what their callbacks receive.

import type { CanaryLimits, CanaryRules, Rollout } from "@dister/model";
import type { CallOptions } from "../connection/caller.ts";
import type { PlannedChange, RolloutInstance } from "./rollout-stages.ts";

/** Options of `rollouts.run` and `rollouts.plan`. */
export interface RolloutOptions extends Pick<CallOptions, "signal">, CanaryLimits {
  /** How many instances have the change after each stage: numbers and percentages. Default: `[1, "50%", "100%"]`. The last is always all. */
  readonly stages?: readonly (number | string)[] | undefined;
  /**
   * Milliseconds for which all changed instances must pass after each stage, default 30,000. It must be at least what their checks need
   * to fail, or 0, which also leaves out the canaries.
   */
  readonly soakMs?: number | undefined;
  /**
   * Called when the canaries have started, every five seconds during each soak, and after it. If it throws or returns false, the
   * rollout fails.
   */
  readonly verify?: ((stage: VerifiedStage) => unknown) | undefined;
  /** False: no canaries, for programs whose versions must not serve the same browser. Default: true. */
  readonly canary?: boolean | undefined;
  /** Statuses below 500 that also count as failures of a request, such as `[429]` or `["4xx"]`. */
  readonly failOn?: readonly (number | string)[] | undefined;
  /** Milliseconds without a reply after which a request counts as failed, default 10,000. More is allowed if the old version needs more. */
  readonly replyTimeoutMs?: number | undefined;
  /** Milliseconds without progress after which a stage fails, default 120,000. Also the limit of `verify`. */
  readonly stageTimeoutMs?: number | undefined;
  /** Milliseconds after the death of this process until all instances return to the stored value, default 10,000. */
  readonly ttlMs?: number | undefined;
  /** The key must have this `modifyIndex`; 0: it must be missing. */
  readonly ifModifyIndex?: number | undefined;
  /** For the history of the key. */
  readonly message?: string | undefined;
  /** Called several times a second. */
  readonly onProgress?: ((progress: RolloutProgress) => void) | undefined;
}

/** The stage that `verify` is called for. */
export interface VerifiedStage {
  /** From 1. */
  readonly stage: number;
  /** The instances that run the change. Their addresses reach only the new version. */
  readonly instances: readonly RolloutInstance[];
  /** Aborts when the rollout has ended. */
  readonly signal: AbortSignal;
}

/** A running rollout, with the state of its instances. */
export interface RolloutProgress {
  /** With the live counts in `comparison`. */
  readonly rollout: Rollout;
  readonly instances: readonly RolloutInstance[];
  /** Milliseconds of the present soak that have passed. More than `soakMs` while a doubtful comparison extends the soak. */
  readonly soakedMs: number;
  /** After a failure: the ids of the instances that were not yet seen to return. If the last call lists any, they may still run the change. */
  readonly returning?: readonly string[] | undefined;
}

/** The validated change and options. */
export interface RolloutRequest extends PlannedChange, Omit<RolloutOptions, keyof PlannedChange> {
  readonly stageTimeoutMs: number;
  readonly rules: CanaryRules;
}
