// The decisions of a rollout, as functions of the instances of its service.

import { type ConfigReport, configReports, type RolloutFailure, trialKey } from "@dister/model";
import { type CheckResults, DisterError, type InstanceState, type LogId, writtenAddress } from "@dister/types";
import { invalid } from "../connection/settings.ts";
import type { Instance, InstanceChecks } from "../services/instances.ts";

/** An instance as a rollout evaluates it. */
export interface RolloutInstance {
  readonly id: string;
  /** `host:port`. */
  readonly address: string;
  readonly state: InstanceState;
  /** The latest results of its checks, which `state` can lag behind. `unknown` while one is missing, as after an election. */
  readonly health: "passing" | "unknown" | "critical";
  /** Milliseconds for which a failure can be missing in `health`, because its observers have not reported since. */
  readonly silentMs: number;
  /** Of a critical check. */
  readonly output?: string | undefined;
  /** Milliseconds that its checks need to detect a failure. */
  readonly detectionMs: number;
  /** Absent if it does not follow the key of the rollout. */
  readonly report?: ConfigReport | undefined;
  /** Whether it uses a trial of any key, or `dister run` is ending it. */
  readonly isChanging: boolean;
}

export interface PlannedChange {
  readonly service: string;
  /** For a restart: the name that stands for it. */
  readonly key: string;
  /** Undefined for a restart. */
  readonly value: string | undefined;
  readonly stages: readonly string[];
  readonly soakMs: number;
}

/** What a rollout would do with the instances of this moment. */
export interface RolloutPlan {
  /** The instances that each stage adds. */
  readonly stages: readonly { readonly size: string; readonly instances: readonly RolloutInstance[] }[];
  /** Instances that are out of use. They get a new value at the end, and are not restarted. */
  readonly skipped: readonly RolloutInstance[];
}

/** One read of the chosen slots. */
export interface Sighting {
  readonly atMs: number;
  readonly isPassing: boolean;
  /** The longest of the changed instances. */
  readonly silentMs: number;
}

/** `waiting`: the chosen slots that do not pass with the trial yet. */
export type Evaluation = { readonly failure: RolloutFailure } | { readonly waiting: readonly string[] };

const DEFAULT_STAGES = [1, "50%", "100%"] as const;
const STAGES_MAX = 20;
/** Milliseconds after which the results of an observer are outdated: it has missed a report. */
const SILENT_MS_MAX = 3_000;
/** Most milliseconds of a soak that count between two reads, because a longer gap can hide a failure. */
export const SOAK_STEP_MS = 1_000;

/** Returns the sizes of stages, of which the last is `100%`. @throws DisterError `DISTER_ERR_INVALID`. */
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
  key: string,
  instances: readonly Instance[],
  results: readonly InstanceChecks[],
): RolloutInstance[] {
  const resultsById = new Map(results.map((result) => [result.id, result]));
  return instances.map((instance) => ({
    id: instance.id,
    address: writtenAddress(instance.host ?? "", instance.port ?? null),
    state: instance.state,
    ...health(instance, resultsById.get(instance.id)),
    detectionMs: detectionMs(instance),
    report: configReports(instance.meta).find((report) => report.key === key),
    isChanging: configReports(instance.meta).some(({ trial, isStopping }) => trial !== undefined || isStopping),
  }));
}

/** @throws DisterError `DISTER_ERR_INVALID` if the instances would not show a failure. */
export function planRollout(
  { service, key, value, stages, soakMs }: PlannedChange,
  instances: readonly RolloutInstance[],
): RolloutPlan {
  const refused = (message: string) => new DisterError("DISTER_ERR_INVALID", { service }, { message });
  const serving = instances.filter(isServing);
  if (serving.length === 0) throw refused(`no instance of ${service} is in use, so none can show a failure`);
  const blocking = serving.filter(({ report }) => report === undefined).map(({ id }) => id);
  if (blocking.length > 0) {
    const how =
      value === undefined
        ? `cannot be restarted; start them with "dister run", and a token that can read ${trialKey(key)}`
        : `do not follow ${key}; start them with "dister run --env", or pass their registration to config()`;
    const listed = blocking.slice(0, 10).join(", ") + (blocking.length > 10 ? ", …" : "");
    throw refused(`${blocking.length} of ${serving.length} instances of ${service} ${how}: ${listed}`);
  }
  const neededMs = Math.max(...serving.map(({ detectionMs }) => detectionMs));
  if (soakMs < neededMs) throw invalid("soak", `${soakMs} ms`, `at least ${neededMs} ms, which a check needs to fail`);
  const chosen = new Map<string, unknown>();
  return {
    stages: stages.map((size) => {
      const added = chooseStage(instances, size, chosen);
      for (const { report } of added) chosen.set(report!.slot, true);
      return { size, instances: added };
    }),
    skipped: instances.filter(({ report }) => !chosen.has(report?.slot ?? "")),
  };
}

