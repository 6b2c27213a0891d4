import { isDeepStrictEqual } from "node:util";
import { DisterError, type Service, type ServiceInstance, type ServiceSpec } from "@dister/types";
import {
  type InstanceConfig,
  type InstanceMode,
  type ModeChange,
  REDACTED,
  type StatusChange,
} from "@dister/types/internal";
import {
  becomes,
  derived,
  isDoubtful,
  isFailing,
  type Moment,
  passes,
  SILENT_MS,
  unchecked,
  unheard,
} from "./naive-health.ts";
import { NO_RESULT, targetsOf } from "./naive-records.ts";

const THREE_DAYS_MS = 72 * 3_600_000;

/** Whether an instance is absent. */
export function isMissing(instance: InstanceConfig | ServiceInstance): boolean {
  return ("installed" in instance || "expired" in instance) && !("lease" in instance);
}

/** What remains of an instance after the end of its lease: nothing, or an absent instance. */
export function afterLease(at: Moment, old: ServiceInstance, isExpiry: boolean): ServiceInstance[] {
  const hasLeft = !isExpiry || "operatorMode" in old;
  const next = missing(at, hasLeft ? becomes(at, old, "critical") : unheard(at, old, "silent"));
  if (old.installed) return [next];
  return next.health === "silent" || next.mode !== "active" ? [keepingMode(at, { ...next, expired: true })] : [];
}

function missing(at: Moment, old: ServiceInstance): ServiceInstance {
  const { lease: _lease, ...rest } = inModes(old, old.operatorMode ?? old.mode);
  const checkStates = old.checkStates.map(({ id }) => ({ id, ...NO_RESULT }));
  const health =
    old.health === "silent" ? { lastResortUntilMs: at.nowMs + SILENT_MS } : { health: "critical" as const };
  return { ...rest, ...health, checkStates, statusChangedAtMs: 0, sinceMs: at.wallMs, definedIndex: at.index };
}

/** An expired instance keeps the mode of an operator for three days, and is then no last resort. */
function keepingMode(at: Moment, old: ServiceInstance): ServiceInstance {
  const { modeKeptUntilMs = at.nowMs + THREE_DAYS_MS, ...rest } = old;
  return old.expired && old.mode !== "active" ? { ...becomes(at, rest, "critical"), modeKeptUntilMs } : rest;
}

/** Whether time alone removes an instance. */
export function isOverdue({ nowMs }: Moment, { forgetMs }: Service, one: ServiceInstance): boolean {
  if (one.expired) return [one.lastResortUntilMs, one.modeKeptUntilMs].every((untilMs = 0) => untilMs <= nowMs);
  // No history is as long as the three days for which a drain keeps an instance.
  if (forgetMs === undefined || isMissing(one) || (one.operatorMode ?? one.mode) !== "active") return false;
  return isFailing(one) && one.checkStates.length > 0 && one.statusChangedAtMs + forgetMs <= nowMs;
}

/** An instance after its registration, with the known state of its id. */
export function registered(...parts: Parameters<typeof withDefinition>): ServiceInstance {
  const [at, service, { forgetMs }, given] = parts;
  const old = service?.instances.find(({ id }) => id === given.id);
  let next = withDefinition(...parts);
  if (old === undefined) return isMissing(given) ? missing(at, next) : next;
  const { health, sinceMs, lastResortUntilMs } = old;
  const hasMoved = old.host !== given.host;
  if (isMissing(old)) {
    next = { ...next, definedIndex: at.index };
    // It remains a last resort while it waits for its results.
    if (health === "silent" && !hasMoved && !passes(next)) {
      next = { ...next, health, sinceMs, statusChangedAtMs: at.nowMs, lastResortUntilMs: at.nowMs + SILENT_MS };
    }
    return isMissing(given) ? { ...missing(at, next), sinceMs } : next;
  }
  if ([old, next].every(({ checkStates }) => checkStates.length > 0)) {
    const statusChangedAtMs = forgetMs !== undefined && isFailing(old) ? at.nowMs : old.statusChangedAtMs;
    next = { ...next, health, sinceMs, statusChangedAtMs, ...(lastResortUntilMs && { lastResortUntilMs }) };
    if (hasMoved && isDoubtful(old)) next = becomes(at, next, "critical");
  }
  return isMissing(given) ? missing(at, next) : derived(at, next);
}

