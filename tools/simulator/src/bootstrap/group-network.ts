import { MemoryNetwork } from "@dister/testing";
import { Host } from "../applications/host.ts";
import type { Random } from "../simulation/random.ts";
import type { Simulation } from "../simulation/simulation.ts";
import { type GroupConfig, GroupMachine, type GroupParts } from "./group-machine.ts";

const TICK_MS = 250;
/** The time after which a connection to a machine without power breaks. */
const TIMEOUT_MS = 5_000;
/** The addresses in the simulated network, a /27. */
const HOSTS = Array.from({ length: 30 }, (_, at) => `10.0.0.${at + 1}`);

/** The machines of one group, with their addresses and the links between them. */
export class GroupNetwork {
  readonly machines: GroupMachine[] = [];
  /** The machines behind a partition. */
  readonly apart = new Set<GroupMachine>();
  readonly #parts: GroupParts;
  readonly #random: Random;
  readonly #freeHosts = [...HOSTS];
  /** The pairs of nodes that were connected at the last tick. */
  #connected = new Set<string>();

  /** @param random - draws the addresses. */
  constructor(simulation: Simulation, random: Random) {
    const { clock } = new Host(simulation, "network", (error) => simulation.fail(error as Error));
    this.#random = random;
    this.#parts = {
      simulation,
      network: new MemoryNetwork({ clock, rng: simulation.random("network"), delayMsMax: 3, reconnectMs: 500 }),
      random: simulation.random("nodes"),
      onHello: (from, to) => this.machines.find(({ id }) => id === to)?.observe(from),
      onStart: () => this.updateLinks(),
    };
  }

  /** Updates the links four times a second, and calls `check` each time. */
  start(check: () => void): void {
    this.updateLinks();
    check();
    this.#parts.simulation.after(TICK_MS, "tick", () => this.start(check));
  }

  add(config: GroupConfig, address: string | null): GroupMachine {
    const machine = new GroupMachine(this.#parts, config, address);
    this.machines.push(machine);
    return machine;
  }

  /** Returns an address that no machine has had. */
  takeHost(): string {
    return this.#freeHosts.splice(this.#random.below(this.#freeHosts.length), 1)[0]!;
  }

  /** Gives machines new addresses, which breaks their connections. */
  move(machines: readonly GroupMachine[]): void {
    for (const machine of machines) {
      machine.address = this.takeHost();
      for (const { id } of this.machines) if (id !== undefined) this.#parts.network.reset(machine.id!, id);
    }
  }

  /** Stops a machine without closing its connections. The other nodes believe for some seconds that they are still connected. */
  powerOff(machine: GroupMachine): void {
    const { network, simulation } = this.#parts;
    const { peer } = machine.running!;
    peer.vanish();
    machine.kill();
    for (const { running } of this.machines) {
      if (running === undefined) continue;
      network.cut(running.peer.id, peer.id);
      simulation.after(TIMEOUT_MS, "connection times out", () => running.peer.lost(peer));
    }
  }

  /** Cuts the links that cannot work, and lets both ends of each new connection observe each other. */
  updateLinks(): void {
    const { network } = this.#parts;
    const running = this.machines.filter((machine) => machine.running !== undefined);
    const connected = new Set<string>();
    for (const from of running) {
      for (const to of running.filter((other) => other !== from)) {
        const works = from.address !== null && to.address !== null && this.apart.has(from) === this.apart.has(to);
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
