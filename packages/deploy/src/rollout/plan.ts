// Chooses the stages of a rollout, and the instances that take part in each.

import { isSealed } from "@dister/model/environment";
import { durationText } from "@dister/model/text";
import type { TrialStep } from "@dister/supervisor/internal/reports";
import { INCONCLUSIVE_MS } from "../judge/judge.ts";
import type { Names } from "../judge/summary.ts";
import type { RunningInstance } from "../records/application.ts";
import type { BakePolicy } from "../records/policy.ts";
import { problemText } from "../records/report.ts";
import { hasReached, type Stage } from "../records/rollout.ts";
import { beginsGeneration, isSameContent, NO_VERSION, shortNames, type Version } from "../records/version.ts";
import { type ChangeSettings, processSettings, type RolloutSettings, type Settings } from "../settings/settings.ts";
import { refused } from "./operation.ts";
import { replacementAt, replacementsOf } from "./strategies.ts";

/** How one rollout proceeds. Times are in milliseconds. */
export interface RolloutRules extends TimeLimits {
  /** The version that is tried. */
  readonly version: Pick<Version, "runId" | "settings" | "generation">;
  /** True if the version is stored right after its fetch, and then stays. */
  readonly isRecreate?: boolean | undefined;
  readonly stages: readonly Stage[];
  /** How long the canaries are watched, and each stage of the switch. */
  readonly soakMs: { readonly compare: number; readonly switch: number };
  readonly names: Names;
  /** How the visitors judge the version. Absent if no requests are judged. */
  readonly policy?: Omit<BakePolicy, "pages"> | undefined;
  /** Why the bake cannot roll back the version, although the settings ask for that. */
  readonly warnReason?: string | undefined;
  /** The rollout fails if its canaries get fewer requests than this, even after it has waited beyond the soak for more. */
  readonly minRequests?: number | undefined;
  readonly hasVerification: boolean;
  /** True if no process tries the version before the rollout ends. */
  readonly isForced?: true | undefined;
  /** The process types that serve requests. An instance of each must run the version before it is stored. */
  readonly servingTypes: readonly string[];
}

/** How long the instances may go without progress, in milliseconds. */
export interface TimeLimits {
  readonly stageTimeoutMs: number;
  /** The time that is added while an instance fetches. */
  readonly fetchTimeoutMs: number;
}

/** The step that each instance has been asked to reach, by its `startId`. */
export type StepOf = (startId: string) => TrialStep | undefined;

const DEFAULTS = { stages: ["1", "50%", "100%"], soakMs: 30_000, stageTimeoutMs: 120_000 };
const WITHOUT_CANARIES: RolloutSettings = { bake: "off", skewProtection: false };
const FETCH_STAGE: Stage = { step: "fetch", size: "100%" };
const STOP_STAGE: Stage = { step: "stop", size: "100%" };
const RELEASE_STAGE: Stage = { step: "release", size: "1" };
export const DEFAULT_RESPONSE_TIMEOUT_MS = 10_000;
export const DEFAULT_FETCH_TIMEOUT_MS = 600_000;
export const DEFAULT_START_TIMEOUT_MS = 60_000;

export function timeLimitsOf(settings: Settings): TimeLimits {
  const startsMs = Object.values(settings.processes).map(
    ({ startTimeout }) => startTimeout ?? DEFAULT_START_TIMEOUT_MS,
  );
  const defaultMs = Math.max(DEFAULTS.stageTimeoutMs, ...startsMs.map((ms) => 2 * ms));
  return {
    stageTimeoutMs: settings.stageTimeout ?? defaultMs,
    fetchTimeoutMs: settings.fetchTimeout ?? DEFAULT_FETCH_TIMEOUT_MS,
  };
}

/**
 * Returns the rules for trying a version on these instances.
 * @param change - the new version, the current version, and the version that a rollback would restore after the promotion.
 * @param given - settings that replace those of the version for this rollout only.
 * @throws DisterError `DISTER_ERR_INVALID` if the rollout could not do what the settings ask for.
 */
