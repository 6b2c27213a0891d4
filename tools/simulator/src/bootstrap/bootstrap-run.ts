import { setImmediate as nextTurn } from "node:timers/promises";
import { ManualClock, MemoryNetwork } from "@dister/testing";
import { Random } from "../simulation/random.ts";
import { BootstrapInvariants } from "./bootstrap-invariants.ts";
import { BootstrapNode } from "./bootstrap-node.ts";

/** Simulated time with faults, and the time without faults after it. */
const FAULT_PHASE_MS = 8_000;
const RECOVERY_MS = 20_000;
const STEP_MS = 5;

export interface BootstrapResult {
  readonly seed: number;
  readonly nodes: number;
  readonly clusters: number;
  /** Number of running nodes that belong to a cluster in the end. */
  readonly members: number;
  readonly powerLosses: number;
  readonly violation: string | null;
}

/** Settings of a run, determined by its seed or by a test. */
export interface BootstrapSettings {
  readonly nodes: number;
  readonly minNode: number;
  /** For each node, the numbers of the nodes in its peer list. */
  readonly peers: readonly (readonly number[])[];
  /** Time of the first start of each node. */
  readonly startMs: readonly number[];
  readonly hasFaults: boolean;
}

export function bootstrapSettingsOf(seed: number): BootstrapSettings {
  const random = Random.of(seed, "founding setting");
  const nodes = 1 + random.below(6);
  const numbers = Array.from({ length: nodes }, (_, at) => at + 1);
  const minNode = random.pick([1, 2, 2, 3, 3, 5]);
  // Peer lists with all nodes, only the previous node, one half of the nodes, or random nodes.
  const shape = random.pick(["all", "all", "chain", "halves", "some"]);
  const knows = (a: number, b: number): boolean => {
    if (shape === "all") return true;
    if (shape === "chain") return b === a - 1;
    if (shape === "halves") return a % 2 === b % 2;
    return random.chance(0.4);
  };
  return {
    nodes,
    minNode,
    peers: numbers.map((a) => numbers.filter((b) => knows(a, b))),
    startMs: numbers.map(() => (random.chance(0.5) ? 0 : random.between(0, 3_000))),
    hasFaults: random.chance(0.9),
  };
}

/** Simulates nodes that bootstrap clusters, with power losses and partitions. */
export class BootstrapRun {
  readonly nodes: readonly BootstrapNode[];
  readonly invariants: BootstrapInvariants;
  readonly #clock = new ManualClock();
  readonly #network: MemoryNetwork;
  readonly #random: Random;
  readonly #settings: BootstrapSettings;
  readonly #downUntil = new Map<BootstrapNode, number>();
  powerLosses = 0;

  constructor(seed: number, settings: BootstrapSettings) {
    this.#settings = settings;
    this.#random = Random.of(seed, "founding storm");
    const behavior = settings.hasFaults ? { delayMsMax: 40, dropRate: 0.05 } : { delayMsMax: 3 };
    this.#network = new MemoryNetwork({ clock: this.#clock, rng: Random.of(seed, "founding network"), ...behavior });
    const environment = {
      clock: this.#clock,
      network: this.#network,
      random: Random.of(seed, "founding ids"),
      onHello: (from: BootstrapNode, to: string) => {
        const peer = this.nodes.find(({ process }) => process?.self.id === to);
        if (from.process !== null) peer?.process?.observe(from.process);
      },
      acceptsMembers: (cluster: string) => {
        const initialMembers = this.invariants.bootstrapped.get(cluster) ?? [];
        const running = this.nodes.filter(
          ({ process }) => process !== null && initialMembers.includes(process.self.id),
        );
        return running.length * 2 > initialMembers.length;
      },
    };
    this.nodes = settings.peers.map((peers, at) => {
      return new BootstrapNode(at + 1, environment, { minNode: settings.minNode, peers });
    });
    this.invariants = new BootstrapInvariants(this.nodes);
  }

  /** Advances the time in small steps, starts nodes that are due, and checks the invariants after each step. */
  async advance(durationMs: number, onStep: () => void = () => {}): Promise<void> {
    const end = this.#clock.nowMs() + durationMs;
    while (this.#clock.nowMs() < end) {
      for (const [at, node] of this.nodes.entries()) {
        const due = Math.max(this.#settings.startMs[at]!, this.#downUntil.get(node) ?? 0);
        if (node.process === null && this.#clock.nowMs() >= due) node.start();
      }
      onStep();
      this.#clock.advance(STEP_MS);
      await nextTurn();
      this.invariants.check();
    }
  }

  /** Cuts the power of a node for a while. A random part of its unsynced data survives. */
  cutPower(node: BootstrapNode, downMs: number): void {
    this.powerLosses++;
    node.cutPower({ keepSector: () => this.#random.chance(0.5), keepName: () => this.#random.chance(0.5) });
    this.#downUntil.set(node, this.#clock.nowMs() + downMs);
  }

  /** Injects a random fault, or none in most steps. */
  injectFault(): void {
    const random = this.#random;
    if (!random.chance(0.02)) return;
    const node = random.pick(this.nodes);
    const other = random.pick(this.nodes);
    const fault = random.pick(["kill", "halt", "halt", "cut", "heal"]);
    if (fault === "kill" && node.process !== null) this.cutPower(node, random.between(0, 2_000));
    if (fault === "halt") this.#halt(node);
    const from = node.process?.self.id;
    const to = other.process?.self.id;
    if (from === undefined || to === undefined || from === to) return;
    if (fault === "cut") this.#network.cut(from, to);
    if (fault === "heal") this.#network.healAll();
  }

  /** Halts the disk after a few more operations, and cuts the power later. */
  #halt(node: BootstrapNode): void {
    if (node.process === null) return;
    const random = this.#random;
    node.files.haltAfter(random.below(12));
    this.#clock.setTimer(random.between(1, 1_000), () => this.cutPower(node, random.between(0, 500)));
  }

  /** Restores the network and restarts all nodes. */
  endFaults(): void {
    this.#network.healAll();
    for (const node of this.nodes) {
      node.files.clearFaults();
      // Processes with a halted disk have failed and cannot continue.
      this.cutPower(node, 0);
    }
  }

  result(seed: number, violation: string | null): BootstrapResult {
    const running = this.nodes.filter(({ process }) => process !== null);
    const members = running.filter(({ process }) => process!.identity.current.clusterId !== "").length;
    return {
      seed,
      nodes: this.nodes.length,
      clusters: this.invariants.bootstrapped.size,
      members,
      powerLosses: this.powerLosses,
      violation,
    };
  }
}

/** Simulates one run. */
export async function runBootstrap(seed: number): Promise<BootstrapResult> {
  const settings = bootstrapSettingsOf(seed);
  const run = new BootstrapRun(seed, settings);
  try {
    await run.advance(FAULT_PHASE_MS, settings.hasFaults ? () => run.injectFault() : undefined);
    if (settings.hasFaults) run.endFaults();
    await run.advance(RECOVERY_MS);
    run.invariants.checkEnd();
    return run.result(seed, null);
  } catch (error) {
    return run.result(seed, (error as Error).message);
  } finally {
    for (const node of run.nodes) node.cutPower({});
  }
}
