import { escapedId, NODE_CHECKS_SERVICE, nodeInstanceId } from "@dister/model/consul-catalog";
import { machineKeys } from "@dister/model/services";
import { LIMITS, type ServiceInstance } from "@dister/types";
import type { InstanceName, MachineRenameCommand } from "@dister/types/internal";
import { conflict, Rejection } from "../core/command.ts";
import { stringifyDefinition } from "../services/definition.ts";
import { putMachine, updateDrains } from "../services/machine-changes.ts";
import { type Context, ServiceEdit } from "../services/service-edit.ts";

type Rename = Omit<MachineRenameCommand, "type">;

/** An instance under its old id, and what it becomes. */
interface RenamedInstance extends InstanceName {
  readonly next: ServiceInstance;
}

/** Gives a machine another name. Its lease, its drain, and its instances with their health and their modes stay. */
export function renameMachine(command: Rename, context: Context): number {
  const { machines, services, applied } = context.state;
  const { from, name, agent } = command;
  const old = machines.get(from);
  if (old === undefined) throw new Rejection("DISTER_ERR_MACHINE_NOT_FOUND", { name: from });
  if (machines.get(name) !== undefined) throw conflict("nameFree", `another machine has the name ${name}`);
  if ((agent === undefined) !== (old.agent === undefined))
    throw conflict("renameAllowed", `the agent of ${from} has changed`);
  if (agent !== undefined && machines.ofAgent(agent)) throw conflict("nameFree", `another machine has the id ${agent}`);

  const keys = machineKeys({ ...old, aliases: [] });
  const renamed = services
    .onMachine(keys)
    .map(({ service, instance }) => ({ service, id: instance.id, next: underNewName(service, instance, command) }));
  const byService = Map.groupBy(renamed, ({ service }) => service);
  for (const instances of byService.values()) assertFreeIds(context, instances);

  putMachine(context, from, null);
  putMachine(context, name, { ...old, name, ...(agent && { agent }) });
  // Sorted, because the order in which a node finds services depends on when it has loaded its state.
  for (const service of [...byService.keys()].sort()) {
    const edit = new ServiceEdit(context, service);
    for (const { id, next } of byService.get(service)!) {
      if (id !== next.id) edit.deleteInstance(id);
      edit.setInstance({ ...next, definedIndex: applied.index }, Buffer.byteLength(stringifyDefinition(next)));
    }
    edit.finish({ definedIndex: applied.index });
  }
  if (old.mode !== "active") updateDrains(context);
  return 1;
}

/** An instance from the Consul API or from a service file has the name of its node in its id and in `machine`. */
function underNewName(service: string, old: ServiceInstance, { from, name, agent }: Rename): ServiceInstance {
  const instance = old.agent === undefined ? old : { ...old, agent: agent! };
  const node = old.machine;
  if (node?.toLowerCase() !== from.toLowerCase()) return instance;
  if (service === NODE_CHECKS_SERVICE) return { ...instance, machine: name, id: nodeInstanceId(name) };
  const suffix = `@${escapedId(node)}`;
  const id = old.id.endsWith(suffix) ? `${old.id.slice(0, -suffix.length)}@${escapedId(name)}` : old.id;
  return { ...instance, machine: name, id };
}

/** @param renamed - instances of one service. */
function assertFreeIds({ state }: Context, renamed: readonly RenamedInstance[]): void {
  const isFree = ({ service, id, next }: RenamedInstance): boolean =>
    id === next.id ||
    (next.id.length <= LIMITS.instanceIdCharsMax && !state.services.instance({ service, id: next.id }));
  if (renamed.every(isFree) && new Set(renamed.map(({ next }) => next.id)).size === renamed.length) return;
  throw conflict("nameFree", "under the new name, the id of an instance would be taken or too long: set another Name");
}
