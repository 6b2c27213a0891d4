import type { Cluster } from "../simulation/cluster.ts";
import { NORMAL_DISK } from "../simulation/disk.ts";
import { NORMAL_LINK } from "../simulation/network.ts";
import { CRASH_FAULTS } from "./crash-faults.ts";
import { DISK_FAULTS } from "./disk-faults.ts";
import type { FaultInjector } from "./fault-injector.ts";
import { HALF_WORKING_FAULTS } from "./half-working-faults.ts";
import { LEADER_STORIES } from "./leader-stories.ts";
import { MEMBER_STORIES } from "./member-stories.ts";
import { NETWORK_FAULTS } from "./network-faults.ts";
import { OPERATOR_FAULTS } from "./operator-faults.ts";
import type { Fault, FaultKind } from "./plan.ts";
import { PROCESS_FAULTS } from "./process-faults.ts";
import { TIME_FAULTS } from "./time-faults.ts";

const INJECTORS: Readonly<Record<FaultKind, FaultInjector>> = {
  ...PROCESS_FAULTS,
  ...CRASH_FAULTS,
  ...LEADER_STORIES,
  ...MEMBER_STORIES,
  ...NETWORK_FAULTS,
  ...HALF_WORKING_FAULTS,
  ...DISK_FAULTS,
  ...TIME_FAULTS,
  ...OPERATOR_FAULTS,
};

/** Injects the faults at their times, and restarts stopped processes. */
export class FaultSchedule {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, faults: readonly Fault[]) {
    this.#cluster = cluster;
    const { simulation } = cluster;
    for (const fault of faults) {
      simulation.after(fault.atMs, `fault ${fault.number} ${fault.kind}`, () => {
        if (!cluster.areFaultsOver) INJECTORS[fault.kind](cluster, fault);
      });
    }
    this.#supervise();
  }

  /** Restarts stopped processes after a random delay, like a process supervisor. */
  #supervise(): void {
    const { simulation, machines, settings } = this.#cluster;
    const { electionTimeoutMs } = settings.raft;
    const random = simulation.random("supervisor");
    for (const machine of machines) {
      const check = (): void => {
        if (machine.process === null && machine.restartAtMs <= simulation.nowMs) machine.start();
        simulation.after(electionTimeoutMs * random.between(0.1, 1), `supervisor of ${machine.name}`, check);
      };
      check();
    }
  }

  /** Ends all faults and repairs everything, except damaged files. */
  endFaults(): void {
    const { network, machines, triggers } = this.#cluster;
    this.#cluster.areFaultsOver = true;
    triggers.clear();
    this.#cluster.clientPreference = null;
    network.heal();
    network.setDefaultConditions(NORMAL_LINK);
    for (const machine of machines) {
      machine.disk.setSpeed(NORMAL_DISK);
      machine.disk.thaw();
      machine.disk.setFull(false);
      machine.disk.clearFaults();
      machine.clock.setRate(1);
      machine.restartAtMs = 0;
      machine.process?.resume();
    }
  }
}
