// What happens to an instance when the cluster stops hearing of it: the lease of its agent ends, its own lease expires, or a `ttl`
// check gets no report. Each of these can be the fault of the agent or the network alone, and they come and go in any order.
// One rule covers them all (docs/reference/agents.md): an instance that was in use when it fell silent is the last resort of its
// service, until it passes again, until it is seen to fail, or until its time is over.

import { isAbsent, isHealthy } from "@dister/model";
import { checksOf, type ServiceInstance, type ServiceSettings, type StatusChange, stateVersionOf } from "@dister/types";
import { withAway, withMachineDrain, withResult } from "./instance-changes.ts";
import { type Context, causeOf } from "./service-edit.ts";

/** How long an instance remains the last resort. After that, its address may have another use. */
const LAST_RESORT_MS = Object.freeze({
  /** Longer than most network outages and reboots. */
  agentAway: 600_000,
  /** Time for a program to notice that its agent is back. */
  agentPresent: 30_000,
  /** Longer than the restart of a member. */
  noAgent: 120_000,
});

/** A lease of up to this length shows that the process of an instance is running, even while its agent is away. */
const VOUCHING_LEASE_MS_MAX = 60_000;

/** Returns an instance with the mode of its machine and the presence of its agent; the same object if it already has both. */
export function onItsMachine(context: Context, settings: ServiceSettings, old: ServiceInstance): ServiceInstance {
  const instance = withMachineDrain(old, context.state.machines.drains(old));
  const isAway = lacksAgent(context, instance);
  if (isAway === (instance.away ?? false)) return instance;
  return afterSilence(context, settings, instance, withAway(instance, isAway, settings, causeOf(context)));
}

/** Returns an instance after a result of one of its checks; the same object if nothing changes. */
export function afterResult(
  context: Context,
  settings: ServiceSettings,
  old: ServiceInstance,
  change: StatusChange,
): ServiceInstance {
  const next = withResult(old, change, causeOf(context));
  if (next === old) return old;
  if (change.status !== "critical") return next.status === 1 ? withoutLastResort(next) : next;
  // Without an agent or a lease, a `ttl` check is the only way in which an instance is meant to end.
  const isMissingReport =
    !change.reachable &&
    (old.agent ?? old.lease) !== undefined &&
    checksOf(settings, old).some(({ id, type }) => id === change.check && type === "ttl");
  return isMissingReport ? afterSilence(context, settings, old, next) : withoutLastResort(next);
}

/** Returns `next`, which has replaced `old`. At the same address, it remains the last resort until its checks have results. */
export function afterRegistration(
  context: Context,
  settings: ServiceSettings,
  old: ServiceInstance | undefined,
  next: ServiceInstance,
): ServiceInstance {
  const isSameAddress = old?.host === next.host && old?.port === next.port && old?.url === next.url;
  if (old?.lastResortUntilMs === undefined || !isSameAddress || next.status === 1) return next;
  if (isAbsent(old)) return afterSilence(context, settings, old, next);
  return { ...next, lastResortUntilMs: old.lastResortUntilMs };
}

/** Returns `next`, the state of `old` after a silence has begun or ended, with a new time as the last resort if the rule applies. */
export function afterSilence(
  context: Context,
  { protect }: ServiceSettings,
  old: ServiceInstance,
  next: ServiceInstance,
): ServiceInstance {
  const mayBeFine = isHealthy(old) || old.lastResortUntilMs !== undefined;
  if (next.status === 1 || !mayBeFine || !hasMachines(context)) return withoutLastResort(next);
  // An expired instance is stored only until its time is over, so it must keep that time.
  if (protect === "off") return next;
  return { ...next, lastResortUntilMs: context.state.logTimeMs + lastResortMs(context, next) };
}

export function withoutLastResort(instance: ServiceInstance): ServiceInstance {
  if (instance.lastResortUntilMs === undefined) return instance;
  const { lastResortUntilMs: _untilMs, ...rest } = instance;
  return rest;
}

function lastResortMs({ state }: Context, { agent }: ServiceInstance): number {
  if (agent === undefined) return LAST_RESORT_MS.noAgent;
  const lease = state.machines.ofAgent(agent)?.lease;
  if (lease === undefined) return LAST_RESORT_MS.agentAway;
  // The agent may already be cut off. Its lease then ends within twice its TTL, even if the leader changes.
  return Math.min(Math.max(LAST_RESORT_MS.agentPresent, 2 * state.leases.get(lease)!.ttlMs), LAST_RESORT_MS.agentAway);
}

function lacksAgent(context: Context, instance: ServiceInstance): boolean {
  const { machines, leases } = context.state;
  if (instance.agent === undefined || isAbsent(instance) || !hasMachines(context)) return false;
  const ownTtlMs = leases.get(Number(instance.lease))?.ttlMs || Number.POSITIVE_INFINITY;
  return ownTtlMs > VOUCHING_LEASE_MS_MAX && machines.ofAgent(instance.agent)?.lease === undefined;
}

function hasMachines({ state }: Context): boolean {
  return stateVersionOf(state.membership) >= 2;
}
