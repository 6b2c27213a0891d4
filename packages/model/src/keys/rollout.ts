// What a rollout, its instances, and its observers exchange, through ordinary keys and the metadata of instances.
// The servers do not run rollouts. See docs/internals/rollouts.md.

import { DisterError, LIMITS, type LogId } from "@dister/types";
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
  uncutText,
  when,
} from "../basics/shape.ts";
import { type CanaryComparison, COMPARISON } from "./comparison.ts";
import type { EnvironmentChanges } from "./environment.ts";
import { OUTPUT, reportsPrefix } from "./process-report.ts";

/** A value that a rollout is trying, stored in the key {@link trialKey}. The key is deleted when the rollout's lease ends. */
export interface Trial {
  /** The id of the rollout. */
  readonly id: LogId;
  readonly value: string;
  /** The instances that are to use the value, by {@link ConfigReport.startId}. */
  readonly startIds: readonly string[];
  /**
   * For each instance under `dister run` that is to prepare the new value but not yet switch to it: the step that it is to reach.
   * The keys are {@link ConfigReport.startId}.
   */
  readonly steps?: Readonly<Record<string, TrialStep>> | undefined;
  /** Absent if the rollout has no canaries. */
  readonly canary?: CanaryRules | undefined;
}

/**
 * How far a rollout asks an instance to go with the new version. Each step includes the steps before it.
 * - `fetch`: the instance fetches the code of the release.
 * - `start`: it starts one new process, the canary, beside its old processes.
 * - `compare`: the canary gets a share of the requests.
 * - `switch`: all processes of the instance run the new version.
 */
export type TrialStep = (typeof TRIAL_STEPS)[number];
export const TRIAL_STEPS = ["fetch", "start", "compare", "switch"] as const;

/** What a proxy needs to know to compare a canary with the old version. */
export interface CanaryRules {
  /**
   * Milliseconds without the headers of a reply after which a request counts as hanging. A proxy allows more if the old version
   * is slower.
   */
  readonly replyTimeoutMs: number;
  /** HTTP statuses below 500 that also count as failed requests, such as `429` or `4xx`. */
  readonly failOn: readonly string[];
  /** True if the instance's proxy should open a second port that reaches only the new version. */
  readonly hasPreview: boolean;
}

/**
 * What `dister run` reports about a key that it watches for the environment or for restarts: which value it uses, and how far it
 * is in a rollout.
 */
export interface ConfigReport {
  readonly key: string;
  /** A random id for this start of the instance. Unlike the id of the instance, it is never used again. */
  readonly startId: string;
  /**
   * The version number of the key whose value the instance uses. Absent if the key does not exist, or if the value comes from a
   * file or from a rollout that has not stored it yet.
   */
  readonly version?: number | undefined;
  /**
   * The id of the rollout whose new, not yet stored value the instance is using. `dister run` reports it once all its processes
   * pass their checks with that value.
   */
  readonly trial?: LogId | undefined;
  /**
   * Set while the instance prepares the new version of a rollout, but has not switched to it. `trial` is the id of the rollout,
   * and `step` is the last completed step. `step` is absent while the instance still fetches the release.
   */
  readonly prepared?: { readonly trial: LogId; readonly step?: TrialStep | undefined } | undefined;
  /** True if the path of the program's working directory contains the variable `RELEASE`. */
  readonly usesRelease?: true | undefined;
  /**
   * True if the instance can run a canary, which requires that its program speaks HTTP and that two copies of it may run at once.
   */
  readonly canCompare?: true | undefined;
  /**
   * A value that the instance cannot use, with the reason. It is either the value that a rollout is trying, or the value that is
   * stored in the key.
   */
  readonly refused?: Refusal | undefined;
  /** `dister run` is replacing its processes with another version. */
  readonly isChanging?: true | undefined;
  /**
   * Milliseconds that `dister run` needs to notice that one of its processes has failed. It checks the processes itself, and
   * reports the result to the cluster at once.
   */
  readonly detectionMs?: number | undefined;
}

interface Refusal extends Pick<ConfigReport, "version" | "trial"> {
  readonly reason: string;
}

/**
 * The status of a rollout. Only a rollout that is `done` has written the key.
 * - `failed`: an instance or the verification has failed.
 * - `conflict`: someone else has written the key.
 * - `interrupted`: the process of the rollout has died, or lost the cluster.
 */
export type RolloutStatus = "running" | "done" | "failed" | "aborted" | "conflict" | "interrupted";

/**
 * The record of a service's latest rollout, stored in the key `<service>/@rollout`. It contains no configuration values, except
 * the name of the release.
 */
