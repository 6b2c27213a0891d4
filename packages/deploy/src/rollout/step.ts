// A rollout as a pure function: from its state and one look at the instances to its next state. See packages/deploy/docs/rollout-protocol.md.

import { WEB } from "@dister/model/deploys";
import { countText, durationText } from "@dister/model/text";
import { OUTPUT_LIMITS, type TrialStep } from "@dister/supervisor/internal/reports";
import { type AnalysisState, NO_ANALYSIS } from "../judge/analysis.ts";
import { INCONCLUSIVE_MS, judge } from "../judge/judge.ts";
import { type Summary, summaryOf } from "../judge/summary.ts";
import type { TypedCounts } from "../judge/sums.ts";
import { type RunningInstance, unstoppedInstances } from "../records/application.ts";
import type { AnalysisPolicy } from "../records/policy.ts";
import { namesText } from "../records/problems.ts";
import type { ReleaseJob } from "../records/release-job.ts";
import { judgedCounts, problemText, type TrialReport } from "../records/report.ts";
import { hasReached, type Rollout, type RolloutFailure, type Stage } from "../records/rollout.ts";
import { failureOf, pagesOf } from "./findings.ts";
import { chooseFor, isBroken, isOutdated, type RolloutRules, type StepOf, soakOf } from "./plan.ts";

/** An instance that the rollout has asked to try the version. */
export interface Choice {
  readonly startId: string;
  readonly name: string;
  readonly type: string;
  /** The step that it is to reach. It only grows. */
  step: TrialStep;
  /** True if none of its processes passed, or they kept crashing, when it was last given a step. */
  wasBroken: boolean;
  /** Its last report on the trial, which is kept if the instance disappears. */
  report?: TrialReport | undefined;
  /** When it last showed that it is alive, or else when it was chosen. */
  heardMs: number;
  /** For how long its old processes have been failing while its canary works. */
  harmedMs: number;
}

/**
 * The state of a rollout. Each stage is first `changing`, then `soaking`, and then `verifying`; it skips the phases that it does
 * not need. Times are in *observed* milliseconds, in which the gap between two steps counts for at most a second. So an outage or
 * a pause neither completes a soak nor uses up a time limit.
 */
export interface RolloutState {
  readonly rules: RolloutRules;
  stages: Stage[];
  /** The index of the present stage. */
  at: number;
  phase: Rollout["phase"];
  chosen: Choice[];
  /** The start ids of the instances that were given up before they ran the version. */
  dropped: string[];
  /** The real time of the last step, and the observed time since the first. */
  lastNowMs: number;
  timeMs: number;
  /** For how long all chosen instances have been complete and healthy in this stage. */
  passedMs: number;
  /** The end of that time which no report had confirmed at the last step; undefined if an instance was not ready then. */
  unconfirmedMs: number | undefined;
  /** The highest progress in this stage, and the time since it was reached. */
  progress: number;
  stalledMs: number;
  /** For how long the stage `stop` has waited for an instance that is not stopping a process. */
  stopWaitedMs: number;
  /** For how long the stage `release` has waited for a job that is not known to run, and whether the job has succeeded. */
  job: { waitedMs: number; hasSucceeded: boolean };
  analysis: AnalysisState;
  /** What the proxies have counted, and what follows from it. */
  traffic: Summary | undefined;
  pages: AnalysisPolicy["pages"];
  /** Why the version must not be stored if the wait for further callers ends now. */
  inconclusive: RolloutFailure | undefined;
  /** A route that fails for most callers, at a process type without canaries. It holds up every stage. */
  regression: RolloutFailure | undefined;
  /** The latest run of the user's verification. The driver starts one whenever `round` has grown. */
  verification: { round: number; isRunning: boolean; sinceMs: number };
  /** Set at the end. With `passed`, the driver stores the version. */
  outcome?: { status: "passed"; warnings: string[] } | { status: "failed"; failure: RolloutFailure };
}

