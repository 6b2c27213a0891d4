// The rules for machines: which instances are on a machine, and which agent may own it (packages/server/docs/liveness.md).

import type { Lease, Member, ServiceInstance } from "@dister/types";
import {
  type AgentClaim,
  type InstanceSpec,
  type Machine,
  nodeTokenName,
  type PublicMachine,
} from "@dister/types/internal";
import { commandLine } from "../text/command-line.ts";
import { AWAY_FORGET_MS, passesOwnChecks } from "./service.ts";

/** Whether a machine has an agent whose lease has ended. */
export function isAway(machine: PublicMachine | undefined): boolean {
  return machine?.awaySinceMs !== undefined;
}

/** Whether a machine is drained by itself, and not only with its zone. */
export function hasOwnDrain(machine: Pick<Machine, "mode" | "zoneDrain"> | undefined): boolean {
  return machine?.mode === "draining" && !machine.zoneDrain?.isOnlyDrain;
}

/**
 * Whether a machine has been away for so long that it is removed. A drained machine is never removed, because it is expected
 * back.
 * @param nowMs - log time.
 */
export function isMachineForgotten(machine: Machine, nowMs: number): boolean {
  const atMs = machineDeadlineOf(machine);
  return atMs !== undefined && atMs <= nowMs;
}

/** Returns the log time from which {@link isMachineForgotten} is true; undefined if time alone never makes it true. */
export function machineDeadlineOf({ awaySinceMs, mode }: Machine): number | undefined {
  return awaySinceMs !== undefined && mode === "active" ? awaySinceMs + AWAY_FORGET_MS : undefined;
}

/**
 * Returns what the checks of a machine mean for the instances on that machine; undefined if they take none out of use. They say
 * nothing while the agent is away, because the instances are then silent themselves, or their own leases vouch for them.
 * @param checks - the instance that holds the checks of the machine.
 */
export function machineChecksResult(checks: ServiceInstance | null | undefined): ServiceInstance["machineChecks"] {
  if (!checks || checks.away || passesOwnChecks(checks)) return undefined;
  const awaitsResults =
    checks.checkStates.length > 0 && checks.checkStates.every(({ status }) => status !== "critical");
  return checks.health === "critical" && !awaitsResults ? "critical" : "unknown";
}

/** Whether an instance belongs to the agent of a machine. */
export function isOfAgent({ agent }: Pick<InstanceSpec, "agent">, machine: Machine | undefined): boolean {
  return agent !== undefined && agent === machine?.agent;
}

/**
 * Returns the key that ties an instance to machines: the instance is on each machine whose {@link machineKeys} include it. There
 * may be several, because nodes can share an address.
 */
export function machineKeyOf({ agent, machine, member, local, host }: InstanceSpec): string {
  if (agent !== undefined) return `agent ${agent}`;
  if (machine !== undefined) return `name ${machine.toLowerCase()}`;
  return aliasKey(member ?? local ?? host);
}

/** Returns the key of the instances that belong to a machine by an address, or by the id of a member. */
export function aliasKey(alias: string | undefined): string {
  return `alias ${alias}`;
}

/** Returns the keys by which instances are matched to a machine. See {@link machineKeyOf}. */
export function machineKeys({ name, agent, aliases }: Pick<Machine, "name" | "agent" | "aliases">): string[] {
  const keys = [`name ${name.toLowerCase()}`, ...aliases.map(aliasKey)];
  return agent === undefined ? keys : [`agent ${agent}`, ...keys];
}

/**
 * Returns the address that a machine had before the address that its agent now reports. Returns undefined if no instance can
 * still be registered at an earlier address.
 */
export function previousAddress({ agent, address }: AgentClaim, machine: Machine | undefined): string | undefined {
  if (machine?.agent !== agent) return undefined;
  return machine.address === address ? machine.formerAddress : machine.address;
}

/**
 * Returns the address and the aliases of a member's machine.
 * @param resolved - its IP addresses, if its address is a host name.
 */
export function memberMachine(member: Member, resolved: readonly string[] = []): Pick<Machine, "address" | "aliases"> {
  const { host } = member.address;
  return { address: host, aliases: [...new Set([member.id, host, ...resolved])] };
}

/**
 * Decides whether an agent (a node that checks the instances on its own machine) may take over the existing machine record with
 * the same name. Returns the reason if it may not, and otherwise undefined.
 * @param lease - the lease of the machine's current agent.
 * @param caller - the name of the joining agent's token.
 */
export function joinConflict(
  claim: AgentClaim,
  machine: Machine | undefined,
  lease: Lease | undefined,
  caller?: string,
): string | undefined {
  if (machine === undefined) return undefined;
  const { name, address, agent, owner } = machine;
  const isHeld = lease !== undefined && !lease.isInherited;
  if (agent !== claim.agent && isHeld) {
    return (
      `an earlier agent at ${address} still has the lease for the name ${name}. If it has stopped, this node takes over by itself ` +
      `when that lease ends, normally within ${Math.ceil(lease.ttlMs / 1_000)} s. If it still runs, set another Name`
    );
  }
  if (claim.isMember) return undefined;
  const remedy = `set another Name, or first run ${commandLine("node rm", name)}`;
  if (agent === undefined) return `the catalog has another node named ${name}, at ${address}: ${remedy}`;
  if (owner === nodeTokenName(name.toLowerCase()) && caller !== undefined && caller !== owner) {
    return `the machine ${name} belongs to the token ${owner}: ${remedy}`;
  }
  if (agent !== claim.agent || !(isHeld || claim.isCopy) || isSameAgent(claim, machine)) return undefined;
  // The state stores this text in the outcome of a command, so members of all releases must use the same words.
  return (
    `this node has a copy of the data directory of ${name}, which runs at ${address}. Run dister leave --force, ` +
    "and join under another name; without dister join, run dister node reset, and set another Name. If it is meant to replace the other one, stop that node and restart this one"
  );
}

/** Whether a claim comes from the agent that last joined, possibly after a restart or a reboot, and not from a copy. */
function isSameAgent({ place, aliases, address, knownAddress }: AgentClaim, machine: Machine): boolean {
  if (place.directory !== machine.place?.directory) return false;
  // The boot id has changed. If an address is still the same, this is a reboot, because two running machines cannot share an
  // address.
  if (place.boot !== machine.place.boot) return aliases.some((alias) => machine.aliases.includes(alias));
  // A clone of a running machine has even the same directory and boot id. Only one of the two may change the address, or they would
  // keep overwriting each other.
  return address === machine.address || (knownAddress ?? machine.address) === machine.address;
}
