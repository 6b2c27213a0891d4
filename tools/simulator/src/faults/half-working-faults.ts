import type { Cluster } from "../simulation/cluster.ts";
import type { Machine } from "../simulation/machine.ts";
import type { Blockage } from "../simulation/network.ts";
import type { FaultInjector } from "./fault-injector.ts";
import { targetOf } from "./process-faults.ts";

/** Messages above this size are large; the writes of most clients are smaller. */
export const LARGE_BYTES = 120;

type Direction = "in" | "out" | "both";

function block({ machines, network }: Cluster, { id }: Machine, direction: Direction, blockage: Blockage): void {
  for (const other of machines) {
    if (other.id === id) continue;
    if (direction !== "out") network.block(other.id, id, blockage);
    if (direction !== "in") network.block(id, other.id, blockage);
  }
}

/** The ways in which a node can half work. Each lasts until the network is healed and the disk is thawed. */
export const HALF_FAULTS = {
  "raft port": (cluster, machine, direction) => block(cluster, machine, direction, { ports: ["raft"] }),
  "repl port": (cluster, machine, direction) => block(cluster, machine, direction, { ports: ["repl"] }),
  "both ports": (cluster, machine, direction) => block(cluster, machine, direction, { ports: ["raft", "repl"] }),
  "large packets": (cluster, machine, direction) =>
    block(cluster, machine, direction, { ports: ["repl"], afterBytes: LARGE_BYTES }),
  "frozen disk": (_cluster, machine) => machine.disk.freeze(),
} as const satisfies Record<string, (cluster: Cluster, machine: Machine, direction: Direction) => void>;

/** Injects one of them. @param draws - random numbers in [0, 1). @returns a description. */
export function halfBreak(cluster: Cluster, machine: Machine, draws: { variant: number; extra: number }): string {
  const kinds = Object.keys(HALF_FAULTS) as (keyof typeof HALF_FAULTS)[];
  const kind = kinds[Math.floor(draws.variant * kinds.length)]!;
  const direction = (["in", "out", "both"] as const)[Math.floor(draws.extra * 3)]!;
  HALF_FAULTS[kind](cluster, machine, direction);
  return `${machine.name}: ${kind}, ${direction}`;
}

export const HALF_WORKING_FAULTS = {
  "node.half-working": (cluster, fault) => {
    const machine = targetOf(cluster, fault);
    halfBreak(cluster, machine, fault);
    // Longer than other faults, because a leader waits for some election timeouts.
    cluster.simulation.after(2 * fault.durationMs, `${machine.name} works again`, () => {
      cluster.network.heal();
      machine.disk.thaw();
    });
  },
} as const satisfies Record<string, FaultInjector>;