/** One look at the world. */
export interface Observation {
  readonly instances: readonly RunningInstance[];
  /** The latest release job, if it belongs to this rollout. */
  readonly job?: ReleaseJob | undefined;
  /** The result of the last verification that has ended. */
  readonly verified?: { readonly round: number; readonly error?: string | undefined } | undefined;
}

/** The most that the gap between two steps counts for, because a longer gap could hide a failure. */
export const STEP_MS_MAX = 1_000;
/** An instance that has missed its reports for this long holds up the rollout. */
const SILENT_MS = 3_000;
/** After this much silence, an instance that has never run the version is left out, and any other fails the rollout. */
const LOST_MS = { unused: 20_000, used: 30_000 };
/** For how long the old version may be unhealthy beside a canary, for example while it restarts after a crash. */
const OLD_VERSION_GRACE_MS = 10_000;
const VERIFY_PAUSE_MS = 5_000;

export function startState(rules: RolloutRules, nowMs: number, round = 0): RolloutState {
  return {
    rules,
    stages: [...rules.stages],
    at: 0,
    phase: "changing",
    chosen: [],
    dropped: [],
    lastNowMs: nowMs,
    timeMs: 0,
    passedMs: 0,
    unconfirmedMs: undefined,
    progress: 0,
    stalledMs: 0,
    stopWaitedMs: 0,
    job: { waitedMs: 0, hasSucceeded: false },
    analysis: NO_ANALYSIS,
    traffic: undefined,
    pages: "none",
    inconclusive: undefined,
    regression: undefined,
    verification: { round, isRunning: false, sinceMs: 0 },
  };
}

/** Returns the next state, and leaves the given one unchanged. */
export function step(before: RolloutState, { instances, job, verified }: Observation, nowMs: number): RolloutState {
  const state = structuredClone(before);
  const elapsedMs = Math.min(nowMs - state.lastNowMs, STEP_MS_MAX);
  state.lastNowMs = nowMs;
  state.timeMs += elapsedMs;
  listen(state, instances, elapsedMs);
  const waiting = state.chosen.filter((choice) => !isComplete(state, choice, instanceOf(choice, instances)));
  measure(state, { instances, waiting, elapsedMs });
  const failure =
    stopFailure(state, instances, elapsedMs) ??
    jobFailure(state, job, elapsedMs) ??
    instanceFailure(state) ??
    lossFailure(state, instances) ??
    visitorsFailure(state, instances, elapsedMs) ??
    verificationFailure(state, verified) ??
    stallFailure(state, waiting, instances);
  if (failure !== undefined) fail(state, failure);
  else if (waiting.length === 0) advance(state, instances);
  return state;
}

function fail(state: RolloutState, failure: RolloutFailure): void {
  state.outcome = { status: "failed", failure };
}

function isCompared({ rules }: RolloutState, { type }: { readonly type: string }): boolean {
  return !rules.policy?.uncompared?.includes(type);
}

function instanceOf({ startId, name }: Choice, instances: readonly RunningInstance[]): RunningInstance | undefined {
  // The name must match too, because another instance could copy the start id, and report success in place of this one.
  return instances.find((one) => one.name === name && one.report?.startId === startId);
}

/** Takes in the reports, and drops the instances that are gone without having run the version. */
function listen(state: RolloutState, instances: readonly RunningInstance[], elapsedMs: number): void {
  for (const choice of state.chosen) {
    const { trial, isHealthy } = instanceOf(choice, instances)?.report ?? {};
    if (trial?.id === state.rules.version.runId) {
      if (trial.beat !== choice.report?.beat) choice.heardMs = state.timeMs;
      choice.report = trial;
    }
    const hasCanary = choice.step === "start" || choice.step === "compare";
    const isAlone = hasCanary && !choice.wasBroken && isHealthy === false && hasReached(trial?.step, "start");
    choice.harmedMs = isAlone ? choice.harmedMs + elapsedMs : 0;
    const isUnused = choice.step === "fetch" || choice.report === undefined;
    const isGone = hasRestarted(choice, instances) || state.timeMs - choice.heardMs > LOST_MS.unused;
    // With `recreate`, an instance that is left out could keep running the old code.
    const isNeeded = state.rules.isRecreate && !state.rules.isForced;
    if (isUnused && isGone && !isNeeded) state.dropped.push(choice.startId);
  }
  state.chosen = state.chosen.filter(({ startId }) => !state.dropped.includes(startId));
}

