// The decisions of a rollout, as functions of the instances of its service.

import {
  type ConfigReport,
  configReports,
  RELEASE_VARIABLE,
  type Rollout,
  type RolloutFailure,
  type RolloutStage,
  TRIAL_STEPS,
  type TrialReport,
  type TrialStep,
  trialKey,
} from "@dister/model";
import { type CheckResults, DisterError, type InstanceState, type LogId, writtenAddress } from "@dister/types";
import { invalid } from "../connection/settings.ts";
import type { Instance, InstanceChecks } from "../services/instances.ts";

/** An instance as a rollout evaluates it. */
export interface RolloutInstance {
  readonly service: string;
  /**
   * The id of the instance. It has the form `SERVICE/ID` if the instance belongs to another service that also uses the key that
   * is rolled out.
   */
  readonly id: string;
  /** `host:port`. */
  readonly address: string;
  /** If `address` is on loopback: the address of the only machine that can reach it. */
  readonly local?: string | undefined;
  readonly state: InstanceState;
  /**
   * The latest result of the instance's checks, which `state` can lag behind. `unknown` while a result is missing, as after an
   * election.
   */
  readonly health: "passing" | "unknown" | "critical";
  /**
   * Milliseconds since the nodes that check this instance last confirmed `health`. A failure within this time would not be
   * visible yet.
   */
  readonly silentMs: number;
  /** The output of the critical check, if there is one. */
  readonly output?: string | undefined;
  /** What the instance reports about the rollout's key. Absent if it does not follow that key. */
  readonly report?: ConfigReport | undefined;
  /**
   * What `dister run` has observed while this instance last tried the change of a rollout, such as request counts and the output
   * of a failed process.
   */
  readonly seen?: TrialReport | undefined;
  /** Whether the instance is trying a new value in a rollout of any key, or `dister run` is replacing its processes. */
  readonly isChanging: boolean;
}

export interface PlannedChange {
  readonly service: string;
  readonly key: string;
  /** The new value of the key; undefined for a restart. */
  readonly value: string | undefined;
  readonly stages: readonly string[];
  readonly soakMs: number;
  readonly canary: boolean;
  readonly minRequests?: number | undefined;
  readonly maxSlowdown?: number | undefined;
}

/** An instance that a rollout has asked to try its change, with the step that the instance is to reach. */
export interface Choice {
  readonly id: string;
  readonly step: TrialStep;
  /**
   * True if the instance was already unhealthy when the rollout selected it, and has not become healthy with the new version yet.
   * Until it does, a critical check of this instance does not fail the rollout.
   */
  readonly isBroken?: boolean;
  /**
   * True if the instance has not yet reacted to being selected by the rollout, and so may have died before the rollout began. If
   * such an instance disappears, the rollout continues without it.
   */
  readonly mayBeDead?: boolean;
}

/**
 * The instances that a rollout has asked to try its change so far. The keys are start ids, the random ids that instances get each
 * time they start.
 */
export type Chosen = ReadonlyMap<string, Choice>;

/** What a rollout would do with the current instances. */
export interface RolloutPlan {
  /** The instances that each stage adds. */
  readonly stages: readonly (Omit<RolloutStage, "instances"> & { readonly instances: readonly RolloutInstance[] })[];
  /** Instances that are absent, drained, or in maintenance. They take the change after the rollout has stored it. */
  readonly skipped: readonly RolloutInstance[];
}

/** One read of the chosen instances. */
export interface Sample {
  readonly atMs: number;
  readonly isPassing: boolean;
  /**
   * How old the check results are, in milliseconds: the highest {@link RolloutInstance.silentMs} among the instances at which the
   * new version gets requests.
   */
  readonly silentMs: number;
}

/**
 * The result of {@link evaluate}: either the failure that ends the rollout, or the ids of the instances that the rollout is still
 * waiting for.
 */
export type Evaluation = { readonly failure: RolloutFailure } | { readonly waiting: readonly string[] };

const DEFAULT_STAGES = [1, "50%", "100%"] as const;
const STAGES_MAX = 20;
const NAMES_MAX = 10;
/** Milliseconds after which the results of an observer are outdated: it has missed a report. */
const SILENT_MS_MAX = 3_000;
/**
 * A rollout polls its instances to measure for how long they stay healthy (`soakMs`). The gap between two polls counts for at
 * most this many milliseconds, because a longer gap could hide a failure.
 */
export const SOAK_STEP_MS = 1_000;

