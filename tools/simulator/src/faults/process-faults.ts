import type { Cluster } from "../simulation/cluster.ts";
import type { Machine } from "../simulation/machine.ts";
import type { FaultInjector } from "./fault-injector.ts";
import type { Fault } from "./plan.ts";

/** Machine that a fault affects: the leader in at least a third of all cases. */
export function targetOf(cluster: Cluster, { target }: Fault): Machine {
  const { machines, leader } = cluster;
  if (target < 1 / 3 && leader !== undefined) return cluster.machineOf(leader);
  return machines[Math.floor(((target * 7919) % 1) * machines.length)]!;
}

/** One or more machines with consecutive numbers. */
function adjacentMachines({ machines }: Cluster, { target, variant }: Fault): Machine[] {
  const count = 1 + Math.floor(variant * machines.length);
  const first = Math.floor(target * machines.length);
  return Array.from({ length: count }, (_, at) => machines[(first + at) % machines.length]!);
}

function stopMachine(cluster: Cluster, machine: Machine, fault: Fault, kind: "kill" | "power"): void {
  machine.restartAtMs = cluster.simulation.nowMs + fault.durationMs;
  machine.crash(kind);
}

export const PROCESS_FAULTS = {
  "process.kill": (cluster, fault) => stopMachine(cluster, targetOf(cluster, fault), fault, "kill"),
  "process.power": (cluster, fault) => stopMachine(cluster, targetOf(cluster, fault), fault, "power"),
  "process.crash-at-io": (cluster, fault) => {
    const machine = targetOf(cluster, fault);
    if (machine.process === null) return;
    machine.disk.haltAfter(Math.floor(fault.variant * 12));
    // The disk only halts at a write, so the power is cut in any case, unless the faults have ended.
    cluster.simulation.after(fault.durationMs, `${machine.name} loses power`, () => {
      if (!cluster.areFaultsOver) stopMachine(cluster, machine, fault, "power");
    });
  },
  "process.power-all": (cluster, fault) => {
    const down = fault.extra < 0.5 ? cluster.machines : adjacentMachines(cluster, fault);
    for (const machine of down) stopMachine(cluster, machine, fault, fault.extra < 0.8 ? "power" : "kill");
  },
  "process.pause": (cluster, fault) => {
    const { process } = targetOf(cluster, fault);
    if (process === null) return;
    if (process.raft !== null && process.status.role === "leader") cluster.simulation.coverage.reached("paused leader");
    process.pause();
    cluster.simulation.after(fault.durationMs, `${process.name} resumes`, () => process.resume());
  },
  "process.stutter": (cluster, fault) => {
    const { process } = targetOf(cluster, fault);
    if (process === null) return;
    const stepMs = 5 + fault.variant * 60;
    for (let atMs = 0; atMs < fault.durationMs; atMs += 2 * stepMs) {
      cluster.simulation.after(atMs, `${process.name} pauses`, () => process.pause());
      cluster.simulation.after(atMs + stepMs, `${process.name} resumes`, () => process.resume());
    }
  },
} as const satisfies Record<string, FaultInjector>;