export function rulesFor(
  change: { readonly version: Version; readonly before?: Version | undefined; readonly previous?: Version | undefined },
  given: ChangeSettings & {
    readonly hasVerification: boolean;
    readonly hasJob?: boolean;
  },
  instances: readonly RunningInstance[],
): RolloutRules {
  const { version, before = NO_VERSION } = change;
  const settings = { ...version.settings, ...given };
  const { soak: soakMs = DEFAULTS.soakMs, stages: sizes = DEFAULTS.stages } = settings;
  const active = activeInstances(instances);
  // An instance without processes has no check, and reports only the defaults.
  const checking = active.filter(({ report }) => report!.count > 0);
  const neededMs = Math.max(0, ...checking.map(({ report }) => report!.detectionMs));
  assertTimes(settings, neededMs);
  const replacements = replacementsOf(active, version.settings);
  const isRecreate = beginsGeneration(version);
  const withHttp = servingTypes(active.filter(({ report }) => report!.traffic !== undefined));
  const uncompared = soakMs > 0 ? withHttp.filter((type) => isRecreate || replacements[type] !== "canary") : [];
  const hasCanaries = soakMs > 0 && !isRecreate && active.some((instance) => canRunCanary(instance, version.settings));
  const isJudged = hasCanaries || uncompared.length > 0;
  const stages = stagesOf(sizes, { hasJob: given.hasJob, hasCanaries, isRecreate });
  const soaking = previewStages({ version, stages }, instances).filter(
    ({ step, instances: added }) => step === "switch" && added!.length > 0,
  );
  return {
    ...timeLimitsOf(version.settings),
    version: { runId: version.runId, settings: version.settings, generation: version.generation },
    isRecreate,
    stages,
    // The stages of the switch share one soak, so that a deploy takes as long with ten machines as with one.
    soakMs: { compare: soakMs, switch: soakMs && Math.max(neededMs, Math.ceil(soakMs / Math.max(1, soaking.length))) },
    names: shortNames(version, before),
    ...(isJudged && policyOf(change, { ...settings, ...(!hasCanaries && WITHOUT_CANARIES) }, uncompared)),
    minRequests: settings.minRequests,
    hasVerification: given.hasVerification,
    servingTypes: servingTypes(instances),
  };
}

/** @param neededMs - the time that the checks need to detect a failure. */
function assertTimes({ soak = DEFAULTS.soakMs, responseTimeout = 0 }: RolloutSettings, neededMs: number): void {
  if (soak > 0 && soak < neededMs)
    throw refused(`the soak must be 0, or at least ${durationText(neededMs)}, which a check needs to detect a failure`);
  if (responseTimeout > soak + INCONCLUSIVE_MS)
    throw refused(`response-timeout can be at most ${durationText(soak + INCONCLUSIVE_MS)} with this soak`);
}

function stagesOf(
  sizes: readonly string[],
  { hasJob, hasCanaries, isRecreate }: Record<"hasJob" | "hasCanaries" | "isRecreate", boolean | undefined>,
): Stage[] {
  const each = (step: TrialStep, all: readonly string[]): Stage[] => all.map((size) => ({ step, size }));
  const job = hasJob ? [RELEASE_STAGE] : [];
  if (isRecreate) return [FETCH_STAGE, STOP_STAGE, ...job, ...each("switch", ["100%"])];
  // One canary starts first, so that a version that crashes its machine affects only one machine.
  const canaries = hasCanaries ? [...each("start", ["1", "100%"]), ...each("compare", ["100%"])] : [];
  const switches = each("switch", sizes.at(-1) === "100%" ? sizes : [...sizes, "100%"]);
  return [FETCH_STAGE, ...job, ...canaries, ...switches];
}

