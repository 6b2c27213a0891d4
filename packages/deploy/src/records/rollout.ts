// The records of a rollout: the trial, which instances act on, and the record of its progress, which people read.

import {
  integer,
  list,
  matching,
  object,
  oneOf,
  optional,
  orNothing,
  parse,
  text,
  time,
  when,
} from "@dister/model/shape";
import { ANOMALIES_MAX, OUTPUT, ROUTE, type TrialStep } from "@dister/supervisor/internal/reports";
import { LIMITS } from "@dister/types";
import { TYPED_ANOMALY, type TypedAnomaly } from "../judge/analysis.ts";
import { SUMMARY, type Summary } from "../judge/summary.ts";
import type { SettingChange } from "../settings/settings.ts";
import { type AnalysisPolicy, POLICY_FIELDS } from "./policy.ts";
import { type Changes, COMMIT_FIELDS, type Description, KIND, RELEASE, VERSION, type Version } from "./version.ts";

/** A version that a rollout is trying. Its key ends with the rollout's lease, and no other rollout starts while it exists. */
export interface Trial {
  readonly version: Version;
  /**
   * The `modifyIndex` of the head that the rollout started from. With any other head, as after a restore, the trial is void,
   * unless `recreate` has stored its version there.
   */
  readonly headIndex: number;
  /** How far each chosen instance is to go, by the `startId` of its report. */
  readonly steps: Readonly<Record<string, TrialStep>>;
  /** True while any chosen instance may claim the release job. */
  readonly isReleasing?: true | undefined;
  /** True if no process is to try the version. */
  readonly isForced?: true | undefined;
  /** What the proxies need to judge the version. Absent if no requests are judged. */
  readonly judging?: TrialPolicy | undefined;
}

export interface TrialPolicy extends AnalysisPolicy {
  readonly hasPreview: boolean;
  readonly anomalies: readonly TypedAnomaly[];
}

/**
 * The status of a rollout. Only a rollout that is `done`, or has `isKept`, leaves its version stored.
 * - `failed`: an instance, the release command, or the verification has failed, or the visitors have shown harm or were inconclusive.
 * - `interrupted`: the program that ran the rollout has died, or has lost the cluster for too long.
 */
export type RolloutStatus = "running" | "done" | "failed" | "aborted" | "interrupted";

/** One attempt to make a version current. It contains no values of variables. */
export interface Rollout extends Description, Pick<Version, "number" | "runId"> {
  /** ISO 8601, by the clock of the client that runs it. */
  readonly startedAt: string;
  readonly updatedAt: string;
  readonly status: RolloutStatus;
  readonly changes: Changes;
  readonly stages: readonly Stage[];
  /** What the latest stage is doing, or was doing when the rollout ended. */
  readonly phase: "changing" | "soaking" | "verifying";
  /** How long the latest stage soaks. */
  readonly soakMs: number;
  /** Why the rollout has not ended as `done`. */
  readonly failure?: RolloutFailure | undefined;
  /** True if `recreate` has stored the version, which stays however the rollout ends. A rollback during the rollout clears it. */
  readonly isKept?: true | undefined;
  /** For how many milliseconds after the promotion old processes go on serving their pages. Absent if they stop at once. */
  readonly oldPagesMs?: number | undefined;
  /** What the proxies had counted when this record was written. The reports of the instances contain the live counts. */
  readonly traffic?: Summary | undefined;
  /** What the user should know although it did not fail the rollout, such as too little traffic, or a machine that was skipped. */
  readonly warnings?: readonly string[] | undefined;
}

export interface Stage {
  /** The stage `stop` of `recreate` stores the version, and waits for all old processes. In `release`, one instance runs the release command. */
  readonly step: TrialStep | "stop" | "release";
  /** How many instances of each process type have reached the step afterwards: a number, or a percentage such as `50%`. */
  readonly size: string;
  /** The names of the instances that this stage adds. The field is missing until the stage begins. */
  readonly instances?: readonly string[] | undefined;
}

