import type { Service, ServiceInstance } from "@dister/types";
import {
  CHECK_STATUSES,
  type CheckConfig,
  type CheckStatus,
  hasSettings,
  INSTANCE_STATE_FIELDS,
  type InstanceConfig,
  type InstanceMode,
  type InstanceName,
  type InstanceState,
  type InstanceView,
  type LeaseDependency,
  type ServiceRecord,
  type ServiceSettings,
  type ServiceView,
} from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import { redactCheck, redactField } from "./check-secrets.ts";
import { zoneOf } from "./zones.ts";

/** Returns a key for an instance that is unique across all services, because the name of a service contains no slash. */
export function instanceKey({ service, id }: InstanceName): string {
  return `${service}/${id}`;
}

/** Returns a key for a check that is unique across all services. @param ofInstance - the {@link instanceKey} of its instance. */
export function checkKey(ofInstance: string, checkId: string): string {
  return `${ofInstance} ${checkId}`;
}

/**
 * Returns the check of an instance that the system of 2018 could define: one with a single check, which has no id, name, notes, or
 * address of its own. Returns undefined for any other instance.
 */
export function plainCheckOf({ checks }: Pick<InstanceView, "checks">): CheckConfig | undefined {
  if (checks.length !== 1) return undefined;
  const { id, name, notes, host, port } = checks[0]!;
  return (id ?? name ?? notes ?? host ?? port) === undefined ? checks[0] : undefined;
}

/**
 * Returns the key by which duplicate instances are detected; empty for an instance without an address. It includes the absolute
 * URL of a plain check, because the system of 2018 names instances by URL, and one server can serve several. The URL is redacted,
 * so that members and client nodes get the same key.
 */
export function addressKey(instance: Pick<InstanceView, "host" | "port" | "local" | "checks">): string {
  const { host, port, local } = instance;
  const address = host !== undefined && port !== undefined ? writtenAddress(host, port) : "";
  // Every machine has its own loopback addresses.
  if (local !== undefined && address !== "") return `${local} ${address}`;
  const url = plainCheckOf(instance)?.url;
  return url === undefined || url.startsWith("/") ? address : address + redactField("url", url);
}

/** The fields that tell whether an instance is absent. */
export interface Installable extends Pick<ServiceInstance, "installed" | "lease" | "expired"> {}

/** The fields that decide whether callers get an instance. */
export interface Usable extends Pick<ServiceInstance, "mode" | "health" | "machineChecks" | "start"> {}

/**
 * Whether an instance is still stored although its lease has ended. That happens if it was registered with `installed`, or is
 * kept as a last resort or for its mode. Such an instance does not pass, and is not checked.
 */
export function isAbsent({ installed, expired, lease }: Installable): boolean {
  return (installed === true || expired === true) && lease === undefined;
}

/**
 * Returns a service as API replies show it: without the `expired` instances, whose leases have ended. Returns undefined if the
 * service has only such instances, and no settings.
 */
export function listed(service: Service | undefined): Service | undefined {
  if (!service?.instances.some(({ expired }) => expired)) return service;
  return isListed(service) ? { ...service, instances: service.instances.filter(({ expired }) => !expired) } : undefined;
}

/** Whether {@link listed} returns a service. It usually reads only one instance. */
export function isListed(service: Service): boolean {
  const { instances } = service;
  return instances.length === 0 || hasSettings(service) || instances.some(({ expired }) => !expired);
}

/**
 * Whether DNS, the Consul API, and the targets for Prometheus include an instance. They leave out absent instances. They also
 * leave out instances that listen only on loopback, because they give all machines the same answer.
 */
export function isAdvertised(instance: ServiceInstance): boolean {
  return instance.local === undefined && !isAbsent(instance);
}

/**
 * Decides whether callers get an instance, for balancing, DNS, the library, and the list of problems. A caller gets a `lastResort`
 * only if no `healthy` instance is available to that caller.
 */
