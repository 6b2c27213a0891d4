import { ManualClock, MemoryNetwork, SeededRng } from "@dister/testing";
import type { RaftMessage } from "@dister/types";
import { MemoryNode, membersAt, set, until, watch } from "./memory-node.ts";

/** Nodes with components in memory, one clock, and one network. */
export class Trial {
  readonly clock: ManualClock;
  readonly network: MemoryNetwork;
  readonly nodes: MemoryNode[] = [];

  constructor(clock = new ManualClock()) {
    this.clock = clock;
    this.network = new MemoryNetwork({ clock, rng: new SeededRng(1) });
  }

  async start(count: number, options: Parameters<MemoryNode["start"]>[2] = {}): Promise<void> {
    const numbers = Array.from({ length: count }, (_, i) => i + 1);
    for (const number of numbers) this.nodes.push(new MemoryNode(number, this));
    for (const node of this.nodes) await node.start(numbers, membersAt(...numbers), options);
  }

  get leader(): MemoryNode {
    const [leader] = this.nodes.filter((node) => node.role === "leader");
    if (leader === undefined) throw new Error("no leader");
    return leader;
  }

  get followers(): MemoryNode[] {
    return this.nodes.filter((node) => node !== this.leader);
  }

  until(holds: () => boolean): Promise<void> {
    return until(this.clock, holds);
  }

  async lead(): Promise<MemoryNode> {
    const leads = (node: MemoryNode): boolean => node.role === "leader" && node.node.status().commitIndex > 0;
    await this.until(() => this.nodes.filter(leads).length === 1);
    return this.leader;
  }

  async propose(node: MemoryNode, key: string): Promise<number> {
    const outcome = watch(node.node.propose(set(key, "v")));
    await this.until(() => outcome.settled);
    if (outcome.value === undefined) throw new Error(`not proposed: ${JSON.stringify(outcome.error)}`);
    return outcome.value.index;
  }

  isolate(node: MemoryNode): void {
    for (const other of this.nodes) {
      this.network.cut(node.id, other.id);
      this.network.cut(other.id, node.id);
    }
  }
}

/** Starts a cluster of nodes 1 to `count` and waits for a leader. */
export async function trial(count: number, options: Parameters<MemoryNode["start"]>[2] = {}): Promise<Trial> {
  const created = new Trial();
  await created.start(count, options);
  await created.lead();
  return created;
}

/** Delivers a message to a node, as its transport does. */
export function deliver(node: MemoryNode, from: string, message: RaftMessage): void {
  node.receiver.message(from, message);
}

/** Calls `observe` for every message that arrives at a node. */
export function interceptMessages(node: MemoryNode, observe: (from: string, message: RaftMessage) => void): void {
  const { receiver } = node;
  node.receiver = {
    ...receiver,
    message: (from, message) => {
      observe(from, message);
      receiver.message(from, message);
    },
  };
}
