import { isDeepStrictEqual } from "node:util";
import {
  DisterError,
  type InstanceConfig,
  type InstanceMode,
  type ModeChange,
  REDACTED,
  type Service,
  type ServiceConfig,
  type ServiceInstance,
} from "@dister/types/internal";
import { NO_RESULT, targetsOf, unchecked } from "./naive-records.ts";

/** The entry that is being applied. */
export interface Moment {
  readonly index: number;
  readonly nowMs: number;
  readonly wallMs: number;
}

/** Whether an instance is absent. */
export function isMissing(instance: InstanceConfig | ServiceInstance): boolean {
  return "installed" in instance && !("lease" in instance);
}

/** An installed instance after the end of its lease. */
export function missing(at: Moment, old: ServiceInstance): ServiceInstance {
  const { lease: _lease, warning: _warning, ...rest } = inModes(old, old.operatorMode ?? old.mode);
  const checkStates = old.checkStates.map(({ id }) => ({ id, ...NO_RESULT }));
  return { ...rest, ...unchecked(old), checkStates, status: 0, sinceMs: at.wallMs, definedIndex: at.index };
}

/** An instance after its registration, with the known state of its id. */
export function registered(...parts: Parameters<typeof withDefinition>): ServiceInstance {
  const [at, service, , given] = parts;
  const old = service?.node.find(({ id }) => id === given.id);
  const next = withDefinition(...parts);
  const wasMissing = old !== undefined && isMissing(old);
  if (isMissing(given)) return { ...missing(at, next), ...(wasMissing && { sinceMs: old.sinceMs }) };
  return wasMissing ? { ...next, definedIndex: at.index } : next;
}

function withDefinition(
  at: Moment,
  service: Service | undefined,
  { name, type, forget }: ServiceConfig,
  given: InstanceConfig,
  position: number,
): ServiceInstance {
  const old = service?.node.find(({ id }) => id === given.id);
  const oldTargets = old === undefined ? [] : targetsOf(service?.type, old);
  const { draining, ...config } = structuredClone(given);
  for (const [place, { id, audience, pass }] of targetsOf(type, given).entries()) {
    if (pass !== REDACTED) continue;
    const stored = oldTargets.find((one) => one.id === id && one.audience === audience)?.pass;
    const allowed = `the actual value: ${REDACTED} requires a stored value for the same id, address, and user`;
    const field = `service ${name}, instance ${given.id}, ${given.checks ? `check ${id}, ` : ""}pass`;
    if (stored === undefined) throw refusal(field, REDACTED, allowed);
    (config.checks?.[place] ?? config).pass = stored;
  }
  const { index } = at;
  const checkStates = targetsOf(type, given).map(
    ({ id }) => old?.checkStates.find((one) => one.id === id) ?? { id, ...NO_RESULT },
  );
  const defined = { ...config, checkStates, position };
  if (old === undefined)
    return inModes({ ...defined, ...unchecked(config), mode: "active", definedIndex: index }, "active", draining);
  const { mode, status, checked, sinceMs, failedAtMs, retained, warning } = old;
  const statusChangedAtMs = forget !== undefined && status === 0 ? at.nowMs : old.statusChangedAtMs;
  const found =
    checked && given.checks?.length !== 0
      ? { status, checked, statusChangedAtMs, sinceMs, failedAtMs, retained, ...(warning && { warning }) }
      : unchecked(config);
  const isSame = old.host === config.host && JSON.stringify(oldTargets) === JSON.stringify(targetsOf(type, config));
  const redefined = { definedIndex: index, checkStates: checkStates.map(({ endsAtMs: _old, ...state }) => state) };
  const next = { ...defined, ...found, mode, ...(isSame ? { definedIndex: old.definedIndex } : redefined) };
  const isDrained = draining || ("operatorMode" in old && old.lease === given.lease);
  return derived(at, inModes(next, old.operatorMode ?? mode, isDrained));
}

export function assertInstances(services: ReadonlyMap<string, Service>, changes: readonly ModeChange[]): void {
  for (const { service: name, id, lease } of changes) {
    const isKnown = services.get(name)?.node.some((instance) => instance.id === id);
    if (!isKnown && lease === undefined) throw new DisterError("DISTER_ERR_INSTANCE_NOT_FOUND", { name, id });
  }
}

export function assertLeases(leases: ReadonlyMap<number, unknown>, node: readonly ServiceInstance[]): void {
  for (const { lease: id } of node) {
    if (id !== undefined && !leases.has(Number(id))) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id });
  }
}

export function afterModeChange(old: ServiceInstance, { mode, lease }: ModeChange): ServiceInstance {
  let next = old;
  if (lease === undefined) next = inModes(old, mode, "operatorMode" in old);
  else if (lease === Number(old.lease)) next = inModes(old, old.operatorMode ?? old.mode, mode !== "active");
  return isDeepStrictEqual(next, old) ? old : next;
}

/** An instance with the mode of an operator, and with or without a drain by its lease. */
function inModes(old: ServiceInstance, operatorMode: InstanceMode, isDrained = false): ServiceInstance {
  const { operatorMode: _old, ...rest } = old;
  if (!isDrained) return { ...rest, mode: operatorMode };
  return { ...rest, operatorMode, mode: operatorMode === "maintenance" ? operatorMode : "draining" };
}

/** An instance with the status that follows from those of its checks. */
export function derived(at: Moment, old: ServiceInstance): ServiceInstance {
  const has = (wanted: string) => old.checkStates.some(({ status }) => status === wanted);
  if (!has("critical") && (has("unknown") || old.checkStates.length === 0)) return old;
  const status = has("critical") ? 0 : 1;
  const { warning: _warning, ...rest } = old;
  const next: ServiceInstance = status === 1 && has("warning") ? { ...rest, warning: true } : rest;
  if (old.checked && old.status === status) return next;
  // Failures of instances that are not active do not count.
  const hasFallen = old.status === 1 && old.mode === "active";
  const failedAtMs = status === 1 ? 0 : hasFallen ? at.nowMs : old.failedAtMs;
  const retained = status === 0 && old.retained;
  return {
    ...next,
    status,
    checked: true,
    statusChangedAtMs: at.nowMs,
    sinceMs: at.wallMs,
    failedAtMs,
    retained,
  };
}

export function refusal(field: string, got: string, allowed: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got, allowed });
}
