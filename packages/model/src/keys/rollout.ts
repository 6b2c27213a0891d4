// What a rollout, its instances, and its observers exchange, through ordinary keys and the metadata of instances.
// The servers have no part in it. See docs/internals/rollouts.md.

import { DisterError, type LogId } from "@dister/types";
import { reportsPrefix } from "./process-report.ts";

/** A value on trial, in the key {@link trialKey}. It ends with the lease of its rollout. */
export interface Trial {
  /** The id of the rollout. */
  readonly id: LogId;
  readonly value: string;
  /** The instances that are to use the value, by {@link ConfigReport.startId}. */
  readonly startIds: readonly string[];
}

/** What an instance reports about a key that it follows. */
export interface ConfigReport {
  readonly key: string;
  /** A random id for this start of the instance. Unlike the id of the instance, it is never used again. */
  readonly startId: string;
  /** The `version` of the stored value in use; absent for a trial, a missing key, and a value from a file. */
  readonly version?: number | undefined;
  /** The id of the trial in use. `dister run` reports it once all its processes pass with the trial. */
  readonly trial?: LogId | undefined;
  /** A trial or a stored version that it cannot use. */
  readonly refused?: Refusal | undefined;
  /** `dister run` is replacing its processes with another version. */
  readonly isChanging?: true | undefined;
  /** Milliseconds that `dister run` needs to notice a failure. It checks its processes itself, and reports the result at once. */
  readonly detectionMs?: number | undefined;
}

export interface Refusal extends Pick<ConfigReport, "version" | "trial"> {
  readonly reason: string;
}

/**
 * Only `done` has written the key. `failed`: an instance or the verification has failed. `conflict`: the key was written by
 * someone else. `interrupted`: the process of the rollout has died, or lost the cluster.
 */
export type RolloutStatus = "running" | "done" | "failed" | "aborted" | "conflict" | "interrupted";

/** The latest rollout of a service, in the key `<service>/@rollout`. It has no values. */
export interface Rollout {
  /** The fencing token of its lock. */
  readonly id: LogId;
  readonly service: string;
  /** Absent for a restart. */
  readonly key?: string | undefined;
  readonly message?: string | undefined;
  /** Name of the client that runs it. */
  readonly startedBy: string;
  /** ISO 8601, by the clock of that client. */
  readonly startedAt: string;
  readonly updatedAt: string;
  readonly status: RolloutStatus;
  /** The step of the last stage that has begun: the present one, or the one in which the rollout has ended. */
  readonly phase: "changing" | "soaking" | "verifying";
  readonly soakMs: number;
  readonly stages: readonly RolloutStage[];
  /** Why it has not ended as `done`. */
  readonly failure?: RolloutFailure | undefined;
}

/** One stage of a rollout. */
export interface RolloutStage {
  /** How many instances have the change after this stage: a number, or a percentage such as `50%`. */
  readonly size: string;
  /** The ids of the instances that get the change in this stage. The field is missing until the stage begins. */
  readonly instances?: readonly string[] | undefined;
}

/** Why a rollout has not ended as `done`. */
export interface RolloutFailure {
  /** Id of the instance, if one is the cause. */
  readonly instance?: string | undefined;
  readonly reason: string;
}

const TRIAL_SUFFIX = "@trial";
const ROLLOUT_SUFFIX = "@rollout";
const RESTART_SUFFIX = "@restart";
/** Start of the names of reports in `meta`; a number follows. */
const REPORT_META = "dister.config.";
/** Of a value in `meta`. */
const REPORT_CHARS_MAX = 1_024;

/** It starts with the key, so that every rule that allows to read the key also allows to read the trial. */
export function trialKey(key: string): string {
  return key + TRIAL_SUFFIX;
}

/** A restart is a rollout of this key, which `dister run` follows. Its value is the id of the last restart that was completed. */
export function restartKey(service: string): string {
  return `${service}/${RESTART_SUFFIX}`;
}

/** Returns the key of the {@link Rollout}, which is also the name of its lock. */
export function rolloutKey(service: string): string {
  return `${service}/${ROLLOUT_SUFFIX}`;
}

/** Whether a key belongs to rollouts, and not to the configuration of its folder. */
export function isRolloutKey(key: string): boolean {
  const isNamed = [ROLLOUT_SUFFIX, RESTART_SUFFIX].some((name) => key.endsWith(`/${name}`));
  return isNamed || key.endsWith(TRIAL_SUFFIX) || key.includes(reportsPrefix(""));
}

/** Returns undefined for anything else, because any writer can set these keys. */
export function parseTrial(text: unknown): Trial | undefined {
  const trial = parseObject<Trial>(text);
  const isValid = typeof trial.id === "number" && typeof trial.value === "string" && isIds(trial.startIds);
  return isValid ? (trial as Trial) : undefined;
}

/** Returns the trial in the text of a {@link trialKey} if it has chosen this start of an instance. */
export function chosenTrial(text: unknown, startId: string): Trial | undefined {
  const trial = parseTrial(text);
  return trial?.startIds.includes(startId) ? trial : undefined;
}

/** Returns undefined for anything else. */
export function parseRollout(text: unknown): Rollout | undefined {
  const rollout = parseObject<Rollout>(text);
  const { id, service, startedBy, startedAt, updatedAt, status, phase, stages, failure } = rollout;
  const isStage = (stage?: RolloutStage) => typeof stage?.size === "string" && isIds(stage.instances ?? []);
  const isValid =
    typeof id === "number" &&
    [service, startedBy, startedAt, updatedAt, status, phase].every((field) => typeof field === "string") &&
    [rollout.key, rollout.message, failure?.instance].every((field) => isOptional(field, "string")) &&
    (failure === undefined || typeof failure?.reason === "string") &&
    isListOf(stages, isStage);
  return isValid ? (rollout as Rollout) : undefined;
}

/** Returns the last stage that has begun, from 0; -1 before the first. */
export function currentStage({ stages }: Rollout): number {
  return stages.findLastIndex(({ instances }) => instances !== undefined);
}

/** Returns the `meta` for reports. A reason is shortened to fit. */
export function reportsMeta(reports: readonly ConfigReport[]): Record<string, string> {
  return Object.fromEntries(reports.map((report, at) => [REPORT_META + (at + 1), encodeReport(report)]));
}

/** Returns the reports in the `meta` of an instance. */
export function configReports(meta: Readonly<Record<string, string>> = {}): ConfigReport[] {
  return Object.entries(meta)
    .filter(([name]) => isReportMeta(name))
    .map(([, text]) => parseObject<ConfigReport>(text))
    .filter((report): report is ConfigReport => {
      const { key, startId, refused } = report;
      const hasReason = refused === undefined || typeof refused?.reason === "string";
      return typeof key === "string" && typeof startId === "string" && hasReason;
    });
}

/** @throws DisterError `DISTER_ERR_INVALID` for a key that leaves no room in a report. */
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

function parseObject<T>(text: unknown): Partial<T> {
  try {
    return { ...JSON.parse(text as string) };
  } catch {
    return {};
  }
}

function isOptional(value: unknown, type: "string"): boolean {
  return value === undefined || typeof value === type;
}

function isIds(list: unknown): boolean {
  return isListOf(list, (id) => typeof id === "string");
}

function isListOf(list: unknown, isItem: (item: never) => boolean): boolean {
  return Array.isArray(list) && (list as never[]).every(isItem);
}
