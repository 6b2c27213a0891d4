// Simulates the life of a group of whole servers: addresses that come late or change, copied configurations, lost disks, and a
// partition that heals. `founding-run.ts` simulates only the agreement of the founders, with a power loss at any step.
import { MemoryNetwork } from "@dister/testing";
import { DEFAULT_PORTS } from "@dister/types/internal";
import { Host } from "../applications/host.ts";
import type { Random } from "../simulation/random.ts";
import { Simulation } from "../simulation/simulation.ts";
import { Trace } from "../simulation/trace.ts";
import { Violation } from "../simulation/violation.ts";
import { GroupInvariants } from "./group-invariants.ts";
import { type GroupConfig, GroupMachine, type GroupParts } from "./group-machine.ts";

const TICK_MS = 250;
/** Within this time, every server has started and has an address. */
const ARRIVAL_MS = 12_000;
const FOUNDING_MS = 15_000;
const FAULTS = 3;
/** Long enough for the rest and a slow round of the scan, twice. */
const QUIET_MS = 150_000;
/** The addresses in the simulated network, a /27. */
const HOSTS = Array.from({ length: 30 }, (_, at) => `10.0.0.${at + 1}`);

export interface GroupResult {
  readonly seed: number;
  readonly clusters: number;
  /** The number of members that newcomers have replaced. */
  readonly replaced: number;
  readonly faults: readonly string[];
  readonly violation: { readonly invariant: string; readonly message: string } | null;
}