export function usability(instance: Usable): "healthy" | "lastResort" | "none" {
  const { mode, machineChecks } = instance;
  if (mode !== "active" || machineChecks === "critical") return "none";
  if (passesOwnChecks(instance)) return machineChecks === undefined ? "healthy" : "lastResort";
  return isInDoubt(instance) ? "lastResort" : "none";
}

export function isHealthy(instance: Usable): boolean {
  return usability(instance) === "healthy";
}

export function isLastResort(instance: Usable): boolean {
  return usability(instance) === "lastResort";
}

/** Whether an instance passes, whatever its mode and its machine. Before its first result, `start` decides. */
export function passesOwnChecks({ health, start }: Pick<Usable, "health" | "start">): boolean {
  return health === "unknown" ? start === "passing" : health === "passing" || health === "warning";
}

/** Whether an instance has stopped passing, although nobody has seen it fail. */
export function isInDoubt({ health }: Pick<Usable, "health">): boolean {
  return health === "unreachable" || health === "silent";
}

/** The health of an instance as the status of a check. */
export function ownStatus({ health }: Pick<Usable, "health">): CheckStatus {
  return health === "unreachable" || health === "silent" ? "critical" : health;
}

export function stateOf(instance: Usable & Installable): InstanceState {
  if (isAbsent(instance)) return "absent";
  if (instance.mode !== "active") return instance.mode;
  return instance.machineChecks === undefined ? ownStatus(instance) : "critical";
}

/**
 * An instance that has stopped reporting is still offered to callers for a while, if no other instance is available. Returns
 * whether that time is over.
 * @param nowMs - log time, in milliseconds since the cluster was bootstrapped.
 */
export function isLastResortOver({ lastResortUntilMs }: ServiceInstance, nowMs: number): boolean {
  return lastResortUntilMs !== undefined && lastResortUntilMs <= nowMs;
}

/**
 * Milliseconds after which a machine whose agent has stopped renewing its lease is removed, with its instances: three days, as in
 * Consul.
 */
export const AWAY_FORGET_MS: number = 72 * 3_600_000;

/** Milliseconds for which an operator's drain or maintenance outlasts the lease of its instance. */
export const MODE_KEPT_MS: number = AWAY_FORGET_MS;

/** The mode that an operator has set for the instance itself. */
export function operatorModeOf({ operatorMode, machineDrained, mode }: ServiceInstance): InstanceMode {
  return operatorMode ?? (machineDrained ? "active" : mode);
}

/**
 * Whether an instance whose lease has ended is to be removed, because it is no longer kept as a last resort or for its mode.
 * @param nowMs - log time.
 */
export function isExpiredForGood(
  { expired, modeKeptUntilMs, lastResortUntilMs }: ServiceInstance,
  nowMs: number,
): boolean {
  return expired === true && (modeKeptUntilMs ?? lastResortUntilMs ?? 0) <= nowMs;
}

/** The status of an instance with these checks; unknown without any. */
export function worstStatus(checks: readonly { readonly status: CheckStatus }[]): CheckStatus {
  return CHECK_STATUSES.findLast((one) => checks.some(({ status }) => status === one)) ?? "unknown";
}

/**
 * Whether an instance is healthy enough for a lease that depends on it to continue. A check without a result does not end the
 * lease, and neither does a failure of its port, which only moves traffic.
 */
export function isDependencyMet({ check }: LeaseDependency, instance: ServiceInstance | undefined): boolean {
  if (instance === undefined || isAbsent(instance)) return false;
  if (check === undefined)
    return instance.portFailure ? worstStatus(instance.checkStates) !== "critical" : passesOwnChecks(instance);
  // If the agent is away, the results of its checks are lost, so `unknown` counts as failing too.
  const failing = instance.away ? ["critical", "unknown"] : ["critical"];
  return instance.checkStates.some(({ id, status }) => id === check && !failing.includes(status));
}

/**
 * Whether an instance is to be removed, because it has been critical for as long as the setting `forgetMs` allows. An instance in
 * maintenance is never removed, and one that an operator has drained stays for at least {@link MODE_KEPT_MS}.
 * `nowMs` is the log time, in milliseconds since the cluster was bootstrapped.
 */
