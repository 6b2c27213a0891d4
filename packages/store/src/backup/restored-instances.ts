// What becomes of instances in a cluster that starts from old data.

import { createHash } from "node:crypto";
import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { instanceKey, passesOwnChecks } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import { hexIdOf, type ServiceSettings, stateVersionOf } from "@dister/types/internal";
import { unknownCheck } from "../services/instance-changes.ts";
import type { State } from "../state.ts";

/** The first state version in which a member's agent takes over the instances of its machine after a restore. */
const RESTORED_MACHINES_VERSION = 6;

/** The `member` of an instance that stands for whichever member has this name. It has the form of a node id. */
export function memberIdByName(name: string): string {
  return hexIdOf(createHash("sha256").update(`member ${name.toLowerCase()}`).digest().subarray(0, 8));
}

/**
 * Lets the members of a new cluster check what the old members of the same names have checked, although each has a new node id, and
 * a new key for its agent.
 */
export function handOverToNewMembers({ membership, machines, services }: State): void {
  const names = new Map(membership?.members.map(({ id, name }) => [id, name]));
  for (const stored of services.instanceRows.frozen()) {
    const name = names.get(stored.instance.member ?? "");
    if (name === undefined) continue;
    services.setInstance({ ...stored, instance: { ...stored.instance, member: memberIdByName(name) } });
  }
  if (stateVersionOf(membership) < RESTORED_MACHINES_VERSION) return;
  for (const name of names.values()) {
    const machine = machines.get(name);
    if (machine?.agent !== undefined) machines.replace(machine.name, { ...machine, restored: true });
  }
}

/**
 * Discards the check results of the instances that are in use, and makes those instances last resorts until their next results.
 * @returns the keys of the instances.
 */
export function doubtResults({ services, logTimeMs }: State, wallMs: number): Set<string> {
  const keys = new Set<string>();
  for (const stored of services.instanceRows.frozen()) {
    const { service, instance } = stored;
    if (!staysLastResort(services.get(service)!.record, instance)) continue;
    const checkStates = instance.checkStates.map(({ id }) => unknownCheck(id));
    const times = { statusChangedAtMs: logTimeMs, sinceMs: wallMs };
    services.setInstance({ ...stored, instance: { ...instance, ...times, checkStates, health: "unreachable" } });
    keys.add(instanceKey({ service, id: instance.id }));
  }
  return keys;
}

function staysLastResort({ name, lastResort = true }: ServiceSettings, instance: ServiceInstance): boolean {
  // These are in use without a result anyway. So is a machine, whose instances are then last resorts.
  if (instance.checks.length === 0 || instance.start === "passing" || name === NODE_CHECKS_SERVICE) return false;
  return lastResort && (passesOwnChecks(instance) || instance.health === "unreachable");
}
