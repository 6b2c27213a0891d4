import { nodeIdentity, SECRET_NODE_FIELDS, secretAudience } from "@dister/model";
import {
  type Check,
  checksOf,
  hasSettings,
  type InstanceConfig,
  type InstanceMode,
  LIMITS,
  REDACTED,
  type Service,
  type ServiceConfig,
  type ServiceInstance,
  type Status,
  type StatusChange,
} from "@dister/types";
import { Rejection } from "../core/command.ts";
import { type Moment, protectedService } from "./protection.ts";

/**
 * Returns a service after its complete registration: unchanged instances keep their state.
 * @throws Rejection `DISTER_ERR_INVALID` for a redacted secret without a stored one.
 */
export function registered(given: ServiceConfig, old: Service | undefined, moment: Moment): Service {
  const { node, ...config } = given;
  return defined({ ...config, node: instancesOf(given, node, old, moment) }, old, moment);
}

/**
 * Returns a service after the registration of some of its instances; without `old`, a new service with them.
 * @throws Rejection `DISTER_ERR_INVALID` as above, for a different type, and for too many instances.
 */
export function withInstances(given: ServiceConfig, old: Service | undefined, moment: Moment): Service {
  if (old === undefined) return registered(given, old, moment);
  if (given.type !== undefined && old.type !== given.type && old.node.some(({ checks }) => checks === undefined)) {
    throw refusal(`service ${given.name}, type`, given.type, `${old.type}, as registered`);
  }
  const { node: added, ...settings } = given;
  const instances = instancesOf({ forget: old.forget, ...given }, added, old, moment);
  const byId = new Map(instances.map((instance) => [instance.id, instance]));
  const node = old.node.map((instance) => byId.get(instance.id) ?? instance);
  const known = new Set(old.node.map(({ id }) => id));
  node.push(...instances.filter(({ id }) => !known.has(id)));
  if (node.length > LIMITS.serviceNodesMax) {
    throw refusal(`service ${given.name}, node`, `${node.length} instances`, `at most ${LIMITS.serviceNodesMax}`);
  }
  const { definedIndex: _defined, modifyIndex: _modified, protectedMs: _ms, protectedSinceMs: _since, ...config } = old;
  return defined({ ...config, ...settings, node }, old, moment);
}

/** Returns a service without some of its instances; undefined if none remains and it has no settings. */
export function withoutInstances(old: Service, ids: ReadonlySet<string>, moment: Moment): Service | undefined {
  const node = old.node.filter(({ id }) => !ids.has(id));
  return node.length === 0 && !hasSettings(old) ? undefined : defined({ ...old, node }, old, moment);
}

/** Returns an instance after a check result; null makes it unchecked. Undefined if nothing changes. */
export function withResult(
  instance: ServiceInstance,
  result: StatusChange,
  moment: Moment,
): ServiceInstance | undefined {
  const { warning, ...old } = instance;
  const next = withStatus(old, result, moment) ?? (warning === result.warning ? undefined : old);
  return next && result.warning ? { ...next, warning: true } : next;
}

function withStatus(
  old: ServiceInstance,
  { status, reachable }: Pick<StatusChange, "status" | "reachable">,
  { timeMs, wallMs }: Moment,
): ServiceInstance | undefined {
  if (status === null) return old.checked ? { ...old, ...unchecked(old) } : undefined;
  if (old.checked && old.status === status) {
    return reachable && old.failedAtMs > 0 ? { ...old, failedAtMs: 0, retained: false } : undefined;
  }
  // A failure of a draining instance, or of one in maintenance, does not count towards protection later.
  const becameCritical = old.status === 1 && old.mode === "active";
  const failedAtMs = status === 1 || reachable ? 0 : becameCritical ? timeMs : old.failedAtMs;
  return {
    ...old,
    status,
    checked: true,
    statusChangedAtMs: timeMs,
    sinceMs: wallMs,
    failedAtMs,
    retained: failedAtMs > 0 && old.retained,
  };
}