function withDefinition(
  at: Moment,
  service: Service | undefined,
  { name }: ServiceSpec,
  given: InstanceConfig,
  position: number,
): ServiceInstance {
  const old = service?.instances.find(({ id }) => id === given.id);
  const oldTargets = old === undefined ? [] : targetsOf(old);
  const { draining, ...config } = structuredClone(given);
  for (const [place, { id, audience, pass }] of targetsOf(given).entries()) {
    if (pass !== REDACTED) continue;
    const stored = oldTargets.find((one) => one.id === id && one.audience === audience)?.pass;
    const allowed = `the actual value: ${REDACTED} requires a stored value for the same id, address, and user`;
    const field = `service ${name}, instance ${given.id}, check ${id}, pass`;
    if (stored === undefined) throw refusal(field, REDACTED, allowed);
    config.checks[place]!.pass = stored;
  }
  const { index } = at;
  const checkStates = targetsOf(given).map(
    ({ id }) => old?.checkStates.find((one) => one.id === id) ?? { id, ...NO_RESULT },
  );
  const defined = { ...config, ...unchecked(config), checkStates, position, mode: "active" as const };
  if (old === undefined) return inModes({ ...defined, definedIndex: index }, "active", draining);
  const mode = old.expired && !old.modeKeptUntilMs ? "active" : old.mode;
  const isSame = old.host === config.host && JSON.stringify(oldTargets) === JSON.stringify(targetsOf(config));
  const redefined = { definedIndex: index, checkStates: checkStates.map(({ endsAtMs: _old, ...state }) => state) };
  const next = { ...defined, ...(isSame ? { definedIndex: old.definedIndex } : redefined) };
  const isDrained = draining || ("operatorMode" in old && old.lease === given.lease);
  return inModes(next, old.operatorMode ?? mode, isDrained);
}

export function assertInstances(services: ReadonlyMap<string, Service>, changes: readonly ModeChange[]): void {
  for (const { service: name, id, lease } of changes) {
    const isKnown = services.get(name)?.instances.some((instance) => instance.id === id);
    if (!isKnown && lease === undefined) throw new DisterError("DISTER_ERR_INSTANCE_NOT_FOUND", { name, id });
  }
}

export function assertLeases(leases: ReadonlyMap<number, unknown>, node: readonly ServiceInstance[]): void {
  for (const { lease: id } of node) {
    if (id !== undefined && !leases.has(id)) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id });
  }
}

export function afterResult(
  at: Moment,
  old: ServiceInstance,
  { check, definedIndex, status, output = "", reachable }: StatusChange,
): ServiceInstance {
  if (isMissing(old) || old.definedIndex !== definedIndex || !old.checkStates.some(({ id }) => id === check))
    return old;
  const checkStates = old.checkStates.map((one) => {
    if (one.id !== check) return one;
    if (status === "unknown") return { id: check, ...NO_RESULT };
    const since = one.status === status ? {} : { statusChangedAtMs: at.nowMs, sinceMs: at.wallMs };
    return { ...one, status, output, ...since };
  });
  let next = reachable ? becomes(at, { ...old, checkStates }, "critical") : derived(at, { ...old, checkStates });
  if (checkStates.every((one) => one.status === "unknown"))
    next = { ...becomes(at, next, "unknown"), ...unchecked(old) };
  return isDeepStrictEqual(next, old) ? old : next;
}

export function afterModeChange(at: Moment, old: ServiceInstance, { mode, lease }: ModeChange): ServiceInstance {
  let next = old;
  if (lease === undefined) next = keepingMode(at, inModes(old, mode, "operatorMode" in old));
  else if (lease === old.lease) next = inModes(old, old.operatorMode ?? old.mode, mode !== "active");
  else if (mode !== "active" && isMissing(old) && old.health === "silent" && old.mode === "active") {
    // A drain that arrives after the end of the lease.
    next = old.expired ? { ...old, mode: "draining" } : becomes(at, old, "critical");
  }
  return isDeepStrictEqual(next, old) ? old : next;
}

/** An instance with the mode of an operator, and with or without a drain by its lease. */
function inModes(old: ServiceInstance, operatorMode: InstanceMode, isDrained = false): ServiceInstance {
  const { operatorMode: _old, ...rest } = old;
  if (!isDrained) return { ...rest, mode: operatorMode };
  return { ...rest, operatorMode, mode: operatorMode === "maintenance" ? operatorMode : "draining" };
}

function refusal(field: string, got: string, allowed: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got, allowed });
}