export interface Rollout {
  /** The id of the rollout, which is the fencing token of its lock. */
  readonly id: LogId;
  readonly service: string;
  /** The key that is rolled out; absent for a restart. */
  readonly key?: string | undefined;
  readonly message?: string | undefined;
  /** Name of the client that runs it. */
  readonly startedBy: string;
  /** When the rollout started: ISO 8601, by the clock of the client that runs it. */
  readonly startedAt: string;
  readonly updatedAt: string;
  readonly status: RolloutStatus;
  /** What the latest stage is doing, or was doing when the rollout ended. */
  readonly phase: "changing" | "soaking" | "verifying";
  readonly soakMs: number;
  readonly stages: readonly RolloutStage[];
  /** Why the rollout has not ended as `done`. */
  readonly failure?: RolloutFailure | undefined;
  /** For an environment: the names of the variables that change, and the release of the new value. */
  readonly changes?: EnvironmentChanges | undefined;
  readonly release?: string | undefined;
  /** After `done`: the `version` of the key that the rollout has stored. */
  readonly version?: number | undefined;
  /** The request counts of all canaries when this record was written. The reports of the instances contain the live counts. */
  readonly comparison?: CanaryComparison | undefined;
  /** What the user should know although it did not fail the rollout, such as too little traffic, or a machine that was skipped. */
  readonly warnings?: readonly string[] | undefined;
}

/** One stage of a rollout. */
export interface RolloutStage {
  /**
   * What the instances do in this stage. With `prepare`, they fetch the release and start their canaries. With `compare`, their
   * canaries get requests. If the field is absent, they move all their processes to the new version.
   */
  readonly step?: "prepare" | "compare" | undefined;
  /** How many instances have the change after this stage: a number, or a percentage such as `50%`. */
  readonly size: string;
  /**
   * The ids of the instances that this stage adds. The field is missing until the stage begins. An instance of another service that
   * follows the same key has the form `SERVICE/ID`.
   */
  readonly instances?: readonly string[] | undefined;
}

/** Why a rollout has not ended as `done`. */
export interface RolloutFailure {
  /** Id of the instance, if one is the cause. */
  readonly instance?: string | undefined;
  readonly reason: string;
  /** The last lines that the failing process or fetch has printed, with the values of the environment masked. */
  readonly output?: readonly string[] | undefined;
}

interface ReportingService {
  readonly name: string;
  readonly instances: readonly {
    readonly state: string;
    readonly meta?: Readonly<Record<string, string>> | undefined;
  }[];
}

const TRIAL_SUFFIX = "@trial";
const ROLLOUT_SUFFIX = "@rollout";
const HISTORY_SUFFIX = "@history";
const RESTART_SUFFIX = "@restart";
/** The prefix of the names under which reports are stored in `meta`. A number follows it. */
const REPORT_META = "dister.config.";
/** The longest report, which is the longest value that `meta` allows. */
const REPORT_CHARS_MAX = 1_024;
/** The most stages, warnings, or names of variables that are read from a {@link Rollout}. */
const ITEMS_MAX = 1_000;

const MILLISECONDS = when<number>((ms) => Number.isFinite(ms) && ms >= 0);
const TEXTS = list(text, ITEMS_MAX);
const FLAG = optional(oneOf(true));
const ORIGIN = { version: optional(integer()), trial: optional(integer()) };

const CONFIG_REPORT = object<ConfigReport>({
  key: text,
  ...ORIGIN,
  refused: optional(object<Refusal>({ ...ORIGIN, reason: text })),
  startId: text,
  prepared: optional(object({ trial: integer(), step: optional(oneOf(...TRIAL_STEPS)) })),
  usesRelease: FLAG,
  canCompare: FLAG,
  isChanging: FLAG,
  detectionMs: optional(MILLISECONDS),
});

const STAGE = object<RolloutStage>({
  step: optional(oneOf("prepare", "compare")),
  size: matching(/^\d{1,6}%?$/),
  instances: optional(list(text, LIMITS.serviceNodesMax)),
});

const ROLLOUT = object<Rollout>({
  id: integer(1),
  service: text,
  key: optional(text),
  message: optional(text),
  startedBy: text,
  startedAt: time,
  updatedAt: time,
  status: oneOf("running", "done", "failed", "aborted", "conflict", "interrupted"),
  phase: oneOf("changing", "soaking", "verifying"),
  soakMs: MILLISECONDS,
  stages: list(STAGE, ITEMS_MAX),
  failure: optional(object<RolloutFailure>({ instance: optional(text), reason: text, output: optional(OUTPUT) })),
  changes: optional(object({ added: TEXTS, changed: TEXTS, removed: TEXTS })),
  release: optional(text),
  version: optional(integer()),
  // If instances report huge counts, their sum may be out of range. The rest of the rollout must stay readable then.
  comparison: orNothing(COMPARISON),
  warnings: optional(TEXTS),
});

const TRIAL = object<Trial>({
  id: integer(),
  value: uncutText,
  startIds: list(text, Number.POSITIVE_INFINITY),
  // `trialStep` checks the step that it reads.
  steps: optional(when((steps) => typeof steps === "object")),
  canary: optional(
    object<CanaryRules>({ replyTimeoutMs: when((ms) => MILLISECONDS(ms) > 0), failOn: TEXTS, hasPreview: Boolean }),
  ),
});