export interface RolloutFailure {
  /** The name of the instance, if one is the cause. */
  readonly instance?: string | undefined;
  readonly reason: string;
  /** The route at which the visitors have met the harm, if there is one, such as `POST /checkout`. */
  readonly route?: string | undefined;
  /** True if the version was not shown to be harmful, and is only not deployed because it may be. */
  readonly isInconclusive?: true | undefined;
  /** The last lines that the failing process or fetch has printed, with the values of the variables masked. */
  readonly output?: readonly string[] | undefined;
}

const STEPS = ["fetch", "start", "compare", "switch"] as const;
/** The most stages, warnings, or changes that are read from a record. */
const ITEMS_MAX = 1_000;
const TEXTS = list(text, ITEMS_MAX);
export const STEP = oneOf(...STEPS);

const TRIAL = object<Trial>({
  version: VERSION,
  headIndex: integer(),
  steps: when((steps) => Object.values(steps).every(STEP)),
  isReleasing: optional(oneOf(true)),
  isForced: optional(oneOf(true)),
  judging: optional(
    object<TrialPolicy>({ ...POLICY_FIELDS, hasPreview: Boolean, anomalies: list(TYPED_ANOMALY, ANOMALIES_MAX) }),
  ),
});

export const FAILURE = object<RolloutFailure>({
  instance: optional(text),
  reason: text,
  route: optional(ROUTE),
  isInconclusive: optional(oneOf(true)),
  output: optional(OUTPUT),
});

const CHANGES = object<Changes>({
  release: optional(object({ before: RELEASE, after: RELEASE })),
  variables: object({ added: TEXTS, changed: TEXTS, removed: TEXTS }),
  settings: list(object<SettingChange>({ name: text, before: optional(text), after: optional(text) }), ITEMS_MAX),
});

const STAGE = object<Stage>({
  step: oneOf(...STEPS, "stop", "release"),
  size: matching(/^\d{1,6}%?$/),
  instances: optional(list(text, LIMITS.serviceInstancesMax)),
});

const ROLLOUT = object<Rollout>({
  number: integer(),
  kind: KIND,
  runId: text,
  release: RELEASE,
  ...COMMIT_FIELDS,
  author: text,
  message: optional(text),
  startedAt: time,
  updatedAt: time,
  status: oneOf("running", "done", "failed", "aborted", "interrupted"),
  changes: CHANGES,
  stages: list(STAGE, ITEMS_MAX),
  phase: oneOf("changing", "soaking", "verifying"),
  soakMs: integer(),
  failure: optional(FAILURE),
  isKept: optional(oneOf(true)),
  oldPagesMs: optional(integer()),
  // If instances report huge counts, their sum may be out of range. The rest of the rollout must stay readable then.
  traffic: orNothing(SUMMARY),
  warnings: optional(TEXTS),
});

export const parseTrial = (json: unknown): Trial | undefined => parse(TRIAL, json);
export const parseRollout = (json: unknown): Rollout | undefined => parse(ROLLOUT, json);

/** Whether `present` is the given step, or a later one. */
export function hasReached(present: TrialStep | undefined, step: TrialStep): boolean {
  return STEPS.indexOf(present!) >= STEPS.indexOf(step);
}

/** Returns the index of the last stage that has begun; -1 before the first. */
export function currentStage({ stages }: Pick<Rollout, "stages">): number {
  return stages.findLastIndex(({ instances }) => instances !== undefined);
}

/** Returns the warning for a rollout that has not passed, if its release command may have started. */
export function releaseWarning({ stages }: Pick<Rollout, "stages">): string | undefined {
  const hasBegun = stages.some(({ step, instances }) => step === "release" && instances !== undefined);
  return hasBegun ? "The release command may have changed the database." : undefined;
}

/** Returns a rollout as it is shown once its trial is gone although its record says `running`. */
export function interrupted(rollout: Rollout): Rollout {
  const reason = "the command that ran the rollout died, or lost its connection to the cluster";
  return { ...rollout, status: "interrupted", failure: { reason } };
}