/** Returns an instance in a new mode; protection only retains active instances. Undefined if nothing changes. */
export function withMode(old: ServiceInstance, mode: InstanceMode): ServiceInstance | undefined {
  return old.mode === mode ? undefined : { ...old, mode, retained: false };
}

function instancesOf(
  { name, type, forget }: Pick<ServiceConfig, "name" | "type" | "forget">,
  configs: readonly InstanceConfig[],
  old: Service | undefined,
  { index, timeMs }: Moment,
): ServiceInstance[] {
  const known = new Map(old?.node.map((instance) => [instance.id, instance]));
  return configs.map((given) => {
    const before = known.get(given.id);
    const config = withSecrets(given, before, { name, type, oldType: old?.type });
    if (before === undefined) return { ...config, ...unchecked(config), definedIndex: index, mode: "active" };
    const { status, checked, sinceMs, failedAtMs, mode, retained, warning } = before;
    // An instance that registers again gets the time to pass its checks.
    const statusChangedAtMs =
      (given.forget ?? forget) !== undefined && status === 0 ? timeMs : before.statusChangedAtMs;
    // The known state of an id remains valid until the new checks have a result; before any check, `start` applies.
    const hasResult = checked && config.checks?.length !== 0;
    const found = hasResult
      ? { status, checked, statusChangedAtMs, sinceMs, failedAtMs, retained, ...(warning && { warning }) }
      : unchecked(config);
    const isSame = nodeIdentity({ type }, config) === nodeIdentity({ type: old?.type }, before);
    return { ...config, ...found, definedIndex: isSame ? before.definedIndex : index, mode };
  });
}

function unchecked({ start, checks }: InstanceConfig) {
  const status: Status = start === "passing" || (start === undefined && checks?.length === 0) ? 1 : 0;
  return { status, checked: false, statusChangedAtMs: 0, sinceMs: 0, failedAtMs: 0, retained: false };
}

/** Replaces the stars of a registered reply with the stored secret, but only if the secret has the same audience. */
function withSecrets(
  given: InstanceConfig,
  before: InstanceConfig | undefined,
  { name, type, oldType }: Pick<ServiceConfig, "name" | "type"> & { oldType: ServiceConfig["type"] },
): InstanceConfig {
  const audienceOf = (check: Check, { member }: InstanceConfig) => secretAudience(check.type, { ...check, member });
  const storedOf = (check: Check): Check | undefined =>
    before &&
    checksOf({ type: oldType }, before).find(
      (old) => old.id === check.id && audienceOf(old, before) === audienceOf(check, given),
    );
  const secrets = checksOf({ type }, given).map((check) => {
    const entries = SECRET_NODE_FIELDS.filter((field) => check[field] === REDACTED).map((field) => {
      const stored = storedOf(check)?.[field];
      if (stored !== undefined) return [field, stored] as const;
      const allowed = `the actual value: ${REDACTED} requires a stored value for the same id, address, and user`;
      const owner = given.checks === undefined ? given.id : `${given.id}, check ${check.id}`;
      throw refusal(`service ${name}, instance ${owner}, ${field}`, REDACTED, allowed);
    });
    return Object.fromEntries(entries);
  });
  if (given.checks === undefined) return { ...given, ...secrets[0] };
  return { ...given, checks: given.checks.map((check, at) => ({ ...check, ...secrets[at] })) };
}

function defined(
  service: Omit<Service, "definedIndex" | "modifyIndex" | "protectedMs" | "protectedSinceMs">,
  old: Service | undefined,
  moment: Moment,
): Service {
  const { protectedMs = 0, protectedSinceMs = 0 } = old ?? {};
  const { index } = moment;
  return protectedService(
    { ...service, definedIndex: index, modifyIndex: index, protectedMs, protectedSinceMs },
    moment,
  );
}

function refusal(field: string, got: string, allowed: string): Rejection {
  return new Rejection("DISTER_ERR_INVALID", { field, got, allowed });
}
