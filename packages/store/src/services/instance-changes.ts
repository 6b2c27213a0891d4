import {
  isAbsent,
  isRedacted,
  nodeIdentity,
  operatorModeOf,
  SECRET_NODE_FIELDS,
  secretAudience,
  worstStatus,
} from "@dister/model";
import {
  type Check,
  type CheckState,
  checksOf,
  type InstanceConfig,
  type InstanceMode,
  type ModeChange,
  REDACTED,
  type ServiceInstance,
  type ServiceSettings,
  type Status,
  type StatusChange,
  type Writers,
} from "@dister/types/internal";
import { Rejection } from "../core/command.ts";

/** The log entry that causes a change: its index, its times, and its caller. */
export interface Cause {
  readonly index: number;
  /** Log time. */
  readonly timeMs: number;
  readonly wallMs: number;
  /** Name of the token of the command. */
  readonly caller: string | undefined;
}

/** What the registration of an instance depends on, besides its definition. */
export interface InstanceContext {
  readonly settings: ServiceSettings;
  readonly position: number;
  readonly old: ServiceInstance | undefined;
  /** Type of the service before this registration. */
  readonly oldType: ServiceSettings["type"];
}

/**
 * Returns an instance as it is after a registration. If it replaces an instance with the same id, the old status and the results
 * of checks with the same ids are kept until the new checks have results.
 */
export function registered(
  { draining, ...config }: InstanceConfig,
  context: InstanceContext,
  cause: Cause,
): ServiceInstance {
  const { settings, position, old, oldType } = context;
  const checkStates = checksOf(settings, config).map(
    ({ id }) => old?.checkStates.find((check) => check.id === id) ?? unknownCheck(id),
  );
  const isAway = old?.away === true && old.agent === config.agent;
  const wasAbsent = old !== undefined && isAbsent(old);
  const isSame =
    old !== undefined && !wasAbsent && nodeIdentity(settings, config) === nodeIdentity({ type: oldType }, old);
  const keepsStatus = old?.checked && (checkStates.length > 0 || isAway);
  const isDrained = draining === true || (old?.operatorMode !== undefined && old.lease === config.lease);
  const instance: ServiceInstance = {
    ...config,
    ...(keepsStatus ? checkedStatus(old) : unchecked(config)),
    checkStates: isSame ? checkStates : checkStates.map(withoutDeadline),
    position,
    definedIndex: isSame ? old.definedIndex : cause.index,
    ...modes(inheritedMode(old), isDrained),
    ...(isAway && { away: true }),
    ...writersAfter(old?.expired ? undefined : old, cause),
  };
  if (isAbsent(config)) return asAbsent(instance, wasAbsent ? { ...cause, wallMs: old.sinceMs } : cause);
  // If a critical instance registers again, restart its `forget` period, so that it has time to pass its checks.
  const restartsForget = keepsStatus && old.status === 0 && (config.forget ?? settings.forget) !== undefined;
  return withDerivedStatus(restartsForget ? { ...instance, statusChangedAtMs: cause.timeMs } : instance, cause);
}

/**
 * Returns the instance in the state `absent` (listed, but not running): without its lease, without check results, and without a
 * drain that its own program has set. A mode that an operator has set remains.
 */
export function asAbsent(old: ServiceInstance, { index, wallMs }: Cause): ServiceInstance {
  const {
    lease: _lease,
    warning: _warning,
    operatorMode: _mode,
    machineDrained: _drained,
    away: _away,
    ...instance
  } = old;
  return {
    ...instance,
    ...unchecked(instance),
    status: 0,
    sinceMs: wallMs,
    mode: operatorModeOf(old),
    ...(old.installed === undefined && { expired: true }),
    definedIndex: index,
    checkStates: old.checkStates.map(({ id }) => unknownCheck(id)),
  };
}

/** Returns a service instance updated with a new result of one of its health checks, or the same object if nothing changes. */
export function withResult(old: ServiceInstance, change: StatusChange, cause: Cause): ServiceInstance {
  if (isAbsent(old)) return old;
  const check = old.checkStates.find(({ id }) => id === change.check);
  if (check === undefined || old.definedIndex !== change.definedIndex) return old;
  const next = withDerivedStatus(withCheck(old, check, checkAfter(check, change, cause)), cause);
  if (
    change.status === "unknown" &&
    next.checked &&
    !next.away &&
    next.checkStates.every(({ status }) => status === "unknown")
  )
    return asUnchecked(next);
  return change.reachable && next.failedAtMs > 0 ? { ...next, failedAtMs: 0, retained: false } : next;
}

