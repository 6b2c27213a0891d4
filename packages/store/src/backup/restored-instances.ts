// What becomes of instances in a cluster that starts from old data.

import { createHash } from "node:crypto";
import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { instanceKey, passesOwnChecks } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import { hexIdOf, type ServiceSettings, stateVersionOf } from "@dister/types/internal";
import { unknownCheck } from "../services/instance-changes.ts";
import { LastResorts } from "../services/last-resorts.ts";
import type { StoredService } from "../services/services.ts";
import type { State } from "../state.ts";

/** The first state version in which the record of a machine says that it was restored. */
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
    if (machine?.agent === undefined) continue;
    // The instances that were handed over stay on this machine, and so in its zone.
    const aliases = machine.aliases.map((alias) => (names.get(alias) === name ? memberIdByName(name) : alias));
    machines.replace(machine.name, { ...machine, aliases: [...new Set(aliases)], restored: true });
  }
}

/** Records on the machine of each agent where the old data ends. Call it before the state gets its new position. */
export function recordBackupPosition({ membership, machines, appliedLogId }: State): void {
  if (stateVersionOf(membership) < RESTORED_MACHINES_VERSION) return;
  for (const machine of machines.values()) {
    if (machine.agent !== undefined) machines.replace(machine.name, { ...machine, backupLogId: appliedLogId });
  }
}

/**
 * Discards the check results of the instances that are in use, and makes those instances last resorts until their next results.
 * An instance that may have been replaced since the backup is left out.
 * @returns the keys of the instances.
 */
export function doubtResults({ services, logTimeMs }: State, wallMs: number): Set<string> {
  const keys = new Set<string>();
  const lastResorts = new Set([...services.values()].flatMap(lastResortsOf));
  for (const stored of services.instanceRows.frozen()) {
    const { service, instance } = stored;
    if (!lastResorts.has(instance)) continue;
    const checkStates = instance.checkStates.map(({ id }) => unknownCheck(id));
    const times = { statusChangedAtMs: logTimeMs, sinceMs: wallMs };
    services.setInstance({ ...stored, instance: { ...instance, ...times, checkStates, health: "unreachable" } });
    keys.add(instanceKey({ service, id: instance.id }));
  }
  return keys;
}

/**
 * Leaves out each instance whose place another instance of the service could take, by the rules of `replaced-instances.ts`. Such an
 * instance may be a former primary, and the backup cannot show that.
 */
function lastResortsOf({ record, instances }: StoredService): ServiceInstance[] {
  const used = [...instances.values()].filter((instance) => staysLastResort(record, instance));
  if (instances.size === 1) return used;
  const byTags = new LastResorts();
  for (const instance of used) byTags.add(instance);
  const withUniqueTags = new Set(byTags.withUniqueTags());
  const hasOwnTag = ({ tags = [] }: ServiceInstance): boolean => tags.some((tag) => byTags.aloneWith(tag).length > 0);
  return used.filter((instance) => !withUniqueTags.has(instance) && !hasOwnTag(instance));
}

function staysLastResort({ name, lastResort = true }: ServiceSettings, instance: ServiceInstance): boolean {
  // These are in use without a result anyway. So is a machine, whose instances are then last resorts.
  if (instance.checks.length === 0 || instance.start === "passing" || name === NODE_CHECKS_SERVICE) return false;
  return lastResort && (passesOwnChecks(instance) || instance.health === "unreachable");
}
