import {
  CHECK_STATUSES,
  type CheckStatus,
  checksOf,
  hasSettings,
  INSTANCE_STATE_FIELDS,
  type InstanceConfig,
  type InstanceMode,
  type InstanceName,
  type InstanceState,
  type InstanceView,
  type LeaseDependency,
  NUMBER_FIELDS,
  type Service,
  type ServiceConfig,
  type ServiceInstance,
  type ServiceNode,
  type ServiceRecord,
  type ServiceView,
  type SettingsView,
  type WithNumbers,
  writtenAddress,
} from "@dister/types/internal";
import { redactField, redactNode } from "./check-secrets.ts";

/** Returns a key for an instance that is unique across all services, because the name of a service contains no slash. */
export function instanceKey({ service, id }: InstanceName): string {
  return `${service}/${id}`;
}

interface Addressed {
  readonly host?: string | undefined;
  readonly port?: string | number | undefined;
  readonly url?: string | undefined;
  readonly local?: string | undefined;
}

/**
 * Returns the key by which duplicate instances are detected; empty for an instance without an address. It includes the URL,
 * because one server can serve several. The URL is redacted, so that members and client nodes get the same key.
 */
export function addressKey({ host, port, url, local }: Addressed): string {
  const address = host !== undefined && port !== undefined ? writtenAddress(host, port) : "";
  // Every machine has its own loopback addresses.
  if (local !== undefined && address !== "") return `${local} ${address}`;
  return address + redactField("url", url ?? "");
}

/**
 * The fields that tell whether an instance is absent. Their types fit both a stored instance and an instance in an API reply,
 * which represent these fields differently.
 */
export interface Installable {
  readonly installed?: string | true | undefined;
  readonly lease?: string | number | undefined;
  readonly expired?: true | undefined;
}

interface Checked extends Installable, Pick<ServiceInstance, "mode" | "checked" | "status" | "warning"> {
  readonly checks?: readonly unknown[] | undefined;
}

/**
 * Whether an instance is still stored although its lease has ended. That happens if it was registered with `installed`, or is
 * kept as a last resort or for its mode. Such an instance has status 0 and is not checked.
 */
export function isAbsent({ installed, expired, lease }: Installable): boolean {
  return (installed ?? expired) !== undefined && lease === undefined;
}

/**
 * Returns a service as API replies show it: without the `expired` instances, whose leases have ended. Returns undefined if the
 * service has only such instances, and no settings.
 */
export function listed(service: Service | undefined): Service | undefined {
  if (!service?.node.some(({ expired }) => expired)) return service;
  const node = service.node.filter(({ expired }) => !expired);
  return node.length > 0 || hasSettings(service) ? { ...service, node } : undefined;
}

/**
 * Whether DNS, the Consul API, and the targets for Prometheus include an instance. They leave out absent instances. They also
 * leave out instances that listen only on loopback, because they give all machines the same answer.
 */
export function isAdvertised(instance: ServiceInstance): boolean {
  return instance.local === undefined && !isAbsent(instance);
}

export function stateOf(instance: Checked): InstanceState {
  const { mode, checked, status, checks, warning } = instance;
  if (isAbsent(instance)) return "absent";
  if (mode !== "active") return mode;
  if (!checked && checks?.length !== 0) return "unknown";
  if (warning) return "warning";
  return status === 1 ? "passing" : "critical";
}

/** Whether an instance is active and passes its checks. Everything that reports health uses this. */
export function isHealthy({ mode, status }: Pick<ServiceInstance, "mode" | "status">): boolean {
  return mode === "active" && status === 1;
}

/**
 * Whether an instance can be chosen: it is healthy, or mass-failure protection keeps it in use. Use it only for balancing, not to
 * report health.
 */
export function isAvailable(instance: Pick<ServiceInstance, "mode" | "status" | "retained">): boolean {
  return isHealthy(instance) || (instance.mode === "active" && instance.retained);
}

