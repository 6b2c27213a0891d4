// Groups instances by the address of their machine, whether or not that machine runs a node.

import type { MachineView } from "@dister/client";
import { NODE_CHECKS_SERVICE } from "@dister/model";
import { type ShownInstance, type ShownService, stateOf } from "./services.ts";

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

export function instancesOf(services: readonly ShownService[]): Placed[] {
  return services.flatMap((service) => service.instances.map((instance) => ({ service, instance })));
}

/** An instance that names its node has the address of that node, because its own may be that of a container, or loopback. */
export function hostsOf(services: readonly ShownService[], machines: readonly MachineView[] = []): Host[] {
  const byName = new Map(machines.map(({ name, address }) => [name.toLowerCase(), address]));
  const addressOf = ({ instance: { machine, local, host } }: Placed): string =>
    byName.get(machine?.toLowerCase() ?? "") || (local ?? host ?? "");
  const instancesAt = Map.groupBy(instancesOf(services), addressOf);
  const machinesAt = Map.groupBy(machines, ({ address }) => address);
  return [...new Set([...instancesAt.keys(), ...machinesAt.keys()])].filter(Boolean).map((address) => {
    const [machine, other] = machinesAt.get(address) ?? [];
    return { address, machine: other ? undefined : machine, instances: instancesAt.get(address) ?? [] };
  });
}

export function hostTitle({ address, machine }: Host): string {
  return machine ? `${machine.name} (${address})` : address;
}

/** The checks of a machine do not count, because they have the problem `machineCheck`. */
export function isFailing({ service, instance }: Placed): boolean {
  return service.name !== NODE_CHECKS_SERVICE && ["critical", "absent"].includes(stateOf(instance));
}
