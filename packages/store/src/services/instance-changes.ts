import {
  addressKey,
  isAbsent,
  isInDoubt,
  operatorModeOf,
  ownStatus,
  passesOwnChecks,
  SECRET_CHECK_FIELDS,
  splitSecret,
  worstStatus,
} from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import {
  type Check,
  type CheckState,
  checksOf,
  type InstanceConfig,
  type InstanceMode,
  type ModeChange,
  type PortChange,
  REDACTED,
  type ServiceSettings,
  type StatusChange,
  type Writers,
} from "@dister/types/internal";
import { Rejection } from "../core/command.ts";
import { checksIdentity, isRedacted, secretAudience } from "./check-identity.ts";
import { afterChecks, afterEvent, initialHealth, withInitialHealth, withNewDeadline } from "./health.ts";
import type { Context } from "./service-edit.ts";

/** What the registration of an instance depends on, besides its definition. */
export interface InstanceContext {
  readonly settings: ServiceSettings;
  readonly position: number;
  readonly old: ServiceInstance | undefined;
}

/**
 * Returns an instance as it is after a registration. If it replaces an instance with the same id, the old health and the results
 * of checks with the same ids are kept until the new checks have results. A last resort remains one only at the same address.
 */
export function registered(
  context: Context,
  { draining, ...config }: InstanceConfig,
  { settings, position, old }: InstanceContext,
): ServiceInstance {
  const checkStates = checksOf(config).map(
    ({ id }) => old?.checkStates.find((check) => check.id === id) ?? unknownCheck(id),
  );
  const wasAbsent = old !== undefined && isAbsent(old);
  const isSame = old !== undefined && !wasAbsent && checksIdentity(config) === checksIdentity(old);
  const isDrained = draining === true || (old?.operatorMode !== undefined && old.lease === config.lease);
  const fresh: ServiceInstance = {
    ...config,
    ...initialHealth(config),
    checkStates: isSame ? checkStates : checkStates.map(withoutDeadline),
    position,
    definedIndex: isSame ? old.definedIndex : context.state.applied.index,
    ...modes(inheritedMode(old), isDrained),
    ...(old?.away && old.agent === config.agent && { away: true }),
    ...(isSame &&
      old.portFailure &&
      old.agent === config.agent &&
      old.lease === config.lease && { portFailure: old.portFailure }),
    ...(old?.machineChecks && { machineChecks: old.machineChecks }),
    ...writersAfter(old?.expired ? undefined : old, context),
  };
  const instance = old !== undefined && keepsHealth(old, fresh) ? withHealthOf(context, settings, old, fresh) : fresh;
  if (!isAbsent(config)) return afterChecks(context, settings, instance);
  const absent = asAbsent(
    context,
    instance.health === "silent" ? instance : afterEvent(context, settings, instance, "timeUp"),
  );
  return wasAbsent ? { ...absent, sinceMs: old.sinceMs } : absent;
}

function keepsHealth(old: ServiceInstance, fresh: ServiceInstance): boolean {
  if (isAbsent(old)) return isInDoubt(old) && isSameAddress(old, fresh) && !passesOwnChecks(fresh);
  if (fresh.away || fresh.portFailure) return true;
  return old.checkStates.length > 0 && fresh.checkStates.length > 0;
}

function withHealthOf(
  context: Context,
  settings: ServiceSettings,
  old: ServiceInstance,
  fresh: ServiceInstance,
): ServiceInstance {
  const { health, sinceMs, lastResortUntilMs } = old;
  // If an absent or critical instance registers again, restart its `forgetMs` period, so that it has time to pass its checks.
  const restartsForget =
    isAbsent(old) || (ownStatus(old) === "critical" && (fresh.forgetMs ?? settings.forgetMs) !== undefined);
  const statusChangedAtMs = restartsForget ? context.state.logTimeMs : old.statusChangedAtMs;
  const next = { ...fresh, health, sinceMs, statusChangedAtMs, ...(lastResortUntilMs && { lastResortUntilMs }) };
  if (isInDoubt(old) && !isSameAddress(old, fresh)) return afterEvent(context, settings, next, "timeUp");
  return isAbsent(old) ? withNewDeadline(context, next) : next;
}

function isSameAddress(a: ServiceInstance, b: ServiceInstance): boolean {
  return a.host === b.host && a.port === b.port && addressKey(a) === addressKey(b);
}