/**
 * Whether an instance is a last resort, which callers get only if no other instance is available. Such an instance has stopped
 * reporting, but nobody has seen it fail.
 */
export function isLastResort({
  mode,
  lastResortUntilMs,
}: Pick<ServiceInstance, "mode" | "lastResortUntilMs">): boolean {
  return mode === "active" && lastResortUntilMs !== undefined;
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
 * lease.
 */
export function isDependencyMet({ check }: LeaseDependency, instance: ServiceInstance | undefined): boolean {
  if (instance === undefined || isAbsent(instance)) return false;
  if (check === undefined) return instance.status === 1;
  // If the agent is away, the results of its checks are lost, so `unknown` counts as failing too.
  const failing = instance.away ? ["critical", "unknown"] : ["critical"];
  return instance.checkStates.some(({ id, status }) => id === check && !failing.includes(status));
}

/**
 * The settings of mass-failure protection, with their defaults filled in. This protection keeps critical instances in use when so
 * many fail at once that the network is the likely cause.
 */
export interface Protection {
  /**
   * Mass-failure protection starts when more than this percentage of the instances in use become critical within `windowMs`; 1 to
   * 99.
   */
  readonly percent: number;
  readonly windowMs: number;
  /**
   * Milliseconds after which mass-failure protection stops keeping critical instances in use, provided that some instance passes
   * its checks. See {@link isProtectionOver}.
   */
  readonly limitMs: number;
}

/** Mass-failure protection applies only to services with at least this many instances. */
export const PROTECTED_INSTANCES_MIN = 3;

export function protectionOf({ protect }: Pick<ServiceConfig, "protect">): Protection | null {
  if (protect === "off") return null;
  const { percent = "50", window = "60000", limit = "300000" } = protect ?? {};
  return { percent: Number(percent), windowMs: Number(window), limitMs: Number(limit) };
}

/**
 * Whether mass-failure protection should stop keeping a service's critical instances in use. It stops once `limitMs` has passed,
 * and some active instance has been passing for `windowMs`, or for `limitMs` if that is shorter. That instance proves that the
 * network works. An instance that has only just recovered is not enough: the others may not have been checked again yet, and it
 * would receive all of their traffic.
 * @param nowMs - log time.
 */
export function isProtectionOver(service: Service, settings: Protection, nowMs: number): boolean {
  const { windowMs, limitMs } = settings;
  if (nowMs - service.protectedMs <= limitMs) return false;
  const steadyMs = Math.min(windowMs, limitMs);
  return service.node.some(
    ({ mode, checked, status, statusChangedAtMs }) =>
      mode === "active" && checked && status === 1 && nowMs - statusChangedAtMs >= steadyMs,
  );
}

/**
 * Whether an instance is to be removed, because it has been critical for as long as the setting `forget` allows. An instance in
 * maintenance is never removed, and one that an operator has drained stays for at least {@link MODE_KEPT_MS}.
 * `nowMs` is the log time, in milliseconds since the cluster was bootstrapped.
 */
export function isForgotten(
  instance: ServiceInstance,
  { forget: ofService }: Pick<Service, "forget">,
  nowMs: number,
): boolean {
  const { checked, status, mode, statusChangedAtMs, away, machineDrained, forget: own } = instance;
  // A drained machine is expected back, with its instances.
  if (away && machineDrained) return false;
  // If only the agent is away, the program may be healthy and will not register again, so keep the instance longer.
  const forget = away ? AWAY_FORGET_MS : (own ?? ofService);
  if (forget === undefined || !checked || status === 1 || mode === "maintenance") return false;
  const keepsDrain = operatorModeOf(instance) === "draining";
  return nowMs - statusChangedAtMs >= Math.max(Number(forget), keepsDrain ? MODE_KEPT_MS : 0);
}

/**
 * Whether {@link isForgotten}, {@link isLastResortOver}, or {@link isExpiredForGood} will become true for an instance if nothing but
 * the time changes.
 */
export function hasDeadline(instance: ServiceInstance, service: Pick<Service, "forget">): boolean {
  if (instance.expired || instance.lastResortUntilMs !== undefined) return true;
  return isForgotten(instance, service, Number.POSITIVE_INFINITY);
}

/** An instance as it was registered. */
export function definitionOf(instance: ServiceInstance): InstanceConfig {
  const state: readonly string[] = INSTANCE_STATE_FIELDS;
  const fields = Object.entries({ ...instance, status: 0 });
  return Object.fromEntries(
    fields.filter(([name, value]) => value !== undefined && !state.includes(name)),
  ) as InstanceConfig;
}

export function viewInstance(instance: ServiceInstance): InstanceView {
  const {
    definedIndex: _index,
    checked: _checked,
    statusChangedAtMs: _changed,
    sinceMs,
    failedAtMs: _fell,
    mode: _mode,
    operatorMode,
    machineDrained: _machineDrained,
    away: _away,
    lastResortUntilMs: _untilMs,
    expired: _expired,
    modeKeptUntilMs: _modeKeptUntilMs,
    retained,
    warning: _warning,
    checkStates: _checkStates,
    position: _position,
    owner: _owner,
    author: _author,
    checks,
    installed,
    ...node
  } = redactNode(instance);
  // `Object.assign` is faster than a spread with further fields, which matters in a listing of thousands of instances.
  return Object.assign(
    withNumbers(node),
    checks && { checks: checks.map((check) => withNumbers({ ...check })) },
    { status: isHealthy(instance) ? 1 : 0, state: stateOf(instance), ...(retained && { retained }) } as const,
    {
      ...(sinceMs !== 0 && { since: new Date(sinceMs).toISOString() }),
      ...(installed !== undefined && { installed: true as const }),
      ...(isLastResort(instance) && { lastResort: true as const }),
      ...(operatorMode && { draining: true as const }),
    },
  );
}

export function viewService(service: Service): ServiceView {
  const { node, ...record } = service;
  const { protectedMs, protectedSinceMs } = record;
  const retained = node.filter((instance) => instance.retained).map(({ id }) => id);
  return Object.assign(
    viewSettings(record),
    protectedMs === 0 ? {} : { protection: { since: new Date(protectedSinceMs).toISOString(), retained } },
    { node: node.map(viewInstance) },
  );
}

export function viewSettings(record: ServiceRecord): SettingsView {
  const {
    definedIndex: _defined,
    modifyIndex: _modified,
    nextPosition: _position,
    owner: _owner,
    author: _author,
    protectedMs: _protected,
    protectedSinceMs: _protectedSince,
    protect,
    ...config
  } = record;
  return Object.assign(
    withNumbers(config),
    protect === undefined ? {} : { protect: protect === "off" ? protect : withNumbers({ ...protect }) },
  );
}

/** Converts the fields that are stored as text to numbers, in place. */
function withNumbers<T extends object>(definition: T): WithNumbers<T> {
  const shown = definition as Record<string, unknown>;
  for (const field of NUMBER_FIELDS) if (shown[field] !== undefined) shown[field] = Number(shown[field]);
  return shown as WithNumbers<T>;
}

const TIMING_FIELDS: ReadonlySet<string> = new Set(["interval", "timeout", "rise", "fall", "jitter"]);

/**
 * Returns a string that identifies what the checks of an instance test, ignoring timing and the order of fields. Check results
 * stay valid as long as it does not change.
 */
export function nodeIdentity(service: Pick<ServiceConfig, "type">, instance: ServiceNode): string {
  const targets = checksOf(service, instance).map((check) =>
    Object.entries(check)
      .filter(([field, value]) => !TIMING_FIELDS.has(field) && value !== undefined)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );
  return JSON.stringify([instance.host, instance.port, targets]);
}