function hasRestarted({ startId, name }: Choice, instances: readonly RunningInstance[]): boolean {
  return instances.some((one) => one.name === name && one.report !== undefined && one.report.startId !== startId);
}

function isComplete(state: RolloutState, choice: Choice, instance: RunningInstance | undefined): boolean {
  const report = instance?.report;
  if (report?.trial?.id !== state.rules.version.runId || state.timeMs - choice.heardMs > SILENT_MS) return false;
  if (!hasReached(report.trial.step, choice.step)) return false;
  // A canary that is to mend a crashing version cannot wait for that version to be healthy.
  if (choice.step === "fetch" || report.count === 0 || (choice.wasBroken && choice.step !== "switch")) return true;
  // The cluster must reach the proxy too. A firewall can prevent that.
  const isReached = choice.step !== "switch" || (instance!.state !== "critical" && instance!.state !== "unknown");
  return report.isHealthy && isReached;
}

/** Counts the time for the soak, and the time without progress. Progress is counted in processes. */
function measure(
  state: RolloutState,
  { instances, waiting, elapsedMs }: { instances: readonly RunningInstance[]; waiting: Choice[]; elapsedMs: number },
): void {
  if (state.unconfirmedMs !== undefined) {
    state.passedMs =
      waiting.length === 0 ? state.passedMs + elapsedMs : Math.max(0, state.passedMs - state.unconfirmedMs);
  }
  const silences = state.chosen.map(({ heardMs }) => state.timeMs - heardMs);
  state.unconfirmedMs = waiting.length === 0 ? Math.max(0, ...silences) : undefined;

  const reports = state.chosen.flatMap((choice) => instanceOf(choice, instances)?.report ?? []);
  const switched = reports.filter(({ running }) => running === state.rules.version.runId);
  const progress = state.chosen.length - waiting.length + switched.reduce((sum, one) => sum + one.readyCount, 0);
  state.stalledMs = waiting.length === 0 || progress > state.progress ? 0 : state.stalledMs + elapsedMs;
  state.progress = Math.max(state.progress, progress);
}

/** Follows the stop of all old processes. Each instance enforces the time limits of its own processes. */
function stopFailure(
  state: RolloutState,
  instances: readonly RunningInstance[],
  elapsedMs: number,
): RolloutFailure | undefined {
  if (state.stages[state.at]!.step !== "stop") return undefined;
  const stuck = unstoppedInstances(instances, state.rules.version).find(
    ({ report }) => !report?.isPaused || report.processes.length === 0,
  );
  state.stopWaitedMs = stuck === undefined ? 0 : state.stopWaitedMs + elapsedMs;
  if (state.stopWaitedMs <= LOST_MS.used) return undefined;
  return {
    instance: stuck!.name,
    reason: "it has not stopped the old version and saved the new one, so no instance starts",
  };
}

/** Follows the release command. It has a time limit of its own, which its instance enforces. */
function jobFailure(state: RolloutState, job: ReleaseJob | undefined, elapsedMs: number): RolloutFailure | undefined {
  const stage = state.stages[state.at]!;
  if (stage.step !== "release") return undefined;
  const { status = "unknown", instance, reason, output = [] } = job ?? {};
  const isSilent = status === "pending" || status === "unknown";
  state.stages[state.at] = { ...stage, instances: instance === undefined ? [] : [instance] };
  state.job = { waitedMs: isSilent ? state.job.waitedMs + elapsedMs : 0, hasSucceeded: status === "succeeded" };
  const known = { instance, output: output.slice(-OUTPUT_LIMITS.lineCount) };
  if (status === "failed") return { ...known, reason: `the release command ${reason}` };
  if (state.job.waitedMs <= LOST_MS.used) return undefined;
  return status === "pending"
    ? { reason: "no instance has started the release command" }
    : {
        ...known,
        reason: "it stopped, or lost its connection to the cluster, so the outcome of the release command is unknown",
      };
}

