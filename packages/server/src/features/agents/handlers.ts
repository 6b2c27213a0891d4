// The operations on machines. The list joins three sources: the members, the table of machines, and the tokens of nodes.

import { nodeOfToken } from "@dister/model/access";
import { compareText } from "@dister/model/collections";
import { isAway, isHealthy, machineKeys, zoneOfMachine } from "@dister/model/services";
import type { Member, NodeId, StateReader, Transport } from "@dister/types";
import {
  conflict,
  type Machine,
  nodeTokenName,
  type OperationInput,
  type OperationReply,
} from "@dister/types/internal";
import type { HostNetwork } from "../../cluster/discovery/host-network.ts";
import type { Handlers } from "../../dispatch/call.ts";
import { containsText, pageOf } from "../../dispatch/page.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Reads } from "../../gateway/reads.ts";
import { roleName } from "../../peers/role-names.ts";
import { withPropagation } from "../services/handlers.ts";
import type { PropagationTracker } from "../watches/propagation.ts";
import { resolvedMachine } from "./member-machine.ts";

export interface MachineParts {
  readonly self: NodeId;
  readonly state: StateReader;
  readonly members: () => readonly Member[];
  readonly reads: Pick<Reads, "ready" | "answer">;
  readonly writes: Writes;
  readonly transport: Pick<Transport, "isUp">;
  readonly network: Pick<HostNetwork, "lookup">;
  readonly propagation: Pick<PropagationTracker, "waitUntilAcknowledged">;
}

type MachineView = OperationReply<"machine.list">["items"][number];
type KnownMachine = Omit<MachineView, "services"> & { readonly keys: readonly string[] };

export function machineHandlers(parts: MachineParts): Omit<Handlers<"machine">, "machine.leave"> {
  const { state, members, reads, writes } = parts;
  return {
    "machine.list": async ({ query }, call) => {
      await reads.ready("local");
      const known = (await knownMachines(parts, query.name)).filter((machine) => matches(machine, query));
      const { items, next } = pageOf(known, query, ({ name, address }) => `${name} ${address}`);
      const policy = call.auth.confirm();
      const isReadable = (service: string) => policy.allows({ right: "service:read", name: service }, state);
      const views: MachineView[] = [];
      for (const { keys, ...machine } of items) {
        views.push({ ...machine, services: servicesOf(state, keys).filter(({ name }) => isReadable(name)) });
        if (call.isBusy) await call.turn();
      }
      return call.accept(reads.answer({ items: views, next, total: known.length }, "local"));
    },
    "machine.setMode": async ({ query: { name, minWaitMs }, body: { mode, reason } }, call) => {
      if (mode !== "active") assertOneMachine(name, parts);
      const found = members().find((member) => isSameName(member.name, name));
      const member = found && (await resolvedMachine(found, state.machine(name), parts.network));
      const written = await writes.writeAndReply(
        {
          type: "machineMode",
          name: found?.name ?? name,
          mode,
          reason,
          member,
        },
        call,
      );
      // Collect all instances of the machine, not only changed ones: a repeated drain changes nothing, but must wait for the same
      // callers.
      const keys = machineKeys({ name, aliases: [], ...state.machine(name), ...member });
      const changes = keys
        .flatMap((key) => state.instancesOnMachine(key))
        .map(({ service, instance }) => ({ service, id: instance.id, mode }));
      return withPropagation(parts.propagation, call, { written, changes, minWaitMs });
    },
  };
}

function matches(machine: KnownMachine, query: OperationInput<"machine.list">["query"]): boolean {
  const { name, contains } = query;
  return (
    (name === undefined || isSameName(machine.name, name)) &&
    (contains === undefined || containsText([machine.name, machine.address], contains)) &&
    (["role", "state", "mode", "zone"] as const).every(
      (field) => query[field] === undefined || query[field] === machine[field],
    )
  );
}

/** Throws if running members on different machines have the name, because a drain could then hit the wrong machine. */
function assertOneMachine(name: string, { self, members, transport }: MachineParts): void {
  const running = members().filter((one) => isSameName(one.name, name) && (one.id === self || transport.isUp(one.id)));
  const hosts = [...new Set(running.map(({ address }) => address.host))];
  if (hosts.length <= 1) return;
  const reason = `the members at ${hosts.join(" and ")} have the name ${name}: give each its own Name, and restart it`;
  throw conflict("nameFree", reason);
}

/**
 * Returns the machines that are known from tokens, the table of machines, or the membership, sorted by name.
 * @param only - a name. With it, the result lacks the other machines that are no members.
 */
async function knownMachines(parts: MachineParts, only: string | undefined): Promise<KnownMachine[]> {
  const { self, state, members, transport } = parts;
  const byName = new Map<string, KnownMachine>();
  const { tokens } = state.access();
  for (const token of only === undefined ? tokens.values() : tokens.named(nodeTokenName(only.toLowerCase()))) {
    const name = nodeOfToken(token);
    if (name === undefined) continue;
    const owner = token.name;
    const role = roleName(token.node!.role);
    byName.set(name, { name, address: "", role, state: "away", mode: "active", owner, keys: [] });
  }
  const records = only === undefined ? state.machines() : [state.machine(only) ?? []].flat();
  for (const machine of records) byName.set(machine.name.toLowerCase(), knownMachine(machine));
  // Members on one host may share a name, and are then one machine.
  const ofMembers = new Map<string, KnownMachine>();
  for (const member of members()) {
    const { id, name, role } = member;
    const record = state.machine(name);
    const { address, aliases } = await resolvedMachine(member, record, parts.network);
    const isAgentElsewhere =
      record?.address !== address &&
      members().some((one) => isSameName(one.name, name) && one.address.host === record?.address);
    ofMembers.set(`${name.toLowerCase()} ${address}`, {
      mode: "active",
      ...byName.get(name.toLowerCase()),
      name,
      address,
      role: roleName(role),
      state: id === self || transport.isUp(id) ? "alive" : "away",
      keys: machineKeys({ ...(!isAgentElsewhere && record), name, aliases }),
    });
  }
  for (const { name } of ofMembers.values()) byName.delete(name.toLowerCase());
  const machines = [...byName.values(), ...ofMembers.values()];
  return machines.sort((a, b) => compareText(a.name, b.name) || compareText(a.address, b.address));
}

function knownMachine(machine: Machine): KnownMachine {
  const { name, address, mode, reason, owner, agent } = machine;
  const zone = zoneOfMachine(machine);
  const common = {
    name,
    address,
    mode,
    ...(reason && { reason }),
    ...(zone && { zone }),
    ...(machine.zoneDrain && { zoneDrained: true as const }),
    ...(owner && { owner }),
    keys: machineKeys(machine),
  };
  if (agent === undefined) return { ...common, role: "external", state: "unknown" };
  return { ...common, role: "client", state: isAway(machine) ? "away" : "alive" };
}

/** Returns the services with instances whose `machineKeyOf` is one of `keys`. */
function servicesOf(state: StateReader, keys: readonly string[]): MachineView["services"] {
  const shown = keys.flatMap((key) => state.instancesOnMachine(key)).filter(({ instance }) => !instance.expired);
  const services = Array.from(
    Map.groupBy(shown, ({ service }) => service),
    ([name, here]) => {
      const inUse = here.filter(({ instance }) => isHealthy(instance)).length;
      return { name, instances: here.length, inUse, inUseElsewhere: state.inUseCount(name) - inUse };
    },
  );
  return services.sort((a, b) => compareText(a.name, b.name));
}

function isSameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}
