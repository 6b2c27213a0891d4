// A new leader writes a deadline for each TTL into the state, and the first renewal removes it. So every member can see who has not
// been heard since the last election.

import type { ServiceInstance, StateReader } from "@dister/types";

/** Whether the program of an instance has a lease or a `ttl` check, and has renewed none of them since the last election. */
export function isUnrenewed(state: Pick<StateReader, "instance" | "lease">, service: string, id: string): boolean {
  // A deadline changes without an event, so a copy of the instance can be outdated.
  const instance = state.instance({ service, id });
  if (instance === undefined) return false;
  const checks = instance.checkStates.filter((_check, at) => instance.checks[at]!.type === "ttl");
  const lease = instance.lease === undefined ? undefined : state.lease(instance.lease);
  const timers = lease === undefined || lease.ttlMs === 0 ? checks : [...checks, lease];
  return timers.length > 0 && timers.every(({ endsAtMs }) => endsAtMs !== undefined);
}

/** Whether the leader still waits for a sign of life from the program of an instance, or from its machine. */
export function isAwaited(
  state: Pick<StateReader, "instance" | "lease" | "machineOfAgent">,
  service: string,
  { id, agent }: Pick<ServiceInstance, "id" | "agent">,
): boolean {
  const lease = agent === undefined ? undefined : state.machineOfAgent(agent)?.lease;
  return (lease !== undefined && state.lease(lease)?.endsAtMs !== undefined) || isUnrenewed(state, service, id);
}