/**
 * Returns a silent or critical instance in the state `absent` (listed, but not running): without its lease, without check results,
 * and without a drain that its own program has set. A mode that an operator has set remains.
 */
export function asAbsent(context: Context, old: ServiceInstance): ServiceInstance {
  const {
    lease: _lease,
    operatorMode: _mode,
    machineDrained: _drained,
    away: _away,
    portFailure: _failure,
    ...instance
  } = old;
  return withNewDeadline(context, {
    ...instance,
    statusChangedAtMs: 0,
    sinceMs: context.wallMs,
    mode: operatorModeOf(old),
    ...(!old.installed && { expired: true }),
    definedIndex: context.state.applied.index,
    checkStates: old.checkStates.map(({ id }) => unknownCheck(id)),
  });
}

/** Returns a service instance updated with a new result of one of its health checks, or the same object if nothing changes. */
export function withResult(
  context: Context,
  settings: ServiceSettings,
  old: ServiceInstance,
  change: StatusChange,
): ServiceInstance {
  if (isAbsent(old)) return old;
  const check = old.checkStates.find(({ id }) => id === change.check);
  if (check === undefined || old.definedIndex !== change.definedIndex) return old;
  const next = withCheck(old, check, checkAfter(check, change, context));
  if (change.reachable) return afterEvent(context, settings, next, "fail");
  const hasLostAllResults =
    next.health !== "unknown" &&
    !next.away &&
    !next.portFailure &&
    next.checkStates.every(({ status }) => status === "unknown");
  return hasLostAllResults ? withInitialHealth(next) : afterChecks(context, settings, next);
}

/**
 * Returns a service instance updated for the fact that its agent (the node on its machine that runs its health checks) has gone
 * away or returned. The results of the checks that the agent runs are reset to unknown.
 */
export function withAway(
  context: Context,
  settings: ServiceSettings,
  old: ServiceInstance,
  isAway: boolean,
): ServiceInstance {
  const { checks } = old;
  const results = old.portFailure && old.health === "critical" ? withoutReports(context, old) : old;
  const checkStates = results.checkStates.map((check, at) =>
    checks[at]!.type === "ttl" ? check : unknownCheck(check.id),
  );
  // The time until removal starts again: the agent gets its full time to return, and then the checks get theirs to pass.
  const {
    away: _away,
    portFailure: _failure,
    ...next
  } = { ...old, checkStates, statusChangedAtMs: context.state.logTimeMs };
  if (isAway) return afterChecks(context, settings, { ...next, away: true });
  const hasNeverHadResult = checkStates.every(({ status }, at) => checks[at]!.type === "ttl" && status === "unknown");
  const initial = withInitialHealth(next);
  // A last resort must not drop out of use because its agent has returned.
  const startsAnew = hasNeverHadResult && (passesOwnChecks(initial) || !isInDoubt(next));
  return startsAnew ? initial : afterChecks(context, settings, next);
}

/** Returns a last resort as a critical instance, which returns only when it has passed anew. */
export function withoutLastResort(context: Context, settings: ServiceSettings, old: ServiceInstance): ServiceInstance {
  const ended = afterEvent(context, settings, old, "timeUp");
  return ended.away ? withoutReports(context, ended) : ended;
}

/**
 * Returns a critical instance whose `ttl` checks need new reports. An earlier report can be valid for a long time, and would bring
 * the instance back with its agent although its program has ended.
 */
function withoutReports(context: Context, old: ServiceInstance): ServiceInstance {
  const result = { status: "critical", output: "no report since the instance was taken out of use" } as const;
  const checkStates = old.checkStates.map((check, at) =>
    old.checks[at]!.type === "ttl" && check.status !== "critical" ? checkAfter(check, result, context) : check,
  );
  return { ...old, checkStates };
}

/**
 * Returns an instance updated with what the leader knows about its port, or the same object if nothing changes. A failure gives the
 * instance a new `definedIndex`, so that its checks start again, and no result from before the failure counts.
 */