class GroupRun {
  readonly machines: GroupMachine[] = [];
  readonly invariants = new GroupInvariants(this.machines);
  readonly faults: string[] = [];
  readonly #simulation: Simulation;
  readonly #random: Random;
  readonly #parts: GroupParts;
  readonly #usesScan: boolean;
  readonly #freeHosts = [...HOSTS];
  /** The machines behind the partition. */
  readonly #apart = new Set<GroupMachine>();
  /** The pairs of nodes that were connected at the last tick. */
  #connected = new Set<string>();

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
    this.#random = simulation.random("group");
    this.#usesScan = this.#random.chance(0.6);
    const { clock } = new Host(simulation, "network", (error) => simulation.fail(error as Error));
    this.#parts = {
      simulation,
      network: new MemoryNetwork({ clock, rng: simulation.random("network") }, { delayMsMax: 3, reconnectMs: 500 }),
      random: simulation.random("nodes"),
      onHello: (from, to) => this.machines.find(({ id }) => id === to)?.observe(from),
      onStart: () => this.#updateLinks(),
    };
  }

  async live(): Promise<void> {
    this.#tick();
    const isSplit = this.#random.chance(0.4);
    await this.#arrive(isSplit);
    await this.#wait(FOUNDING_MS);
    if (!isSplit) this.invariants.checkOneCluster();
    this.#apart.clear();
    for (let count = 0; count < FAULTS; count++) {
      await this.#wait(this.#random.between(1_000, 10_000));
      await this.#injectFault();
    }
    await this.#wait(QUIET_MS);
    this.invariants.checkEnd();
  }

  /** Starts the servers in two waves. The servers of a wave get their addresses together, some seconds after their start. */
  async #arrive(isSplit: boolean): Promise<void> {
    const random = this.#random;
    const hosts = Array.from({ length: random.pick([3, 4, 5]) }, () => this.#takeHost());
    const peers = this.#usesScan ? [] : hosts.map((host) => ({ host, raftPort: DEFAULT_PORTS.raft }));
    const hasIps = !this.#usesScan && random.chance(0.7);
    const waves = [0, random.between(0, ARRIVAL_MS / 2)].map((startMs) => ({
      startMs,
      lateMs: random.between(0, ARRIVAL_MS / 2),
    }));
    const arrivals = hosts.map(async (host, at) => {
      const config = { name: `n${at + 1}`, ip: hasIps ? host : "", minNode: 2, scan: this.#usesScan, peers };
      const machine = this.#add(config, null);
      const { startMs, lateMs } = waves[at % 2]!;
      if (isSplit && at % 2 === 1) this.#apart.add(machine);
      await this.#wait(startMs + random.between(0, 500));
      await machine.start();
      await this.#wait(lateMs);
      machine.address = host;
      this.#updateLinks();
    });
    await Promise.all(arrivals);
  }

  async #injectFault(): Promise<void> {
    const random = this.#random;
    const leaders = this.machines.filter(({ running }) => running?.node.status?.role === "leader");
    const machine = random.pick(leaders.length > 0 && random.chance(0.5) ? leaders : this.machines);
    const moves = this.#usesScan ? ["new address", "all restart with new addresses", "all get new addresses"] : [];
    const fault = random.pick(["copy", "copy during a restart", "lost disk", ...moves]);
    this.faults.push(fault);
    if (fault === "copy") await this.#add(machine.config, this.#takeHost()).start();
    if (fault === "copy during a restart")
      await this.#restart([machine], () => this.#add(machine.config, this.#takeHost()).start());
    if (fault === "lost disk" && this.#canLoseDisk(machine)) await this.#restart([machine], () => machine.wipe());
    if (fault === "new address") this.#move([machine]);
    if (fault === "all get new addresses") this.#move(this.machines);
    if (fault === "all restart with new addresses") await this.#restart(this.machines, () => this.#move(this.machines));
  }

  /** True if the machine's cluster keeps its majority without the machine, and no other fault is still being repaired. */
  #canLoseDisk({ running }: GroupMachine): boolean {
    const members = running!.node.status?.membership.members ?? [];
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

  /** Gives machines new addresses, which breaks their connections. */
  #move(machines: readonly GroupMachine[]): void {
    for (const machine of machines) {
      machine.address = this.#takeHost();
      for (const { id } of this.machines) if (id !== undefined) this.#parts.network.reset(machine.id!, id);
    }
  }

  #add(config: GroupConfig, address: string | null): GroupMachine {
    const machine = new GroupMachine(this.#parts, config, address);
    this.machines.push(machine);
    return machine;
  }

  #takeHost(): string {
    return this.#freeHosts.splice(this.#random.below(this.#freeHosts.length), 1)[0]!;
  }

  #wait(delayMs: number): Promise<void> {
    return this.#simulation.sleep(delayMs, "operator");
  }

  #tick(): void {
    this.#updateLinks();
    this.invariants.checkMembers(this.#simulation.nowMs);
    this.#simulation.after(TICK_MS, "tick", () => this.#tick());
  }

  /** Cuts the links that cannot work, and lets both ends of each new connection observe each other. */
  #updateLinks(): void {
    const { network } = this.#parts;
    const running = this.machines.filter((machine) => machine.running !== undefined);
    const connected = new Set<string>();
    for (const from of running) {
      for (const to of running.filter((other) => other !== from)) {
        const works = from.address !== null && to.address !== null && this.#apart.has(from) === this.#apart.has(to);
        if (works) network.heal(from.id!, to.id!);
        else network.cut(from.id!, to.id!);
        if (!from.running!.peer.isUp(to.id!)) continue;
        const pair = `${from.id} at ${from.address} to ${to.id}`;
        connected.add(pair);
        if (this.#connected.has(pair)) continue;
        to.observe(from);
        from.observe(to);
      }
    }
    this.#connected = connected;
  }
}

/** Simulates one run. */
export async function runGroup(seed: number): Promise<GroupResult> {
  const simulation = new Simulation(seed, new Trace(false));
  const run = new GroupRun(simulation);
  let isOver = false;
  let violation: GroupResult["violation"] = null;
  simulation.after(0, "start", () => {
    run.live().then(
      () => (isOver = true),
      (error: Error) => simulation.fail(error),
    );
  });
  try {
    await simulation.run(Number.POSITIVE_INFINITY, () => isOver);
  } catch (error) {
    violation = {
      invariant: error instanceof Violation ? error.invariant : "error",
      message: (error as Error).message,
    };
  }
  const { clusters, replaced } = run.invariants;
  await Promise.all(run.machines.map((machine) => machine.close()));
  return { seed, clusters: clusters.size, replaced, faults: run.faults, violation };
}