function instanceFailure(state: RolloutState): RolloutFailure | undefined {
  for (const choice of state.chosen) {
    const failure = (reason: string): RolloutFailure => failureAt(state, choice, reason);
    if (choice.report?.refusal !== undefined) return failure(choice.report.refusal);
    if (choice.harmedMs > OLD_VERSION_GRACE_MS)
      return failure(
        "the old version became unhealthy beside the canary. If the change is not the cause, skip the canaries with --soak 0",
      );
  }
  return undefined;
}

/**
 * A lost instance fails the rollout even if it was stopped on purpose. A harmful version can look the same, and must not take
 * down one instance after another.
 */
function lossFailure(state: RolloutState, instances: readonly RunningInstance[]): RolloutFailure | undefined {
  for (const choice of state.chosen) {
    if (hasRestarted(choice, instances)) return failureAt(state, choice, "its dister run was restarted");
    if (state.timeMs - choice.heardMs > LOST_MS.used)
      return failureAt(state, choice, "it stopped, or lost its connection to the cluster");
  }
  return undefined;
}

function failureAt({ chosen }: RolloutState, { name, wasBroken, report }: Choice, reason: string): RolloutFailure {
  // An instance that is broken while others are not would fail every rollout.
  const isExceptional = wasBroken && chosen.some((other) => !other.wasBroken);
  const advice = ". It was already unhealthy before the change; to skip this instance, put it into maintenance";
  return { instance: name, reason: isExceptional ? reason + advice : reason, output: report?.output };
}

function stallFailure(state: RolloutState, waiting: readonly Choice[], instances: readonly RunningInstance[]) {
  const { stageTimeoutMs, fetchTimeoutMs } = state.rules;
  const stalled = waiting.find(({ report }) => report?.step !== undefined);
  const limitMs = stalled === undefined ? stageTimeoutMs + fetchTimeoutMs : stageTimeoutMs;
  const choice = stalled ?? waiting[0];
  if (choice === undefined || state.stalledMs <= limitMs) return undefined;
  const instance = instanceOf(choice, instances);
  const isUnreachable = instance?.state === "critical" && instance.report!.isHealthy;
  const cause = isUnreachable ? ": the cluster cannot reach its port, or a check of its machine fails" : "";
  const failure = failureAt(
    state,
    choice,
    `it did not become healthy with the change within ${durationText(limitMs)}${cause}`,
  );
  const isOutage = instance?.report?.processes.some(
    ({ role, state: own }) => own === "failing" && role === (choice.step === "switch" ? "standby" : undefined),
  );
  return isOutage
    ? { ...failure, reason: `${failure.reason}, while the old version fails too`, isInconclusive: true as const }
    : failure;
}

function verificationFailure(state: RolloutState, verified: Observation["verified"]): RolloutFailure | undefined {
  const { verification, timeMs, rules } = state;
  if (!verification.isRunning) return undefined;
  if (verified?.round === verification.round) {
    state.verification = { round: verification.round, isRunning: false, sinceMs: timeMs };
    return verified.error === undefined ? undefined : { reason: `the verification failed: ${verified.error}` };
  }
  if (timeMs - verification.sinceMs <= rules.stageTimeoutMs) return undefined;
  return { reason: `the verification failed: no result within ${durationText(rules.stageTimeoutMs)}` };
}