export function isForgotten(instance: ServiceInstance, service: Pick<Service, "forgetMs">, nowMs: number): boolean {
  const atMs = forgottenAtMs(instance, service);
  return atMs !== undefined && atMs <= nowMs;
}

/** Returns the log time from which {@link isForgotten} is true; undefined if time alone never makes it true. */
function forgottenAtMs(
  instance: ServiceInstance,
  { forgetMs: ofService }: Pick<Service, "forgetMs">,
): number | undefined {
  const { checkStates, mode, statusChangedAtMs, away, machineDrained, forgetMs: own } = instance;
  // A drained machine is expected back, with its instances.
  if (away && machineDrained) return undefined;
  if (instance.portFailure !== undefined) return undefined;
  // If only the agent is away, the program may be healthy and will not register again, so keep the instance longer.
  const forget = away ? AWAY_FORGET_MS : (own ?? ofService);
  const hasFailed = ownStatus(instance) === "critical" && !isAbsent(instance) && (away || checkStates.length > 0);
  if (forget === undefined || !hasFailed || mode === "maintenance") return undefined;
  const keepsDrain = operatorModeOf(instance) === "draining";
  return statusChangedAtMs + Math.max(forget, keepsDrain ? MODE_KEPT_MS : 0);
}

/**
 * Returns the first log time at which {@link isForgotten}, {@link isLastResortOver}, or {@link isExpiredForGood} is true for an
 * instance if nothing but the time changes; undefined if there is none.
 */
export function deadlineOf(instance: ServiceInstance, service: Pick<Service, "forgetMs">): number | undefined {
  const { expired, modeKeptUntilMs, lastResortUntilMs } = instance;
  const removalMs = expired ? (modeKeptUntilMs ?? lastResortUntilMs ?? 0) : forgottenAtMs(instance, service);
  if (removalMs === undefined) return lastResortUntilMs;
  return Math.min(removalMs, lastResortUntilMs ?? removalMs);
}

export function hasDeadline(instance: ServiceInstance, service: Pick<Service, "forgetMs">): boolean {
  return deadlineOf(instance, service) !== undefined;
}

/** An instance as it was registered. */
export function definitionOf(instance: ServiceInstance): InstanceConfig {
  const state: readonly string[] = INSTANCE_STATE_FIELDS;
  const fields = Object.entries(instance);
  return Object.fromEntries(
    fields.filter(([name, value]) => value !== undefined && !state.includes(name)),
  ) as InstanceConfig;
}

export function viewInstance(instance: ServiceInstance): InstanceView {
  const {
    definedIndex: _index,
    health: _health,
    machineChecks: _machineChecks,
    statusChangedAtMs: _changed,
    sinceMs,
    mode: _mode,
    operatorMode,
    machineDrained: _machineDrained,
    machineZone: _machineZone,
    away: _away,
    portFailure: _portFailure,
    lastResortUntilMs: _untilMs,
    expired: _expired,
    modeKeptUntilMs: _modeKeptUntilMs,
    checkStates: _checkStates,
    position: _position,
    owner: _owner,
    author: _author,
    checks,
    ...definition
  } = instance;
  const zone = zoneOf(instance);
  // `Object.assign` is faster than a spread with further fields, which matters in a listing of thousands of instances.
  return Object.assign(
    definition,
    { checks: checks.map(redactCheck), inUse: isHealthy(instance), state: stateOf(instance) },
    {
      ...(sinceMs !== 0 && { since: new Date(sinceMs).toISOString() }),
      ...(isLastResort(instance) && { lastResort: true as const }),
      ...(operatorMode && { draining: true as const }),
      ...(zone !== undefined && { zone }),
    },
  );
}

export function viewService(service: Service): ServiceView {
  const { instances, ...record } = service;
  return Object.assign(viewSettings(record), { instances: instances.map(viewInstance) });
}

export function viewSettings(record: ServiceRecord): ServiceSettings {
  const {
    definedIndex: _defined,
    modifyIndex: _modified,
    nextPosition: _position,
    owner: _owner,
    author: _author,
    ...config
  } = record;
  return config;
}