/**
 * Returns a service instance updated for the fact that its agent (the node on its machine that runs its health checks) has gone
 * away or returned. The results of the checks that the agent runs are reset to unknown.
 */
export function withAway(
  old: ServiceInstance,
  isAway: boolean,
  settings: ServiceSettings,
  cause: Cause,
): ServiceInstance {
  const checks = checksOf(settings, old);
  const checkStates = old.checkStates.map((check, at) => (checks[at]!.type === "ttl" ? check : unknownCheck(check.id)));
  if (isAway) return withDerivedStatus({ ...old, checkStates, away: true }, cause);
  // The agent is back. Restart the `forget` period, so that the checks have the full time to pass again.
  const { away: _away, ...next } = { ...old, checkStates, statusChangedAtMs: cause.timeMs };
  const hasNeverHadResult = checkStates.every(({ status }, at) => checks[at]!.type === "ttl" && status === "unknown");
  return hasNeverHadResult ? asUnchecked(next) : withDerivedStatus(next, cause);
}

/** Returns an instance as it is after its machine was drained, or made active again; the same object if nothing changes. */
export function withMachineDrain(old: ServiceInstance, isDrained: boolean): ServiceInstance {
  if (isDrained)
    return old.mode === "active" ? { ...old, mode: "draining", machineDrained: true, retained: false } : old;
  if (!old.machineDrained) return old;
  const { machineDrained: _drained, ...instance } = old;
  return { ...instance, mode: "active" };
}

/** The mode that a registration takes over from the instance with the same id. */
function inheritedMode(old: ServiceInstance | undefined): InstanceMode {
  // An expired instance whose mode is not kept may still show a late drain by its own process.
  if (old === undefined || (old.expired && old.modeKeptUntilMs === undefined)) return "active";
  return operatorModeOf(old);
}

function asUnchecked({ warning: _warning, ...instance }: ServiceInstance): ServiceInstance {
  return { ...instance, ...unchecked(instance) };
}

/**
 * Returns an instance as it is after a change of its mode; the same object if nothing changes. The change clears the mark that
 * the instance is drained because of its machine.
 */
export function withMode(old: ServiceInstance, { mode, lease }: ModeChange, { caller }: Cause): ServiceInstance {
  if (lease !== undefined && old.lease !== String(lease)) return old;
  const { author: _author, operatorMode, ...rest } = withMachineDrain(old, false);
  const next =
    lease === undefined ? modes(mode, operatorMode !== undefined) : modes(operatorModeOf(old), mode !== "active");
  if (next.mode === rest.mode && next.operatorMode === operatorMode) return old;
  return { ...rest, ...next, ...(caller && { author: caller }) };
}

/**
 * Returns the mode fields of an instance, from the mode that an operator has set and whether the lease holder has drained it. An
 * instance that is not active loses `retained`, because protection keeps only active instances in use.
 */
function modes(operatorMode: InstanceMode, isDrained: boolean) {
  const mode = operatorMode === "active" && isDrained ? "draining" : operatorMode;
  return { mode, ...(isDrained && { operatorMode }), ...(mode !== "active" && { retained: false }) } as const;
}

/** The owner and the author of a service or an instance after its registration. */
export function writersAfter(old: Writers | undefined, { caller }: Cause): Writers {
  const owner = old?.owner ?? caller;
  return { ...(owner && { owner }), ...(caller && { author: caller }) };
}

function checkAfter(old: CheckState, { status, output = "" }: StatusChange, cause: Cause): CheckState {
  if (status === "unknown") return old.status === status ? old : unknownCheck(old.id);
  if (status === old.status) return output === old.output ? old : { ...old, output };
  return { id: old.id, status, statusChangedAtMs: cause.timeMs, sinceMs: cause.wallMs, output };
}