/** Asks the judge. Proof of harm ends the rollout at any moment. */
function visitorsFailure(state: RolloutState, instances: readonly RunningInstance[], elapsedMs: number) {
  const { version, policy, names } = state.rules;
  if (policy === undefined) return undefined;
  const counts = judgedCounts(instances, version.runId);
  const { analysis, harm, inconclusive, regressions } = judge(state.analysis, counts, Math.round(elapsedMs));
  const widespread = inconclusive.find((one) => one.isWidespread && isCompared(state, one));
  const regressed = regressions.filter((one) => !isCompared(state, one));
  const regression = regressed.find(({ isConfirmed }) => isConfirmed) ?? regressed[0];
  state.analysis = analysis;
  state.traffic = summaryOf(counts, analysis) ?? state.traffic;
  state.pages = counts.length === 0 ? state.pages : pagesOf(counts);
  state.inconclusive = widespread && { ...failureOf(widespread, counts, names), isInconclusive: true };
  state.regression = regression && failureOf(regression, counts, names);
  if (regression?.isConfirmed) return state.regression;
  return harm && failureOf(harm, counts, names);
}

/** Moves on, now that all chosen instances have completed their steps. */
function advance(state: RolloutState, instances: readonly RunningInstance[]): void {
  if (state.phase === "changing") startSoak(state, instances);
  else if (state.phase === "verifying" || isSoaked(state, instances)) finishStage(state, instances);
}

function startSoak(state: RolloutState, instances: readonly RunningInstance[]): void {
  // This also replaces the instances that were dropped.
  if (choose(state, instances)) return;
  const stage = state.stages[state.at]!;
  if (stage.step === "stop") {
    state.stages[state.at] = { ...stage, instances: state.chosen.map(({ name }) => name) };
    return unstoppedInstances(instances, state.rules.version).length === 0 ? nextStage(state, instances) : undefined;
  }
  if (stage.step === "release") return state.job.hasSucceeded ? nextStage(state, instances) : undefined;
  const { step: asked } = stage;
  // The canaries are skipped if no instance can run one at this moment, as when the old version keeps crashing.
  const isNeeded = stage.step === "fetch" || stage.step === "switch";
  if (isNeeded && !state.chosen.some((choice) => hasReached(choice.step, asked))) {
    // An outage that has ended the trial has also ended the leases of the instances, which now register again.
    if (state.timeMs <= LOST_MS.unused) return;
    return fail(state, { reason: "no instance is left to try the change" });
  }
  if (stage.step === "fetch" || stage.instances!.length === 0) return nextStage(state, instances);
  state.passedMs = 0;
  state.verification.sinceMs = state.timeMs;
  state.phase = "soaking";
  if (soakOf(state.rules.soakMs, stage.step) === 0) finishStage(state, instances);
}

/** Runs the last verification of a stage, and then begins the next stage. */
function finishStage(state: RolloutState, instances: readonly RunningInstance[]): void {
  if (state.verification.isRunning) return;
  if (state.phase === "verifying" || !state.rules.hasVerification) return nextStage(state, instances);
  state.phase = "verifying";
  startVerification(state);
}

/** Whether the soak is over. Otherwise it starts the verifications that are due, or ends the rollout with a verdict. */
function isSoaked(state: RolloutState, instances: readonly RunningInstance[]): boolean {
  const { passedMs, unconfirmedMs, rules, verification, timeMs, analysis } = state;
  const { step: present } = state.stages[state.at]!;
  const overtimeMs = passedMs - unconfirmedMs! - soakOf(rules.soakMs, present);
  const counts = judgedCounts(instances, rules.version.runId);
  // The limit also holds up the promotion, because the canaries may have been skipped.
  const tooFewRequests = rules.policy && minRequestsFailure(counts, rules.minRequests);
  const isWaiting =
    analysis.open.some((one) => isCompared(state, one)) ||
    counts.some((one) => one.counts.overdue > 0) ||
    tooFewRequests !== undefined;
  const isLastSwitch = !state.stages
    .slice(state.at + 1)
    .some((stage) => chooseFor(stage, rules, instances, stepsOf(state)).length > 0);
  // An anomaly holds up the canaries and the promotion. It goes on into the bake unless it is widespread.
  const isHeld = state.regression !== undefined || (isWaiting && (present === "compare" || isLastSwitch));
  const failure =
    isHeld && overtimeMs >= INCONCLUSIVE_MS ? (state.regression ?? state.inconclusive ?? tooFewRequests) : undefined;
  if (failure !== undefined) fail(state, failure);
  else if (overtimeMs >= (isHeld ? INCONCLUSIVE_MS : 0)) return true;
  else if (rules.hasVerification && !verification.isRunning && timeMs - verification.sinceMs >= VERIFY_PAUSE_MS)
    startVerification(state);
  return false;
}

