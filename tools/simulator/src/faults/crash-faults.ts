import type { Cluster } from "../simulation/cluster.ts";
import type { Process } from "../simulation/process.ts";
import { PROCESS_EVENTS, type ProcessEvent } from "./event-triggers.ts";
import type { FaultInjector } from "./fault-injector.ts";
import type { Fault } from "./plan.ts";
import { targetOf } from "./process-faults.ts";

/** Events that start several disk operations. The power loss can also happen between these operations. */
const MULTI_STEP_EVENTS: readonly ProcessEvent[] = [
  "resets its log",
  "compacts its log",
  "overwrites its log",
  "starts a sync",
];

/** Share of the unsynced data that a power loss retains: nothing, everything, or undefined for a random share. */
export function retainedShareOf(number: number): number | undefined {
  return number < 0.4 ? 0 : number < 0.7 ? 1 : undefined;
}

/** Derives another random number in [0, 1) from one of the fault. */
function derive(number: number, factor: number): number {
  return (number * factor) % 1;
}

/** Cuts the power of a machine when an event occurs there; for some faults, of every machine at its own event. */
function crashAtEvent(cluster: Cluster, fault: Fault): void {
  const event = PROCESS_EVENTS[Math.floor(fault.variant * PROCESS_EVENTS.length)]!;
  const nth = 1 + Math.floor(derive(fault.variant, 7919) * 3);
  const retainedShare = retainedShareOf(derive(fault.extra, 7919));
  const crash = (process: Process): void => {
    const machine = cluster.machineOf(process);
    machine.restartAtMs = cluster.simulation.nowMs + fault.durationMs;
    cluster.simulation.coverage.reached("crash at a chosen event");
    const isHalted = MULTI_STEP_EVENTS.includes(event) && derive(fault.extra, 31) < 0.6;
    if (isHalted) machine.disk.haltAfter(Math.floor(derive(fault.extra, 104_729) * 8));
    else machine.crash("power", retainedShare);
  };
  if (fault.extra < 0.2) {
    for (const { id } of cluster.machines) cluster.triggers.on(event, { machine: id, nth }, crash);
  } else {
    const machine = fault.extra < 0.6 ? undefined : targetOf(cluster, fault).id;
    cluster.triggers.on(event, { machine, nth }, crash);
  }
}

export const CRASH_FAULTS = { "process.crash-at": crashAtEvent } as const satisfies Record<string, FaultInjector>;
