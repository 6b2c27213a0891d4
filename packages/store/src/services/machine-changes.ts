// Functions that change the record of a machine, and update the machine's instances to match.

import { compareText } from "@dister/model/collections";
import { NODE_CHECKS_SERVICE, unescapedId } from "@dister/model/consul-catalog";
import { isAway, machineChecksResult } from "@dister/model/services";
import type { ChangeEvent, Lease } from "@dister/types";
import { type InstanceChange, type InstanceName, type Machine, stateVersionOf } from "@dister/types/internal";
import { changeInstances, deleteInstances } from "./apply-services.ts";
import { withNewDeadline } from "./health.ts";
import { ZONES_VERSION } from "./machine-zones.ts";
import { machineChecksOf, onItsMachine, withZoneAndDrain } from "./on-its-machine.ts";
import type { Context } from "./service-edit.ts";

/** Stores a machine and emits its event. Its instances do not change. @param given - null removes it. */
export function putMachine({ state, events }: Context, name: string, given: Omit<Machine, "modifyIndex"> | null): void {
  const previous = state.machines.get(name) ?? null;
  const machine = given && { ...given, modifyIndex: state.applied.index };
  state.machines.replace(name, machine);
  events.push({ type: "machine", logId: state.appliedLogId, machine, previous });
}

/**
 * Marks a machine as away if its agent (the node on that machine) holds one of these leases, which are ending. The instances of
 * those agents are updated too.
 */
export function endAgentLeases(context: Context, leases: readonly Lease[]): void {
  const { machines, logTimeMs } = context.state;
  const agents: string[] = [];
  for (const { id, ttlMs } of leases) {
    const old = machines.ofLease(id);
    if (old === undefined) continue;
    const { lease: _lease, ...machine } = old;
    // A new leader gives a lease its full time again, so the last heartbeat can be two TTLs old. It is older only while a large fleet reconnects.
    const isTaken = takenSinceMs(context, machine) >= logTimeMs - 2 * ttlMs;
    putMachine(context, machine.name, { ...machine, awaySinceMs: logTimeMs, ...(isTaken && { addressTaken: true }) });
    agents.push(machine.agent!);
  }
  updatePresence(context, agents);
}

/** Ends the last resorts of the machines that are away, if the machine that has just joined has taken their address. */
export function takeAddress(context: Context, address: string): void {
  const sinceMs = takenSinceMs(context, { address });
  const displaced = context.state.machines
    .atAddress(address)
    .filter((one) => isAway(one) && !one.addressTaken && sinceMs >= one.awaySinceMs!)
    .sort((a, b) => compareText(a.name, b.name));
  for (const machine of displaced) putMachine(context, machine.name, { ...machine, addressTaken: true });
  updatePresence(
    context,
    displaced.map(({ agent }) => agent!),
  );
}

/**
 * Returns the log time at which the first of the other agents that are present at a machine's address has arrived there. If that is
 * after the machine's last sign of life, the address now belongs to another machine. Otherwise, the machines share it.
 * @returns minus infinity if there is no such agent, or the address of one is not verified.
 */
function takenSinceMs({ state }: Context, { agent, address }: Pick<Machine, "agent" | "address">): number {
  const present = state.machines.atAddress(address).filter((one) => one.agent !== agent && !isAway(one));
  if (present.length === 0) return Number.NEGATIVE_INFINITY;
  return Math.min(...present.map(({ addressSinceMs = Number.NEGATIVE_INFINITY }) => addressSinceMs));
}

/**
 * Updates the instances of agents that have lost their lease or have returned. If an instance is already kept as a last resort
 * (used only when no other is available), the time for which it is kept starts again.
 */
export function updatePresence(context: Context, agents: readonly string[]): void {
  const names = agents.flatMap((agent) => context.state.services.ofAgent(agent));
  changeInstances(context, names, (old, settings) => withNewDeadline(context, onItsMachine(context, settings, old)));
}

/** If the checks of a machine say something new, passes that on to its instances. @param events - those of the current command. */
export function updateMachineChecks(context: Context, events: readonly ChangeEvent[]): void {
  const isNews = ({ instance, previous }: InstanceChange): boolean =>
    machineChecksResult(instance) !== machineChecksResult(previous) ||
    instance?.away !== previous?.away ||
    instance?.agent !== (previous ?? instance)?.agent;
  const news = events.flatMap((one) =>
    one.type === "service" && one.name === NODE_CHECKS_SERVICE ? one.instances.filter(isNews) : [],
  );
  const concerned = news
    .flatMap(({ id }) => instancesOfNode(context, unescapedId(id)))
    .sort((a, b) => compareText(a.service, b.service));
  changeInstances(context, concerned, (old, settings) =>
    old.machineChecks === machineChecksOf(context, settings, old) ? old : onItsMachine(context, settings, old),
  );
}

/** Returns the instances that name a node or belong to its agent. An instance that does both is listed twice. */
function instancesOfNode({ state: { machines, services } }: Context, name: string): InstanceName[] {
  const agent = machines.get(name)?.agent;
  const named = services.atNode(name).map(({ service, instance }) => ({ service, id: instance.id }));
  return agent === undefined ? named : [...named, ...services.ofAgent(agent)];
}

/**
 * Drains the instances on drained machines, and lifts that drain from the instances whose machine is active again.
 * @returns the number of changed instances.
 */
export function updateDrains(context: Context): number {
  return changeInstances(context, context.state.services.withWrongDrain(), (old, settings) =>
    onItsMachine(context, settings, old),
  );
}

/** Gives each instance the zone of its machine, and its drain. This follows every command, so no change of a machine can miss its instances. */
export function updateZones(context: Context): void {
  const { services, membership } = context.state;
  if (stateVersionOf(membership) < ZONES_VERSION) return;
  const wrong = services.withWrongZone();
  if (wrong.length > 0) changeInstances(context, wrong, (old) => withZoneAndDrain(context, old));
}

/** Removes a machine, and the instances of its agent (the node on that machine). The caller must end the machine's lease. */
export function removeMachine(context: Context, { name, agent, mode }: Machine): void {
  if (agent !== undefined) deleteInstances(context, context.state.services.ofAgent(agent));
  putMachine(context, name, null);
  if (mode === "active") return;
  // Keep the instances of a removed machine drained, by making the drain their own. A machine that has left must not get requests
  // again.
  changeInstances(
    context,
    context.state.services.withWrongDrain(),
    ({ machineDrained: _drained, ...instance }) => instance,
  );
}

export function removeForgottenMachines(context: Context): void {
  const { machines, logTimeMs } = context.state;
  for (const machine of machines.forgotten(logTimeMs)) removeMachine(context, machine);
}
