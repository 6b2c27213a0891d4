// Decides what happens to an instance that falls silent: its agent's lease ends, its own lease expires, or a `ttl` check gets no
// report. In each case only the agent or the network may be at fault, and these events can come and go in any order. One rule
// covers them all (docs/reference/agents.md): an instance that was in use when it fell silent becomes a last resort of its
// service. It stays one until it passes again, until it is seen to fail, or until a time limit is over.

import { isAbsent, isHealthy } from "@dister/model";
import { checksOf, type ServiceInstance, type ServiceSettings, type StatusChange } from "@dister/types/internal";
import { withAway, withMachineDrain, withResult } from "./instance-changes.ts";
import { type Context, causeOf } from "./service-edit.ts";

/** How long an instance remains the last resort. After that, its address may have another use. */
const LAST_RESORT_MS = Object.freeze({
  /** If the instance's agent is away. This is longer than most network outages and reboots. */
  agentAway: 600_000,
  /** If the instance's agent is present. This gives a program time to notice that its agent is back. */
  agentPresent: 30_000,
  /** If the instance has no agent. This is longer than the restart of a member. */
  noAgent: 120_000,
});

/**
 * If an instance has its own lease with at most this TTL, the lease proves that its process is running, even while its agent is
 * away.
 */
const VOUCHING_LEASE_MS_MAX = 60_000;

/**
 * Returns an instance updated to match its machine: whether the machine is drained, and whether its agent is away. Returns the
 * same object if nothing changes.
 */
export function onItsMachine(context: Context, settings: ServiceSettings, old: ServiceInstance): ServiceInstance {
  const instance = withMachineDrain(old, context.state.machines.drains(old));
  const isAway = lacksAgent(context, instance);
  if (isAway === (instance.away ?? false)) return instance;
  return afterSilence(context, settings, instance, withAway(instance, isAway, settings, causeOf(context)));
}

/**
 * Returns a service instance updated with a new result of one of its health checks, or the same object if nothing changes. It
 * also decides whether the instance is a last resort, which callers get only if no other instance is available.
 */
export function afterResult(
  context: Context,
  settings: ServiceSettings,
  old: ServiceInstance,
  change: StatusChange,
): ServiceInstance {
  const next = withResult(old, change, causeOf(context));
  if (next === old) return old;
  if (change.status !== "critical") return next.status === 1 ? withoutLastResort(next) : next;
  // A missed `ttl` report counts as silence only if the instance has an agent or a lease. Without either, a missed report is the
  // normal way for the instance to end.
  const isMissingReport =
    !change.reachable &&
    (old.agent ?? old.lease) !== undefined &&
    checksOf(settings, old).some(({ id, type }) => id === change.check && type === "ttl");
  return isMissingReport ? afterSilence(context, settings, old, next) : withoutLastResort(next);
}

/**
 * Returns the newly registered instance `next`, which replaces `old`. If `old` had the same address and was kept as a last resort
 * (used only when no other instance is available), `next` is kept as one too until its checks have results.
 */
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

/**
 * Call this when an instance stops reporting or is heard from again, and so changes from `old` to `next`. If the instance is not
 * passing now, but was healthy or a last resort before, it is returned with a new deadline. Until then, callers can use it as a
 * last resort, when no other instance is available.
 */
export function afterSilence(
  context: Context,
  { protect }: ServiceSettings,
  old: ServiceInstance,
  next: ServiceInstance,
): ServiceInstance {
  const mayBeFine = isHealthy(old) || old.lastResortUntilMs !== undefined;
  if (next.status === 1 || !mayBeFine) return withoutLastResort(next);
  // With protection off, no new deadline is set. An existing deadline stays, because an expired instance is removed at that time.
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
  // Allow twice the TTL of the agent's lease. The agent may already be cut off, and its lease then ends within that time, even if
  // the leader changes.
  return Math.min(Math.max(LAST_RESORT_MS.agentPresent, 2 * state.leases.get(lease)!.ttlMs), LAST_RESORT_MS.agentAway);
}

function lacksAgent(context: Context, instance: ServiceInstance): boolean {
  const { machines, leases } = context.state;
  if (instance.agent === undefined || isAbsent(instance)) return false;
  const ownTtlMs = leases.get(Number(instance.lease))?.ttlMs || Number.POSITIVE_INFINITY;
  return ownTtlMs > VOUCHING_LEASE_MS_MAX && machines.ofAgent(instance.agent)?.lease === undefined;
}