/**
 * Validates the option `stages`, and returns the size of each stage as text. Adds a final `100%` if it is missing.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function checkedStages(stages: readonly (number | string)[] = DEFAULT_STAGES): string[] {
  if (!Array.isArray(stages) || stages.length > STAGES_MAX) {
    throw invalid(
      "stages",
      Array.isArray(stages) ? `${stages.length} stages` : typeof stages,
      `a list of up to ${STAGES_MAX}`,
    );
  }
  const sizes = stages.map(String);
  const wrong = sizes.find((size) => !/^([1-9]\d{0,5}|[1-9]\d?%|100%)$/.test(size));
  if (wrong !== undefined) throw invalid("stages", wrong, "a number of instances, or a percentage from 1% to 100%");
  return sizes.at(-1) === "100%" ? sizes : [...sizes, "100%"];
}

export function rolloutInstances(
  { service, key }: Pick<PlannedChange, "service" | "key">,
  instances: readonly Instance[],
  results: readonly InstanceChecks[],
): RolloutInstance[] {
  const resultsById = new Map(results.map((result) => [result.id, result]));
  return instances.map((instance) => {
    // An absent instance keeps the `meta` of its last start, which says nothing about the present.
    const reports = instance.state === "absent" ? [] : configReports(instance.meta);
    const report = reports.find((one) => one.key === key);
    return {
      service,
      id: instance.id,
      address: writtenAddress(instance.host ?? "", instance.port ?? null),
      local: instance.local,
      state: instance.state,
      ...health(instance, resultsById.get(instance.id)),
      report,
      isChanging: reports.some(({ trial, isChanging }) => trial !== undefined || isChanging),
    };
  });
}

/**
 * Returns the stages of a rollout, with the instances that each stage would add.
 * @throws DisterError `DISTER_ERR_INVALID` if the rollout could not detect a failure with these instances.
 */
export function planRollout(change: PlannedChange, instances: readonly RolloutInstance[]): RolloutPlan {
  const { service, key, value, soakMs } = change;
  const refused = (message: string) => new DisterError("DISTER_ERR_INVALID", { service }, { message });
  const serving = instances.filter(isServing);
  const blocking = serving.filter(({ report }) => report === undefined).map(({ id }) => id);
  if (blocking.length > 0) {
    const how =
      value === undefined
        ? `cannot be restarted; start them with "dister run", and a token that can read ${key} and ${trialKey(key)}`
        : `do not follow ${key}; start them with "dister run --env", and a token that can read that key`;
    const hint =
      value === undefined ? "" : '. If they read the key with config(), write it with "dister kv put" instead';
    throw refused(
      `${blocking.length} of ${serving.length} instances of ${service} ${how}: ${listText(blocking)}${hint}`,
    );
  }
  const active = instances.filter(isActive);
  if (active.length === 0) throw refused(`no instance of ${service} is in use, so the change cannot be tested`);
  const neededMs = Math.max(...active.map(({ report }) => report!.detectionMs ?? 0));
  if (soakMs > 0 && soakMs < neededMs) {
    throw invalid(
      "soak",
      `${soakMs} ms`,
      `at least ${neededMs} ms, the time that a health check needs to detect a failure`,
    );
  }
  const hasCanaries = change.canary && soakMs > 0 && active.some(canRunCanary);
  if (!hasCanaries && (change.minRequests || change.maxSlowdown)) {
    throw refused(`a limit on requests or latency needs canaries, and this rollout of ${service} has none`);
  }
  const stages: RolloutStage[] = [
    { step: "prepare", size: "100%" },
    ...(hasCanaries ? ["1", "100%"].map((size) => ({ step: "compare", size }) as const) : []),
    ...change.stages.map((size) => ({ size })),
  ];
  const chosen = new Map<string, Choice>();
  const choose = (step: TrialStep, size: string): RolloutInstance[] => addToStep(instances, step, size, chosen);
  return {
    stages: stages.map((stage) => {
      const added = choose(stage.step === "prepare" ? "fetch" : (stage.step ?? "switch"), stage.size);
      if (stage.step === "prepare" && hasCanaries) choose("start", "100%");
      return { ...stage, instances: added };
    }),
    skipped: instances.filter((instance) => !isActive(instance)),
  };
}

/** Whether callers can choose it, without regard to mass-failure protection. */
function isServing({ state, health }: RolloutInstance): boolean {
  return (state === "passing" || state === "warning") && health !== "critical";
}

/** Whether an instance takes part in the rollout. A broken instance does, so that a rollout can repair it. */
function isActive({ state, report }: RolloutInstance): boolean {
  return report !== undefined && state !== "draining" && state !== "maintenance";
}

function canRunCanary(instance: RolloutInstance): boolean {
  return isServing(instance) && instance.report?.canCompare === true;
}

/**
 * Selects more instances for a step of a rollout, until `size` instances of each service are selected for it. Records them in
 * `chosen`, and returns them. At the step `switch`, all instances that are already unhealthy are selected at once, because
 * replacing them loses no capacity.
 */