/** Whether callers can choose it, without regard to mass-failure protection. */
function isServing({ state, health }: RolloutInstance): boolean {
  return (state === "passing" || state === "warning") && health !== "critical";
}

/** Returns the instances that still have a trial, or that are being replaced. */
export function unsettled(instances: readonly RolloutInstance[]): RolloutInstance[] {
  return [...bySlot(instances).values()]
    .filter((own) => own.length > 1 || (own[0]!.isChanging && own[0]!.state !== "maintenance"))
    .flat();
}

/** Returns one serving instance of each slot that a stage adds. Machines take turns, because each replaces one process at a time. */
export function chooseStage(
  instances: readonly RolloutInstance[],
  size: string,
  chosen: ReadonlyMap<string, unknown>,
): RolloutInstance[] {
  const countsByHost = new Map<string, number>();
  const candidates = [...bySlot(instances.filter(isServing))]
    .filter(([slot]) => !chosen.has(slot))
    .map(([, [instance]]) => {
      const host = instance!.address.replace(/:\d+$/, "");
      const turn = countsByHost.get(host) ?? 0;
      countsByHost.set(host, turn + 1);
      return { instance: instance!, turn };
    })
    .sort((a, b) => a.turn - b.turn);
  const number = Number.parseInt(size, 10);
  const count = size.endsWith("%") ? Math.ceil(((chosen.size + candidates.length) * number) / 100) : number;
  return candidates.slice(0, Math.max(0, count - chosen.size)).map(({ instance }) => instance);
}

/** @param chosen - the slots of all stages that have begun, each with the id of its last instance. */
export function evaluate(
  instances: readonly RolloutInstance[],
  trial: LogId,
  chosen: ReadonlyMap<string, string>,
): Evaluation {
  const slots = bySlot(instances);
  const waiting: string[] = [];
  for (const [slot, lastId] of chosen) {
    const own = slots.get(slot);
    // Also if it was stopped on purpose: a harmful value can look the same, and must not reach one instance after another.
    if (own === undefined) return { failure: { instance: lastId, reason: "it has ended, or lost the cluster" } };
    const refusing = own.find(({ report }) => report!.refused?.trial === trial);
    if (refusing) return { failure: { instance: refusing.id, reason: refusing.report!.refused!.reason } };
    const changed = own.find(({ report }) => report!.trial === trial);
    if (changed?.health === "critical") {
      return {
        failure: { instance: changed.id, reason: `its check fails: ${changed.output ?? "no node reports a result"}` },
      };
    }
    if (changed?.health !== "passing" || changed.state === "unknown" || own.length > 1) waiting.push(slot);
  }
  return { waiting };
}

/** Returns for how long the chosen slots have been seen to pass after one more read; its `silentMs` of that are unconfirmed. */
export function passedAfter(passedMs: number, last: Sighting, now: Sighting): number {
  if (!last.isPassing) return passedMs;
  if (!now.isPassing) return Math.max(0, passedMs - last.silentMs);
  return passedMs + Math.min(now.atMs - last.atMs, SOAK_STEP_MS);
}

function bySlot(instances: readonly RolloutInstance[]): Map<string, RolloutInstance[]> {
  const slots = new Map<string, RolloutInstance[]>();
  for (const instance of instances) {
    const slot = instance.report?.slot;
    if (slot !== undefined) slots.set(slot, [...(slots.get(slot) ?? []), instance]);
  }
  return slots;
}

function health(
  { state }: Instance,
  results?: InstanceChecks,
): Pick<RolloutInstance, "health" | "output" | "silentMs"> {
  const checks = results?.checks ?? [];
  const silentMs = Math.max(0, ...checks.map(majoritySilentMs));
  const critical = checks.find((check) => check.state === "critical");
  if (critical !== undefined || state === "critical") {
    const output = critical?.observers.find((one) => one.state === "critical")?.output;
    return { health: "critical", output, silentMs };
  }
  // The reports of a `ttl` check have no observers, and are in the state at once.
  const isKnown = results !== undefined && checks.every((check) => check.state !== "unknown" || check.type === "ttl");
  return { health: isKnown && silentMs <= SILENT_MS_MAX ? "passing" : "unknown", silentMs };
}

/** Milliseconds in which a majority of the observers has reported that a check passes. */
function majoritySilentMs({ observers }: Pick<CheckResults, "observers">): number {
  const passing = observers.filter(({ state }) => state === "passing" || state === "warning");
  return passing.map(({ silentMs = 0 }) => silentMs).sort((a, b) => a - b)[Math.floor(observers.length / 2)] ?? 0;
}

function detectionMs(instance: Instance): number {
  const times = (instance.checks ?? []).map((check) => {
    const { ttlMs, fall, intervalMs, timeoutMs } = { ...instance, ...check };
    return check.type === "ttl" ? ttlMs! : fall! * intervalMs! + timeoutMs!;
  });
  return Math.max(0, ...times);
}