function withCheck(instance: ServiceInstance, old: CheckState, next: CheckState): ServiceInstance {
  if (next === old) return instance;
  return { ...instance, checkStates: instance.checkStates.map((check) => (check.id === old.id ? next : check)) };
}

/**
 * Sets the status of an instance to the worst status of its checks. If the worst status is unknown, the instance keeps its
 * current status.
 */
function withDerivedStatus(instance: ServiceInstance, cause: Cause): ServiceInstance {
  const worst = instance.away ? "critical" : worstStatus(instance.checkStates);
  if (worst === "unknown") return instance;
  const next = withStatus(instance, worst === "critical" ? 0 : 1, cause);
  const { warning = false, ...rest } = next;
  if (warning === (worst === "warning")) return next;
  return warning ? rest : { ...rest, warning: true };
}

function withStatus(old: ServiceInstance, status: Status, { timeMs, wallMs }: Cause): ServiceInstance {
  if (old.checked && old.status === status) return old;
  // A failure of a draining instance, or of one in maintenance, does not count towards protection later.
  const becameCritical = old.status === 1 && old.mode === "active";
  const failedAtMs = status === 1 ? 0 : becameCritical ? timeMs : old.failedAtMs;
  const retained = failedAtMs > 0 && old.retained;
  return { ...old, status, checked: true, statusChangedAtMs: timeMs, sinceMs: wallMs, failedAtMs, retained };
}

function checkedStatus(instance: ServiceInstance) {
  const { status, checked, statusChangedAtMs, sinceMs, failedAtMs, retained, warning } = instance;
  return { status, checked, statusChangedAtMs, sinceMs, failedAtMs, retained, ...(warning && { warning }) };
}

function unchecked({ start, checks }: InstanceConfig) {
  const status: Status = start === "passing" || (start === undefined && checks?.length === 0) ? 1 : 0;
  return { status, checked: false, statusChangedAtMs: 0, sinceMs: 0, failedAtMs: 0, retained: false };
}

function unknownCheck(id: string): CheckState {
  return { id, status: "unknown", statusChangedAtMs: 0, sinceMs: 0, output: "" };
}

/**
 * Replaces redacted secrets in a registration with the stored secrets, so that a definition read from the API can be registered
 * again. A stored secret is used only if it would still be sent to the same recipient.
 * @throws Rejection `DISTER_ERR_INVALID` if there is no such stored secret.
 */
export function withSecrets(given: InstanceConfig, { settings, old, oldType }: InstanceContext): InstanceConfig {
  const parts = [given, ...(given.checks ?? [])];
  if (!parts.some((part) => SECRET_NODE_FIELDS.some((field) => isRedacted(field, part[field])))) return given;
  const audience = (check: Check, { member, agent }: InstanceConfig) =>
    secretAudience(check.type, { ...check, member, agent });
  const findStored = (check: Check): Check | undefined =>
    old &&
    checksOf({ type: oldType }, old).find(
      (one) => one.id === check.id && audience(one, old) === audience(check, given) && hasNoOtherBody(check, one),
    );
  const secrets = checksOf(settings, given).map((check) => {
    const entries = SECRET_NODE_FIELDS.filter((field) => isRedacted(field, check[field])).map((field) => {
      const stored = findStored(check)?.[field];
      if (stored !== undefined) return [field, stored] as const;
      const place = given.checks === undefined ? given.id : `${given.id}, check ${check.id}`;
      throw new Rejection("DISTER_ERR_INVALID", {
        field: `service ${settings.name}, instance ${place}, ${field}`,
        got: REDACTED,
        allowed: `the actual value: ${REDACTED} requires a stored value for the same id, address, and user`,
      });
    });
    return Object.fromEntries(entries);
  });
  if (given.checks === undefined) return { ...given, ...secrets[0] };
  return { ...given, checks: given.checks.map((check, at) => ({ ...check, ...secrets[at] })) };
}

/**
 * Returns true unless a check sets a different request body than the stored check. Otherwise, a caller could use stored
 * credentials to send a request of its own choosing.
 */
function hasNoOtherBody({ body }: Check, stored: Check): boolean {
  return body === undefined || body === REDACTED || body === stored.body;
}

/** The state of a check without its deadline. */
export function withoutDeadline({ endsAtMs: _endsAtMs, ...check }: CheckState): CheckState {
  return check;
}
