import type { NodeId } from "@dister/types";
import type { Cluster } from "../simulation/cluster.ts";
import { NORMAL_LINK } from "../simulation/network.ts";
import type { FaultInjector } from "./fault-injector.ts";
import type { Fault } from "./plan.ts";
import { targetOf } from "./process-faults.ts";

/** Cuts all links for which `isCut` returns true, and restores the network after the duration of the fault. */
function cutLinks(cluster: Cluster, fault: Fault, isCut: (from: NodeId, to: NodeId) => boolean): void {
  const { network, machines, simulation } = cluster;
  for (const from of machines) {
    for (const to of machines) if (from !== to && isCut(from.id, to.id)) network.cut(from.id, to.id);
  }
  simulation.after(fault.durationMs, "network restored", () => network.heal());
}

export const NETWORK_FAULTS = {
  "network.cut-leader": (cluster, fault) => {
    const leader = (cluster.leader?.machine ?? targetOf(cluster, fault)).id;
    cutLinks(cluster, fault, (from, to) => from === leader || to === leader);
  },
  "network.halves": (cluster, fault) => {
    const ids = cluster.machines.map(({ id }) => id);
    const side = new Set(ids.filter((_, at) => (fault.variant * 1000 * (at + 1)) % 1 < 0.5));
    cutLinks(cluster, fault, (from, to) => side.has(from) !== side.has(to));
  },
  "network.one-way": (cluster, fault) => {
    const machine = targetOf(cluster, fault).id;
    cutLinks(cluster, fault, (from, to) => (fault.variant < 0.5 ? to === machine : from === machine));
  },
  "network.bridge": (cluster, fault) => {
    const bridge = targetOf(cluster, fault).id;
    const ids = cluster.machines.map(({ id }) => id).filter((id) => id !== bridge);
    const left = new Set(ids.slice(0, Math.floor(ids.length / 2)));
    cutLinks(cluster, fault, (from, to) => from !== bridge && to !== bridge && left.has(from) !== left.has(to));
  },
  "network.ring": (cluster, fault) => {
    const ids = cluster.machines.map(({ id }) => id);
    const distance = (a: NodeId, b: NodeId): number => {
      const steps = Math.abs(ids.indexOf(a) - ids.indexOf(b));
      return Math.min(steps, ids.length - steps);
    };
    cutLinks(cluster, fault, (from, to) => distance(from, to) > 1);
  },
  "network.reset": ({ machines, network }, fault) => {
    const a = machines[Math.floor(fault.target * machines.length)]!;
    const b = machines[Math.floor(fault.variant * machines.length)]!;
    if (a !== b) network.reset(a.id, b.id);
  },
  "network.slow-link": (cluster, fault) => {
    const { network, machines, simulation } = cluster;
    const slow = targetOf(cluster, fault);
    const delayMsMax = 20 + fault.variant * 10 * cluster.settings.raft.electionTimeoutMs;
    for (const other of machines) {
      if (other === slow) continue;
      network.setLink(slow.id, other.id, { ...NORMAL_LINK, delayMsMax });
      if (fault.extra < 0.5) network.setLink(other.id, slow.id, { ...NORMAL_LINK, delayMsMax });
    }
    simulation.after(fault.durationMs, "links are fast again", () => network.heal());
  },
  "network.storm": ({ network, simulation }, fault) => {
    network.setDefaultConditions({
      delayMsMin: 0.2,
      delayMsMax: 2 + fault.target * 120,
      lossRate: fault.variant * 0.4,
      duplicateRate: fault.extra * 0.4,
      reorderRate: ((fault.target * 31) % 1) * 0.5,
    });
    simulation.after(fault.durationMs, "network restored", () => network.setDefaultConditions(NORMAL_LINK));
  },
} as const satisfies Record<string, FaultInjector>;