function stepsOf({ chosen }: RolloutState): StepOf {
  return (startId) => chosen.find((choice) => choice.startId === startId)?.step;
}

/** `minRequests` applies only to `web` if that has canaries. */
function minRequestsFailure(all: readonly TypedCounts[], minRequests = 0): RolloutFailure | undefined {
  const web = all.filter(({ type }) => type === WEB);
  const requests = (web.length > 0 ? web : all).reduce((sum, { counts }) => sum + counts.new.requests, 0);
  if (requests >= minRequests) return undefined;
  const reason = `the change got only ${countText(requests, "request")}, and at least ${minRequests} are required`;
  return { reason, isInconclusive: true };
}

function startVerification(state: RolloutState): void {
  state.verification = { round: state.verification.round + 1, isRunning: true, sinceMs: state.timeMs };
}

function nextStage(state: RolloutState, instances: readonly RunningInstance[]): void {
  if (state.at < state.stages.length - 1) {
    state.at++;
    state.phase = "changing";
    return advance(state, instances);
  }
  // Instances that have started during the last stage must run the version too, before it is stored.
  if (choose(state, instances)) return;
  const untried = state.rules.servingTypes.find((type) => !state.chosen.some((choice) => choice.type === type));
  if (untried === undefined) state.outcome = { status: "passed", warnings: warningsOf(state, instances) };
  else fail(state, { reason: `no instance of ${untried} is left to try the change` });
}

/** Adds the instances that the present stage still needs. Returns whether there were any. */
function choose(state: RolloutState, instances: readonly RunningInstance[]): boolean {
  const stage = state.stages[state.at]!;
  const choiceOf = (startId: string) => state.chosen.find((choice) => choice.startId === startId);
  const isUsable = ({ name, report }: RunningInstance): boolean =>
    report !== undefined &&
    !state.dropped.includes(report.startId) &&
    (choiceOf(report.startId)?.name ?? name) === name;
  const added = chooseFor(stage, state.rules, instances.filter(isUsable), stepsOf(state));
  for (const instance of added) {
    const { name, type } = instance;
    const { startId } = instance.report!;
    const asked = {
      step: stage.step as TrialStep,
      wasBroken: isBroken(instance) || problemText(instance.report, "crashLoop") !== undefined,
    };
    const known = choiceOf(startId);
    if (known?.name === name) Object.assign(known, asked);
    else state.chosen.push({ startId, name, type, ...asked, heardMs: state.timeMs, harmedMs: 0 });
  }
  state.stages[state.at] = { ...stage, instances: [...(stage.instances ?? []), ...added.map(({ name }) => name)] };
  if (added.length === 0) return false;
  state.progress = 0;
  state.unconfirmedMs = undefined;
  return true;
}

function warningsOf(state: RolloutState, instances: readonly RunningInstance[]): string[] {
  if (state.rules.isForced) return [];
  const isUntried = state.rules.policy !== undefined && !state.traffic?.new.requests;
  const warnings = isUntried ? ["the change got no requests, so only its checks have passed"] : [];
  const skipped = instances
    .filter(({ name }) => !state.chosen.some((choice) => choice.name === name))
    .map((one) => ({ name: `${one.name} (${isOutdated(one) ? "outdated" : one.state})` }));
  if (skipped.length > 0)
    warnings.push(`skipped ${namesText(skipped)}; a skipped instance switches to the new version as soon as it can`);
  if (state.chosen.every((choice) => instanceOf(choice, instances)?.report?.count === 0))
    warnings.push("no process has tried the change, because no instance has one to run");
  else if (state.rules.soakMs.compare > 0 && state.rules.policy === undefined)
    warnings.push("this rollout has judged no requests, so only its checks have passed");
  return warnings;
}