function policyOf(
  change: Parameters<typeof rulesFor>[0],
  settings: RolloutSettings & { readonly hasJob?: boolean },
  uncompared: readonly string[],
): Pick<RolloutRules, "policy" | "warnReason"> {
  const { bake = "rollback", failOn = [], expect = [], skewProtection = true, notify } = settings;
  const warnReason = bake === "rollback" ? obstacleToRollback(change) : undefined;
  const mode = warnReason === undefined ? bake : "warn";
  return {
    warnReason,
    policy: {
      responseTimeoutMs: settings.responseTimeout ?? DEFAULT_RESPONSE_TIMEOUT_MS,
      failOn,
      expect,
      hasCookies: skewProtection,
      uncompared: uncompared.length > 0 ? uncompared : undefined,
      mode,
      // Old code can damage migrated data without failing a request.
      isFormerFinal: settings.hasJob && mode === "rollback" && settings.bake === undefined ? true : undefined,
      formerId: (change.before ?? NO_VERSION).runId,
      notify,
    },
  };
}

/** Returns the rules for a version that no process tries. They end with its release command, or else with the stop of `recreate`. */
export function forcedRules(version: Version, hasJob: boolean): RolloutRules {
  const isRecreate = beginsGeneration(version);
  const first: Stage[] = isRecreate ? [FETCH_STAGE, STOP_STAGE] : [{ step: "fetch", size: "1" }];
  return {
    ...timeLimitsOf(version.settings),
    version: { runId: version.runId, settings: version.settings, generation: version.generation },
    isRecreate,
    stages: hasJob ? [...first, RELEASE_STAGE] : first,
    soakMs: { compare: 0, switch: 0 },
    names: shortNames(version, undefined),
    hasVerification: false,
    isForced: true,
    servingTypes: [],
  };
}

/** Says why an automatic rollback could not be a rollback to the version that runs now, or returns undefined. */
function obstacleToRollback({ version, before, previous }: Parameters<typeof rulesFor>[0]): string | undefined {
  if (before === undefined) return "there is no earlier version";
  if (isSameContent(before, version)) return "a restart changes nothing that could be rolled back";
  if (previous?.runId !== before.runId) return "the machines could not run the version before it";
  // A stolen token of a machine could otherwise bring back a password that was replaced.
  const sealed = [before, version].flatMap(({ variables }) =>
    Object.keys(variables).filter((name) => isSealed(variables[name]!)),
  );
  const isReplaced = sealed.some((name) => before.variables[name] !== version.variables[name]);
  return isReplaced ? "a sealed value changes" : undefined;
}

/** Returns the time that a rollout waits in all, if nothing is in doubt. */
export function totalSoakMs({ soakMs }: RolloutRules, stages: readonly Stage[]): number {
  return stages.reduce((sum, { step, instances }) => sum + (instances?.length ? soakOf(soakMs, step) : 0), 0);
}

export function soakOf(soakMs: RolloutRules["soakMs"], step: Stage["step"]): number {
  return step === "compare" || step === "switch" ? soakMs[step] : 0;
}

/** Returns the stages with the instances that each would add, if nothing changed meanwhile. */
export function previewStages(
  rules: Pick<RolloutRules, "stages" | "version">,
  instances: readonly RunningInstance[],
): Stage[] {
  const steps = new Map<string, TrialStep>();
  return rules.stages.map((stage) => {
    const { step } = stage;
    if (step === "release") return { ...stage, instances: [] };
    if (step === "stop") return { ...stage, instances: instances.map(({ name }) => name) };
    const added = chooseFor(stage, rules, instances, (startId) => steps.get(startId));
    for (const { report } of added) steps.set(report!.startId, step);
    return { ...stage, instances: added.map(({ name }) => name) };
  });
}

/**
 * Returns the instances that can take part in a rollout. A broken instance can, so that a rollout can repair it. An outdated
 * instance is left out, so that one machine's trouble blocks nobody. It takes part if all instances are outdated, or all of a
 * type that serves requests.
 */