export function withPortFailure(
  context: Context,
  settings: ServiceSettings,
  old: ServiceInstance,
  { definedIndex, failure }: PortChange,
): ServiceInstance {
  if (old.agent === undefined || isAbsent(old) || old.away) return old;
  if (old.definedIndex !== definedIndex || old.portFailure === failure) return old;
  if (failure !== undefined) {
    const failed = { ...old, portFailure: failure, definedIndex: context.state.applied.index };
    return failure === "refused"
      ? afterEvent(context, settings, failed, "fail")
      : afterChecks(context, settings, failed);
  }
  const { portFailure: _failure, ...next } = old;
  return worstStatus(next.checkStates) === "unknown" ? withInitialHealth(next) : afterChecks(context, settings, next);
}

/** Returns an instance as it is after its machine was drained, or made active again; the same object if nothing changes. */
export function withMachineDrain(old: ServiceInstance, isDrained: boolean): ServiceInstance {
  if (isDrained) return old.mode === "active" ? { ...old, mode: "draining", machineDrained: true } : old;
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

/**
 * Returns an instance as it is after a change of its mode; the same object if nothing changes. The change clears the mark that
 * the instance is drained because of its machine.
 */
export function withMode(old: ServiceInstance, { mode, lease }: ModeChange, { caller }: Context): ServiceInstance {
  if (lease !== undefined && old.lease !== lease) return old;
  const { author: _author, operatorMode, ...rest } = withMachineDrain(old, false);
  const next =
    lease === undefined ? modes(mode, operatorMode !== undefined) : modes(operatorModeOf(old), mode !== "active");
  if (next.mode === rest.mode && next.operatorMode === operatorMode) return old;
  return { ...rest, ...next, ...(caller && { author: caller }) };
}

/** Returns the mode fields of an instance, from the mode that an operator has set and whether the lease holder has drained it. */
function modes(operatorMode: InstanceMode, isDrained: boolean) {
  const mode = operatorMode === "active" && isDrained ? "draining" : operatorMode;
  return { mode, ...(isDrained && { operatorMode }) } as const;
}

/** The owner and the author of a service or an instance after its registration. */
export function writersAfter(old: Writers | undefined, { caller }: Context): Writers {
  const owner = old?.owner ?? caller;
  return { ...(owner && { owner }), ...(caller && { author: caller }) };
}

function checkAfter(
  old: CheckState,
  { status, output = "" }: Pick<StatusChange, "status" | "output">,
  { state, wallMs }: Context,
): CheckState {
  if (status === "unknown") return old.status === status ? old : unknownCheck(old.id);
  if (status === old.status) return output === old.output ? old : { ...old, output };
  return { id: old.id, status, statusChangedAtMs: state.logTimeMs, sinceMs: wallMs, output };
}

function withCheck(instance: ServiceInstance, old: CheckState, next: CheckState): ServiceInstance {
  if (next === old) return instance;
  return { ...instance, checkStates: instance.checkStates.map((check) => (check.id === old.id ? next : check)) };
}

export function unknownCheck(id: string): CheckState {
  return { id, status: "unknown", statusChangedAtMs: 0, sinceMs: 0, output: "" };
}

/**
 * Replaces redacted secrets in a registration with the stored secrets, so that a definition read from the API can be registered
 * again. A stored secret is used only if it would still be sent to the same recipient.
 * @throws Rejection `DISTER_ERR_INVALID` if there is no such stored secret.
 */
export function withSecrets(given: InstanceConfig, { settings, old }: InstanceContext): InstanceConfig {
  if (!given.checks.some((check) => SECRET_CHECK_FIELDS.some((field) => isRedacted(field, check[field])))) return given;
  const findStored = (check: Check): Check | undefined =>
    old &&
    checksOf(old).find(
      (one) =>
        one.id === check.id && secretAudience(one, old) === secretAudience(check, given) && hasNoOtherBody(check, one),
    );
  const checks = checksOf(given).map((check, at) => {
    const written = given.checks[at]!;
    const secrets = SECRET_CHECK_FIELDS.filter((field) => isRedacted(field, check[field])).map((field) => {
      const stored = splitSecret(field, findStored(check)?.[field]);
      if (stored !== undefined) return [field, splitSecret(field, written[field])!.start + stored.secret] as const;
      throw new Rejection("DISTER_ERR_INVALID", {
        field: `service ${settings.name}, instance ${given.id}, check ${check.id}, ${field}`,
        got: REDACTED,
        allowed: `the actual value: ${REDACTED} requires a stored value for the same id, address, and user`,
      });
    });
    return { ...written, ...Object.fromEntries(secrets) };
  });
  return { ...given, checks };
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
