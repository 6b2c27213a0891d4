import { DEFAULT_PORTS } from "@dister/types/internal";
import type { Random } from "../simulation/random.ts";
import { Simulation } from "../simulation/simulation.ts";
import { Trace } from "../simulation/trace.ts";
import { GroupInvariants } from "./group-invariants.ts";
import type { GroupConfig, GroupMachine } from "./group-machine.ts";
import { GroupNetwork } from "./group-network.ts";

/** Within this time, every server has started and has an address. */
const ARRIVAL_MS = 12_000;
const BOOTSTRAP_MS = 15_000;
const FAULTS = 3;
/** Long enough for the rest and a slow round of the scan, twice. */
const QUIET_MS = 150_000;

export interface GroupResult {
  readonly seed: number;
  readonly clusters: number;
  /** The number of members that newcomers have replaced. */
  readonly replaced: number;
  readonly faults: readonly string[];
  readonly violation: { readonly invariant: string; readonly message: string } | null;
}

class GroupRun {
  readonly machines: readonly GroupMachine[];
  readonly invariants: GroupInvariants;
  readonly faults: string[] = [];
  readonly #simulation: Simulation;
  readonly #random: Random;
  readonly #network: GroupNetwork;
  readonly #usesScan: boolean;

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
    this.#random = simulation.random("group");
    this.#usesScan = this.#random.chance(0.6);
    this.#network = new GroupNetwork(simulation, this.#random);
    this.machines = this.#network.machines;
    this.invariants = new GroupInvariants(this.machines);
  }

  async live(): Promise<void> {
    this.#network.start(() => this.invariants.checkMembers(this.#simulation.nowMs));
    const isSplit = this.#random.chance(0.4);
    await this.#arrive(isSplit);
    await this.#wait(BOOTSTRAP_MS);
    if (!isSplit) this.invariants.checkOneCluster();
    this.#network.apart.clear();
    // Without a fault, no member has a reason to scan, so only the leader can find a second cluster.
    const faultCount = isSplit && this.#random.chance(0.25) ? 0 : FAULTS;
    for (let count = 0; count < faultCount; count++) {
      await this.#wait(this.#random.between(1_000, 10_000));
      await this.#injectFault();
    }
    await this.#wait(QUIET_MS);
    this.invariants.checkEnd();
  }

  /** Starts the servers in two waves. The servers of a wave get their addresses together, some seconds after their start. */
  async #arrive(isSplit: boolean): Promise<void> {
    const random = this.#random;
    const hosts = Array.from({ length: random.pick([3, 4, 5]) }, () => this.#network.takeHost());
    const peers = this.#usesScan ? [] : hosts.map((host) => ({ host, raftPort: DEFAULT_PORTS.raft }));
    const hasIps = !this.#usesScan && random.chance(0.7);
    const waves = [0, random.between(0, ARRIVAL_MS / 2)].map((startMs) => ({
      startMs,
      lateMs: random.between(0, ARRIVAL_MS / 2),
    }));
    const arrivals = hosts.map(async (host, at) => {
      const config: GroupConfig = {
        role: "server",
        name: `n${at + 1}`,
        ip: hasIps ? host : "",
        minNode: 2,
        scan: this.#usesScan,
        peers,
      };
      const machine = this.#network.add(config, null);
      const { startMs, lateMs } = waves[at % 2]!;
      if (isSplit && at % 2 === 1) this.#network.apart.add(machine);
      await this.#wait(startMs + random.between(0, 500));
      await machine.start();
      await this.#wait(lateMs);
      machine.address = host;
      this.#network.updateLinks();
    });
    await Promise.all(arrivals);
  }

  async #injectFault(): Promise<void> {
    const random = this.#random;
    const leaders = this.machines.filter(({ member }) => member?.status?.role === "leader");
    const machine = random.pick(leaders.length > 0 && random.chance(0.5) ? leaders : this.machines);
    const moves = this.#usesScan ? ["new address", "all restart with new addresses", "all get new addresses"] : [];
    const fault = random.pick(["copy", "copy during a restart", "lost disk", ...moves]);
    this.faults.push(fault);
    if (fault === "copy") await this.#network.add(machine.config, this.#network.takeHost()).start();
    if (fault === "copy during a restart")
      await this.#restart([machine], () => this.#network.add(machine.config, this.#network.takeHost()).start());
    if (fault === "lost disk" && this.#canLoseDisk(machine)) await this.#restart([machine], () => machine.wipe());
    if (fault === "new address") this.#network.move([machine]);
    if (fault === "all get new addresses") this.#network.move(this.machines);
    if (fault === "all restart with new addresses")
      await this.#restart(this.machines, () => this.#network.move(this.machines));
  }

  /** True if the machine's cluster keeps its majority without the machine, and no other fault is still being repaired. */
  #canLoseDisk(machine: GroupMachine): boolean {
    const members = machine.member!.status?.membership.members ?? [];
    const isServing = (member: string): boolean =>
      this.machines.some(({ id, running }) => id === member && !running!.node.notReady);
    return members.length >= 3 && members.every(({ id, voter }) => voter && isServing(id));
  }

  async #restart(machines: readonly GroupMachine[], meanwhile: () => unknown): Promise<void> {
    for (const machine of machines) machine.kill();
    await meanwhile();
    await this.#wait(this.#random.between(100, 15_000));
    for (const machine of machines) await machine.start();
  }

  #wait(delayMs: number): Promise<void> {
    return this.#simulation.sleep(delayMs, "operator");
  }
}

/** Simulates one run. */
export async function runGroup(seed: number): Promise<GroupResult> {
  const simulation = new Simulation(seed, new Trace(false));
  const run = new GroupRun(simulation);
  const violation = await simulation.violationIn(() => run.live());
  const { clusters, replaced } = run.invariants;
  await Promise.all(run.machines.map((machine) => machine.close()));
  return { seed, clusters: clusters.size, replaced, faults: run.faults, violation };
}
