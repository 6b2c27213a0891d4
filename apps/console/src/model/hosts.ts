// Groups instances by the address of their machine, whether or not that machine runs a node.

import type { MachineView, NodeView } from "@dister/client";
import { groupsOf } from "@dister/model/collections";
import type { ShownInstance, ShownService } from "./services.ts";

export interface Placed {
  readonly service: ShownService;
  readonly instance: ShownInstance;
}

export interface Host {
  readonly address: string;
  /** Undefined unless exactly one known machine has the address. */
  readonly machine?: MachineView | undefined;
  readonly instances: readonly Placed[];
}

function instancesOf(services: readonly ShownService[]): Placed[] {
  return services.flatMap((service) => service.instances.map((instance) => ({ service, instance })));
}

/** An instance that names its node has the address of that node, because its own may be that of a container, or loopback. */
export function hostsOf(
  services: readonly ShownService[],
  machines: readonly MachineView[] = [],
  members: readonly NodeView[] = [],
): Host[] {
  const byName = new Map(machines.map(({ name, address }) => [name.toLowerCase(), address]));
  const addressOf = ({ instance: { machine, member, local, host } }: Placed): string =>
    byName.get(machine?.toLowerCase() ?? "") || (members.find(({ id }) => id === member)?.ip ?? local ?? host ?? "");
  const instancesAt = groupsOf(instancesOf(services), (instance) => [addressOf(instance)]);
  const machinesAt = groupsOf(machines, ({ address }) => [address]);
  return [...new Set([...instancesAt.keys(), ...machinesAt.keys()])].filter(Boolean).map((address) => {
    const [machine, other] = machinesAt.get(address) ?? [];
    return { address, machine: other ? undefined : machine, instances: instancesAt.get(address) ?? [] };
  });
}

export function hostTitle({ address, machine }: Host): string {
  return machine ? `${machine.name} (${address})` : address;
}
