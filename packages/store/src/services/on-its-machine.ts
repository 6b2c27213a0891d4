// An instance carries what its machine means for it, so that a caller needs to follow only the service.

import { NODE_CHECKS_SERVICE, nodeInstanceId, nodeNameOf } from "@dister/model/consul-catalog";
import { isAbsent, isInDoubt, machineChecksResult } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import { type ServiceSettings, stateVersionOf } from "@dister/types/internal";
import { afterEvent } from "./health.ts";
import { withAway, withMachineDrain } from "./instance-changes.ts";
import { ZONES_VERSION } from "./machine-zones.ts";
import type { Context } from "./service-edit.ts";

/**
 * If an instance has its own lease with at most this TTL, the lease proves that its process is running, even while its agent is
 * away.
 */
const VOUCHING_LEASE_MS_MAX = 60_000;

/**
 * Returns an instance updated to match its machine: its zone, whether the machine is drained, whether its agent is away, whether another
 * machine has its address, and what its checks say. Returns the same object if nothing changes.
 */
export function onItsMachine(context: Context, settings: ServiceSettings, old: ServiceInstance): ServiceInstance {
  const drained = withZoneAndDrain(context, old);
  const isAway = lacksAgent(context, drained);
  const present = isAway === (drained.away ?? false) ? drained : withAway(context, settings, drained, isAway);
  const isReplaced = isInDoubt(present) && isAtTakenAddress(context, present);
  const instance = isReplaced ? afterEvent(context, settings, present, "timeUp") : present;
  const machineChecks = machineChecksOf(context, settings, instance);
  if (machineChecks === instance.machineChecks) return instance;
  const { machineChecks: _old, ...rest } = instance;
  return { ...rest, ...(machineChecks && { machineChecks }) };
}

/** Returns an instance with the zone and the drain of its machine; the same object if nothing changes. */
export function withZoneAndDrain(context: Context, old: ServiceInstance): ServiceInstance {
  return withMachineDrain(inZoneOfMachine(context, old), context.state.machines.drains(old));
}

function inZoneOfMachine({ state }: Context, old: ServiceInstance): ServiceInstance {
  const machineZone = stateVersionOf(state.membership) < ZONES_VERSION ? undefined : state.machines.zoneOf(old);
  if (machineZone === old.machineZone) return old;
  const { machineZone: _old, ...instance } = old;
  return { ...instance, ...(machineZone && { machineZone }) };
}

/** The machine of an instance is that of its agent, or else its node in Consul's catalog. */
export function machineChecksOf(
  { state }: Context,
  service: ServiceSettings,
  instance: ServiceInstance,
): ServiceInstance["machineChecks"] {
  const all = state.services.get(NODE_CHECKS_SERVICE)?.instances;
  if (all === undefined || service.name === NODE_CHECKS_SERVICE) return undefined;
  const name = state.machines.ofAgent(instance.agent ?? "")?.name ?? nodeNameOf(instance);
  const checks = all.get(nodeInstanceId(name));
  // Checks from the agent of another machine are ignored, so that one machine cannot make another look unhealthy.
  const isOwn = checks?.agent === undefined || checks.agent === state.machines.get(name)?.agent;
  if (!isOwn) return undefined;
  // The loss of an agent must not bring the instances of a failing machine back into use.
  const result = checks?.away ? instance.machineChecks : machineChecksResult(checks);
  return result === "unknown" && service.lastResort === false ? "critical" : result;
}

function isAtTakenAddress({ state }: Context, { agent = "", local, host }: ServiceInstance): boolean {
  const machine = state.machines.ofAgent(agent);
  return machine?.addressTaken === true && (local ?? host) === machine.address;
}

function lacksAgent(context: Context, instance: ServiceInstance): boolean {
  const { machines, leases } = context.state;
  if (instance.agent === undefined || isAbsent(instance)) return false;
  const ownTtlMs = leases.get(instance.lease ?? 0)?.ttlMs || Number.POSITIVE_INFINITY;
  return ownTtlMs > VOUCHING_LEASE_MS_MAX && machines.ofAgent(instance.agent)?.lease === undefined;
}