/**
 * Returns the key of the {@link Trial} for a key. It starts with that key, so every rule that allows reading the key also allows
 * reading the trial.
 */
export function trialKey(key: string): string {
  return key + TRIAL_SUFFIX;
}

/**
 * Returns the key through which a service is restarted: a restart is a rollout of this key, which `dister run` follows. Its value
 * is the id of the last completed restart.
 */
export function restartKey(service: string): string {
  return `${service}/${RESTART_SUFFIX}`;
}

/** Returns the key that stores a service's latest {@link Rollout}. The lock that a running rollout holds has the same name. */
export function rolloutKey(service: string): string {
  return `${service}/${ROLLOUT_SUFFIX}`;
}

/**
 * Returns the key to which each {@link Rollout} is written once, when it has ended. The versions of that key are therefore the
 * latest rollouts.
 */
export function rolloutHistoryKey(service: string): string {
  return `${service}/${HISTORY_SUFFIX}`;
}

/** Whether a key belongs to rollouts, and not to the configuration of its folder. */
export function isRolloutKey(key: string): boolean {
  const isNamed = [ROLLOUT_SUFFIX, HISTORY_SUFFIX, RESTART_SUFFIX].some((name) => key.endsWith(`/${name}`));
  return isNamed || key.endsWith(TRIAL_SUFFIX) || key.includes(reportsPrefix(""));
}

/**
 * Parses the record in which a rollout publishes the value that it is trying. Returns undefined if the record is invalid, which
 * can happen because any client with write access can set its key.
 */
export function parseTrial(json: unknown): Trial | undefined {
  return parse(TRIAL, json);
}

/**
 * Returns how far a rollout asks an instance to go with the new value, or undefined if the rollout has not selected the instance
 * yet.
 * @param startId - the random id that the instance got when it started.
 */
export function trialStep({ startIds, steps }: Trial, startId: string): TrialStep | undefined {
  return startIds.includes(startId) ? "switch" : TRIAL_STEPS.find((step) => step === steps?.[startId]);
}

/** Parses the record of a rollout. Returns undefined if it is invalid, or names a different service than it is stored under. */
export function parseRollout(json: unknown, service: string): Rollout | undefined {
  const rollout = parse(ROLLOUT, json);
  return rollout?.service === service ? rollout : undefined;
}

/**
 * Returns the message for the write of a rollback. A later rollback recognizes this message, and goes further back instead of
 * undoing that write.
 * @param restored - the version whose value is written again, by its number or by its `modifyIndex`.
 */
export function rollbackMessage(restored: `v${number}` | `index ${number}`, note?: string): string {
  return note ? `rollback to ${restored}: ${note}` : `rollback to ${restored}`;
}

/** Returns the last stage that has begun, from 0; -1 before the first. */
export function currentStage({ stages }: Rollout): number {
  return stages.findLastIndex(({ instances }) => instances !== undefined);
}

/**
 * Encodes an instance's reports on its configuration keys as entries of its `meta`. If a report says why a value was refused,
 * that text is shortened to fit.
 */
export function reportsMeta(reports: readonly ConfigReport[]): Record<string, string> {
  return Object.fromEntries(reports.map((report, at) => [REPORT_META + (at + 1), encodeReport(report)]));
}

/** Returns the valid reports in the `meta` of an instance. */
export function configReports(meta: Readonly<Record<string, string>> = {}): ConfigReport[] {
  return Object.entries(meta)
    .filter(([name]) => isReportMeta(name))
    .flatMap(([, json]) => parse(CONFIG_REPORT, json) ?? []);
}

/**
 * Returns the names of the services that have an instance which takes part in the rollouts of a key. Instances in the state
 * `absent` do not count.
 */
export function servicesFollowing(key: string, services: readonly ReportingService[]): string[] {
  const isFollowing = ({ state, meta }: ReportingService["instances"][number]): boolean =>
    state !== "absent" && configReports(meta).some((report) => report.key === key);
  return services.filter(({ instances }) => instances.some(isFollowing)).map(({ name }) => name);
}

/** @throws DisterError `DISTER_ERR_INVALID` if the key is too long to fit into a report. */
export function assertReportable(key: string): void {
  const [got, charsMax] = [JSON.stringify(key).length - 2, REPORT_CHARS_MAX / 2];
  if (got <= charsMax) return;
  const allowed = `at most ${charsMax} characters for a key with rollouts`;
  throw new DisterError("DISTER_ERR_INVALID", { field: "key", got: `${got} characters`, allowed });
}

export function isReportMeta(name: string): boolean {
  return name.startsWith(REPORT_META);
}

function encodeReport(report: ConfigReport): string {
  const { refused } = report;
  const text = JSON.stringify(report);
  if (text.length <= REPORT_CHARS_MAX || !refused?.reason) return text;
  return encodeReport({
    ...report,
    refused: { ...refused, reason: refused.reason.slice(0, refused.reason.length / 2) },
  });
}