export function addToStep(
  instances: readonly RolloutInstance[],
  step: TrialStep,
  size: string,
  chosen: Map<string, Choice>,
): RolloutInstance[] {
  const stepOf = ({ report }: RolloutInstance) => chosen.get(report?.startId ?? "")?.step;
  const isEligible = {
    fetch: isActive,
    start: canRunCanary,
    compare: (one: RolloutInstance) => isActive(one) && stepOf(one) === "start",
    switch: isActive,
  }[step];
  const added = [...new Set(instances.map(({ service }) => service))].flatMap((service) => {
    const own = instances.filter((one) => one.service === service);
    const reachedCount = own.filter((one) => hasReached(stepOf(one), step)).length;
    const candidates = own.filter((one) => isEligible(one) && !hasReached(stepOf(one), step));
    const broken = step === "switch" ? candidates.filter((one) => !isServing(one)) : [];
    const number = Number.parseInt(size, 10);
    const count = size.endsWith("%") ? Math.ceil(((reachedCount + candidates.length) * number) / 100) : number;
    const others = byTurnOfMachines(candidates.filter((one) => !broken.includes(one)));
    return [...broken, ...others.slice(0, Math.max(0, count - reachedCount - broken.length))];
  });
  for (const one of added) {
    const isBroken = !isServing(one);
    const mayBeDead = stepOf(one) === undefined && (step === "fetch" || isBroken);
    chosen.set(one.report!.startId, { id: one.id, step, isBroken, mayBeDead });
  }
  return added;
}

/**
 * Updates `chosen`, the instances that a rollout has selected. It records which instances have reacted to the rollout, and which
 * unhealthy instances have become healthy with the new version. It removes instances that have disappeared without ever reacting.
 */
export function updateChoices(instances: readonly RolloutInstance[], trial: LogId, chosen: Map<string, Choice>): void {
  const byStartId = new Map(instances.map((instance) => [instance.report?.startId, instance]));
  for (const [startId, choice] of chosen) {
    const instance = byStartId.get(startId);
    if (instance === undefined && choice.mayBeDead) chosen.delete(startId);
    if (instance === undefined || !hasTrial(instance, trial)) continue;
    const isRepaired = instance.report!.trial === trial && instance.health === "passing";
    chosen.set(startId, { id: choice.id, step: choice.step, isBroken: choice.isBroken === true && !isRepaired });
  }
}

/**
 * After a rollout has failed, finds out which instances have not gone back to the old version yet.
 * @returns `returning`: the ids of the instances that may still run the change. `isOver`: true if further waiting would not
 * change the result.
 */
export function undoState(instances: readonly RolloutInstance[], { id, stages }: Rollout) {
  const switched = stages.flatMap((stage) => (stage.step === undefined && stage.instances) || []);
  const onTrial = instances.filter((one) => hasTrial(one, id)).map((one) => one.id);
  // An instance that has switched and then lost the cluster keeps the trial.
  const lost = switched.filter((name) => !instances.some((one) => one.id === name && one.report));
  // Keep waiting while an exclusive instance restarts its old version, although it no longer reports the trial. An instance that
  // is preparing a later rollout does not count.
  const isRestarting = ({ id: name, report, state }: RolloutInstance): boolean =>
    switched.includes(name) && report?.isChanging === true && state !== "critical" && report.prepared === undefined;
  return { returning: [...onTrial, ...lost], isOver: onTrial.length === 0 && !instances.some(isRestarting) };
}

/** Whether an instance runs a trial, or prepares it. */
function hasTrial({ report }: RolloutInstance, trial: LogId): boolean {
  return report?.trial === trial || report?.prepared?.trial === trial;
}

/** Orders instances round-robin by machine, so that an early stage does not take all instances of one machine. */
function byTurnOfMachines(instances: readonly RolloutInstance[]): RolloutInstance[] {
  const countsByHost = new Map<string, number>();
  const turns = instances.map((instance) => {
    const host = instance.local ?? instance.address.replace(/:\d+$/, "");
    const turn = countsByHost.get(host) ?? 0;
    countsByHost.set(host, turn + 1);
    return { instance, turn };
  });
  return turns.sort((a, b) => a.turn - b.turn).map(({ instance }) => instance);
}

export function hasReached(present: TrialStep | undefined, step: TrialStep): boolean {
  return TRIAL_STEPS.indexOf(present!) >= TRIAL_STEPS.indexOf(step);
}

/**
 * Examines the instances that a rollout has selected. Returns the first failure among them, or else the ids of the instances that
 * have not completed their step. It looks at their health checks and at the versions that they report; failed requests are judged
 * by `CanaryCounts`.
 */