export function activeInstances(instances: readonly RunningInstance[]): RunningInstance[] {
  const inUse = instances.filter(({ state, report }) => report && state !== "draining" && state !== "maintenance");
  const current = inUse.filter((instance) => !isOutdated(instance));
  const needed = servingTypes(inUse).filter((type) => !current.some((instance) => instance.type === type));
  return current.length > 0 ? inUse.filter((one) => current.includes(one) || needed.includes(one.type)) : inUse;
}

/** Returns the process types whose instances have a port, unless they are known to run no process. */
export function servingTypes(instances: readonly RunningInstance[]): string[] {
  const serving = instances.filter(({ port, report }) => port !== undefined && report?.count !== 0);
  return [...new Set(serving.map(({ type }) => type))];
}

/** Whether all reporting instances of a type that serves requests have failed to run the current version. */
export function isCurrentRejected(instances: readonly RunningInstance[]): boolean {
  const reporting = instances.filter(({ report }) => report !== undefined);
  return servingTypes(reporting).some((type) =>
    reporting.every((one) => one.type !== type || problemText(one.report, "outdated") !== undefined),
  );
}

/** Whether an instance has failed to run the current version, or is still fetching it. */
export function isOutdated({ report }: RunningInstance): boolean {
  const isLate = report?.isFetching === true && report.running !== report.wanted && report.trial === undefined;
  return isLate || problemText(report, "outdated") !== undefined;
}

/**
 * Returns the instances that a stage must add, so that its share of each process type has reached its step. At the switch, all
 * broken instances go at once, because replacing them loses no capacity.
 */
export function chooseFor(
  { step, size }: Stage,
  { version }: Pick<RolloutRules, "version">,
  instances: readonly RunningInstance[],
  stepOf: StepOf,
): RunningInstance[] {
  // The instances stop by themselves, and decide among themselves who runs the release command.
  if (step === "stop" || step === "release") return [];
  const present = ({ report }: RunningInstance) => report && stepOf(report.startId);
  const active = new Set(activeInstances(instances));
  const isEligible = (one: RunningInstance): boolean => {
    if (step === "start") return present(one) === "fetch" && canRunCanary(one, version.settings);
    // An instance stays in the rollout once it is chosen, because it already holds a part of the change.
    return step === "compare" ? present(one) === "start" : active.has(one) || present(one) !== undefined;
  };
  return [...new Set(instances.map(({ type }) => type))].flatMap((type) => {
    const own = byTurnOfMachines(instances.filter((one) => one.type === type));
    const reachedCount = own.filter((one) => hasReached(present(one), step)).length;
    const candidates = own.filter((one) => isEligible(one) && !hasReached(present(one), step));
    const broken = step === "switch" ? candidates.filter(isBroken) : [];
    const number = Number.parseInt(size, 10);
    const count = size.endsWith("%") ? Math.ceil(((reachedCount + candidates.length) * number) / 100) : number;
    const others = candidates.filter((one) => !broken.includes(one));
    return [...broken, ...others.slice(0, Math.max(0, count - reachedCount - broken.length))];
  });
}

/** Whether an instance should have processes, and none of them passes its check. */
export function isBroken({ report }: RunningInstance): boolean {
  return !report!.isHealthy && report!.count > 0;
}

function canRunCanary(instance: RunningInstance, settings: Settings): boolean {
  const { type, report } = instance;
  const process = processSettings(settings, type);
  const hasProgram = process !== undefined || report!.overrides.includes("command");
  return report!.isHealthy && report!.canCompare && hasProgram && replacementAt(instance, settings) === "canary";
}

/** Orders instances round-robin by machine, so that an early stage does not take all instances of one machine. */
function byTurnOfMachines(instances: readonly RunningInstance[]): RunningInstance[] {
  const countsByHost = new Map<string | undefined, number>();
  const turns = instances.map((instance) => {
    const host = instance.local ?? instance.host;
    const turn = countsByHost.get(host) ?? 0;
    countsByHost.set(host, turn + 1);
    return { instance, turn };
  });
  return turns.sort((a, b) => a.turn - b.turn).map(({ instance }) => instance);
}
