// Restricts a node's token to changing that node's own machine and instances, whatever the token's rules allow. The check is made
// on commands, so it covers every API.

import { isDeepStrictEqual } from "node:util";
import { nodeOfToken } from "@dister/model/access";
import { NODE_CHECKS_SERVICE, nodeInstanceId } from "@dister/model/consul-catalog";
import { isOfAgent } from "@dister/model/services";
import type { Command, ServiceSpec, StampedCommand } from "@dister/types";
import { type InstanceConfig, type InstanceName, nodeTokenName } from "@dister/types/internal";
import type { AccessState } from "../access/table.ts";
import { Rejection } from "../core/command.ts";
import type { StateHead } from "../core/state-head.ts";
import type { ServicesState } from "../services/services.ts";

type State = ServicesState & AccessState & StateHead;

/**
 * Checks that a command sent with a node's token changes only what belongs to that node, such as its machine and its instances.
 * @throws Rejection `DISTER_ERR_FORBIDDEN` if it would change what belongs to others.
 */
export function assertConfined(state: State, { command, authorization }: StampedCommand): void {
  const node = authorization && nodeOfToken(state.tokens.get(authorization.token));
  if (node === undefined) return;
  const [foreign] = foreignTargets(state, node, command);
  if (foreign === undefined) return;
  const reason = `the token of the node ${node} can change only its own machine and the instances of its agent, not ${foreign}`;
  throw new Rejection("DISTER_ERR_FORBIDDEN", { reason });
}

/** Describes each thing that a command would change and that does not belong to the node. */
function foreignTargets(state: State, node: string, command: Command): string[] {
  const machine = state.machines.get(node);
  const instance = ({ service, id }: InstanceName, given?: InstanceConfig): string[] => {
    const stored = state.services.instance({ service, id });
    // An instance that is kept only for its mode does not reserve its id for its former machine.
    const isFree = stored === undefined || (given !== undefined && stored.modeKeptUntilMs !== undefined);
    const wasOwn = isFree || isOfAgent(stored, machine);
    const staysOwn = given === undefined || (isOfAgent(given, machine) && namesOnly(node, service, given));
    return wasOwn && staysOwn ? [] : [`the instance ${id} of ${service}`];
  };
  // A node owns a service that it has created, as long as all instances of the service run on that node.
  const wholeService = (name: string): string[] => {
    const stored = state.services.get(name);
    const isOwn =
      stored === undefined ||
      (stored.record.owner === nodeTokenName(node) &&
        [...stored.instances.values()].every((one) => isOfAgent(one, machine)));
    return isOwn && name !== NODE_CHECKS_SERVICE ? [] : [`the service ${name} or its settings`];
  };
  switch (command.type) {
    case "serviceSet":
    case "instanceSet":
      return command.services.flatMap((given) => [
        ...(command.type === "serviceSet" || changesSettings(state, given) ? wholeService(given.name) : []),
        ...given.instances.flatMap((one) => instance({ service: given.name, id: one.id }, one)),
      ]);
    case "serviceDelete":
      return command.names.flatMap(wholeService);
    case "instanceDelete":
    case "lastResortStart":
      return command.instances.flatMap((name) => instance(name));
    case "instanceMode":
      return command.changes.flatMap((name) => instance(name));
    case "machineJoin":
    case "machineSet":
    case "machineMeta":
    case "machineMode":
    case "machineDelete":
      return command.name.toLowerCase() === node ? [] : [`the machine ${command.name}`];
    case "zoneMode":
      return [`the zone ${command.zone}`];
    case "machineStop":
      return command.agent === machine?.agent ? [] : [`the agent ${command.agent}`];
    case "machineRename":
      return [`the name of the machine ${command.from}`];
    default:
      return [];
  }
}

/**
 * Returns true if an instance refers to no other node. It must not appear under another node in Consul's catalog, or take an id
 * that another agent will need.
 */
function namesOnly(node: string, service: string, { id, machine = node }: InstanceConfig): boolean {
  if (service === NODE_CHECKS_SERVICE && id !== nodeInstanceId(node)) return false;
  return [machine, ...id.split("@").slice(1)].every((name) => name.toLowerCase() === node);
}

function changesSettings(state: State, service: ServiceSpec): boolean {
  const { name, instances: _instances, revision: _revision, ...settings } = service;
  const stored = state.services.get(name)?.record;
  return Object.entries(settings).some(
    ([key, value]) => !isDeepStrictEqual(value, stored?.[key as keyof typeof settings]),
  );
}