export function evaluate(instances: readonly RolloutInstance[], trial: LogId, chosen: Chosen): Evaluation {
  const byStartId = new Map(instances.map((instance) => [instance.report?.startId, instance]));
  // Fail if two instances report the same start id, because the copy could report success in place of the original.
  const copied = instances.find((one) => one.report && byStartId.get(one.report.startId) !== one);
  if (copied !== undefined) {
    const twin = byStartId.get(copied.report!.startId)!;
    return {
      failure: {
        reason: `${copied.id} and ${twin.id} report the same start id. Remove the instance that has copied it`,
      },
    };
  }
  const waiting: string[] = [];
  for (const [startId, { id, step, isBroken }] of chosen) {
    const instance = byStartId.get(startId);
    const seen = instance?.seen?.id === trial ? instance.seen : undefined;
    const failure = (reason: string): Evaluation => ({ failure: { instance: id, reason, output: seen?.output } });
    // A missing instance fails the rollout even if it was stopped on purpose. A harmful value can look the same, and must not
    // take down one instance after another.
    if (instance === undefined) return failure("it stopped, restarted, or lost its connection to the cluster");
    const { refused, prepared, trial: used } = instance.report!;
    if (refused?.trial === trial) return failure(refused.reason);
    if (used === trial && instance.health === "critical" && !isBroken) {
      return failure(`its check fails: ${instance.output ?? "no node reports a result"}`);
    }
    const isPrepared = prepared?.trial === trial && hasReached(prepared.step, step);
    const isComplete = {
      fetch: isPrepared,
      start: isPrepared && instance.health !== "critical",
      compare: isPrepared && seen?.comparison !== undefined && instance.health === "passing",
      switch: used === trial && instance.health === "passing" && instance.state !== "unknown",
    }[step];
    if (!isComplete) waiting.push(id);
  }
  return { waiting };
}

/** Returns what the user should know about the instances of a rollout that is about to store its value. */
export function instanceWarnings(
  { stages, soakMs, changes }: Rollout,
  instances: readonly RolloutInstance[],
  chosen: Chosen,
): string[] {
  const skipped = instances.filter(({ report }) => chosen.get(report?.startId ?? "")?.step !== "switch");
  const names = listText(skipped.map(({ id, state }) => `${id} (${state})`));
  const warnings: string[] = [];
  if (skipped.length > 0)
    warnings.push(`skipped ${names}; a skipped instance switches to the stored value as soon as it can`);
  if (soakMs > 0 && stages[1]!.step !== "compare") {
    warnings.push("this rollout had no canaries, so failed requests would not have undone it");
  }
  const isDeploy = [changes?.added, changes?.changed].flat().includes(RELEASE_VARIABLE);
  if (isDeploy && !instances.some(({ report }) => report?.usesRelease)) {
    warnings.push(
      "no instance has $RELEASE in its --cwd, so only the variable changed, and the instances still run the code in the same folder",
    );
  }
  return warnings;
}

/** Lists the first few names. */
export function listText(names: readonly string[]): string {
  return names.slice(0, NAMES_MAX).join(", ") + (names.length > NAMES_MAX ? ", …" : "");
}

/**
 * Returns for how many milliseconds the instances in a rollout have been healthy, given the previous total and the two latest
 * polls. If the instances have stopped being healthy, it subtracts `last.silentMs`, the time that their checks had not confirmed.
 */
export function passedAfter(passedMs: number, last: Sample, now: Sample): number {
  if (!last.isPassing) return passedMs;
  if (!now.isPassing) return Math.max(0, passedMs - last.silentMs);
  return passedMs + Math.min(now.atMs - last.atMs, SOAK_STEP_MS);
}

function health(
  { state }: Instance,
  results: InstanceChecks | undefined,
): Pick<RolloutInstance, "health" | "output" | "silentMs"> {
  const checks = results?.checks ?? [];
  const silentMs = Math.max(0, ...checks.map(majoritySilentMs));
  const critical = checks.find((check) => check.state === "critical");
  if (critical !== undefined || state === "critical") {
    const output = critical?.observers.find((one) => one.state === "critical")?.output;
    return { health: "critical", output, silentMs };
  }
  // A `ttl` check never counts as unknown: it has no observers, and its reports go straight into the state.
  const isKnown = results !== undefined && checks.every((check) => check.state !== "unknown" || check.type === "ttl");
  return { health: isKnown && silentMs <= SILENT_MS_MAX ? "passing" : "unknown", silentMs };
}

/** Milliseconds since a majority of the observers last reported that a check passes. */
function majoritySilentMs({ observers }: Pick<CheckResults, "observers">): number {
  const passing = observers.filter(({ state }) => state === "passing" || state === "warning");
  return passing.map(({ silentMs = 0 }) => silentMs).sort((a, b) => a - b)[Math.floor(observers.length / 2)] ?? 0;
}
