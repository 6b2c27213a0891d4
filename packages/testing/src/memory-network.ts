import type { Clock, NodeId, NodeInfo, PeerAddress, Rng } from "@dister/types";
import { accepts, checkNoSurplus } from "@dister/types/internal/arguments";
import { type MemoryLane, MemoryPeer, type MemoryWires } from "./memory-peer.ts";

/** Behavior of one direction between two nodes. */
export interface LinkBehavior {
  /**
   * The minimum delay of a message, in milliseconds. Each message gets a random delay between this and `delayMsMax`, but messages
   * to the same port stay in order.
   */
  readonly delayMsMin: number;
  /** The maximum delay of a message. By default, the delays are 0 to 1 ms, and no message is lost or duplicated. */
  readonly delayMsMax: number;
  /** Share of lost messages, 0 to 1. Chunks of a snapshot are never lost: they use one stream. */
  readonly dropRate: number;
  /** Share of duplicated Raft messages, 0 to 1. */
  readonly doubleRate: number;
}

/** The options of a {@link MemoryNetwork}. The fields of {@link LinkBehavior} are the default of all links. */
export interface MemoryNetworkOptions extends Partial<LinkBehavior> {
  /** Delays the messages; for example a `ManualClock`. */
  readonly clock: Clock;
  /** Draws the delays and the losses; for example a `SeededRng`. */
  readonly rng: Rng;
  /** The pause between two attempts to connect, in milliseconds; default 50. */
  readonly reconnectMs?: number;
}

const amount = accepts.optional(accepts.number());

const checkOptions = accepts.fields<MemoryNetworkOptions>({
  clock: accepts.methods("nowMs", "setTimer"),
  rng: accepts.methods("next"),
  reconnectMs: amount,
  delayMsMin: amount,
  delayMsMax: amount,
  dropRate: amount,
  doubleRate: amount,
});

const QUIET: LinkBehavior = Object.freeze({ delayMsMin: 0, delayMsMax: 1, dropRate: 0, doubleRate: 0 });

/**
 * An in-memory network whose members are both Transport and PeerRpc. Runs with a manual clock and a seeded rng are
 * reproducible. A cut is silent: messages in transit are lost, and no node is notified. Peers detect a closed member.
 */
export class MemoryNetwork implements MemoryWires {
  readonly clock: Clock;
  /** The pause before a member connects again; default 50. */
  readonly reconnectMs: number;
  readonly #rng: Rng;
  readonly #usual: LinkBehavior;
  readonly #behaviors = new Map<string, LinkBehavior>();
  readonly #cuts = new Set<string>();
  /** For each link that is only partly cut, the lanes that are cut. */
  readonly #cutLanes = new Map<string, readonly MemoryLane["name"][]>();
  readonly #queues = new Map<string, (() => void)[]>();
  readonly #busyUntil = new Map<string, number>();
  readonly #members = new Map<NodeId, MemoryPeer>();

  /** @throws DisterError `DISTER_ERR_INVALID` with the name of the option. */
  constructor(options: MemoryNetworkOptions, ...surplus: undefined[]) {
    checkNoSurplus(surplus);
    checkOptions("options", options);
    const { clock, rng, reconnectMs = 50, ...behavior } = options;
    this.clock = clock;
    this.#rng = rng;
    this.reconnectMs = reconnectMs;
    this.#usual = { ...QUIET, ...behavior };
  }

  /** Starts a member; a previous one with the same id must be closed. `self` is called for every connection. */
  join(self: () => NodeInfo): MemoryPeer {
    const { id } = self();
    if (this.#members.has(id)) throw new Error(`${id} is already in the network`);
    const member = new MemoryPeer(this, self);
    this.#members.set(id, member);
    return member;
  }

  /**
   * Drops all messages in one direction, including those in transit.
   * @param lanes - if given, only new messages on these lanes are dropped, and the connections stay open.
   */
  cut(from: NodeId, to: NodeId, lanes?: readonly MemoryLane["name"][]): void {
    if (lanes === undefined) this.#cuts.add(`${from}>${to}`);
    else this.#cutLanes.set(`${from}>${to}`, lanes);
  }

  /** Ends a cut in one direction. */
  heal(from: NodeId, to: NodeId): void {
    this.#cuts.delete(`${from}>${to}`);
    this.#cutLanes.delete(`${from}>${to}`);
  }

  /** Ends all simulated network partitions, and resets the delays and losses of all links to the default. */
  healAll(): void {
    this.#cuts.clear();
    this.#cutLanes.clear();
    this.#behaviors.clear();
  }

  /** Changes the behavior of one direction; omitted fields have their defaults. */
  setLink(from: NodeId, to: NodeId, behavior: Partial<LinkBehavior>): void {
    this.#behaviors.set(`${from}>${to}`, { ...this.#usual, ...behavior });
  }

  /** Breaks the connections between two nodes, like a TCP reset: both are notified and reconnect. */
  reset(a: NodeId, b: NodeId): void {
    this.#members.get(a)?.broken(b);
    this.#members.get(b)?.broken(a);
  }

  /** Resolves when every message that is in transit now has arrived, or has been dropped by a cut. */
  async delivered(): Promise<void> {
    const lanes = [...this.#queues].filter(([, queue]) => queue.length > 0);
    await Promise.all(lanes.map(([name]) => new Promise<void>((resolve) => this.#enqueue(name, 0, resolve))));
  }

  /** True between a `cut` of all lanes in this direction and its `heal`. */
  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cuts.has(`${from}>${to}`);
  }

  /** @internal */
  memberAt(address: { host: string; raftPort: number }): MemoryPeer | undefined {
    for (const member of this.#members.values()) {
      const own = member.address();
      if (own.host === address.host && own.ports.raft === address.raftPort) return member;
    }
    return undefined;
  }

  /** @internal */
  member(id: NodeId, address: PeerAddress): MemoryPeer | undefined {
    const found = this.memberAt({ host: address.host, raftPort: address.ports.raft });
    return found?.id === id ? found : undefined;
  }

  /** @internal */
  leave(member: MemoryPeer, silent: boolean): void {
    if (this.#members.get(member.id) !== member) return;
    this.#members.delete(member.id);
    if (silent) return;
    for (const other of this.#members.values()) {
      this.carry({ from: member.id, to: other.id, name: "close", lossy: false }, () => other.lost(member));
    }
  }

  /** @internal */
  carry(lane: MemoryLane, arrive: () => void): void {
    const link = `${lane.from}>${lane.to}`;
    const behavior = this.#behaviors.get(link) ?? this.#usual;
    // Always draw all three random numbers, so that a cut does not change the random sequence of later messages.
    const drop = this.#rng.next();
    const double = this.#rng.next();
    const spread = this.#rng.next();
    const isCut = this.#cuts.has(link) || this.#cutLanes.get(link)?.includes(lane.name);
    if (isCut || (lane.lossy && drop < behavior.dropRate)) return;
    const times = lane.lossy && lane.doubles === true && double < behavior.doubleRate ? 2 : 1;
    const delayMs = behavior.delayMsMin + spread * (behavior.delayMsMax - behavior.delayMsMin);
    for (let time = 0; time < times; time++) {
      this.#enqueue(`${link} ${lane.name}`, delayMs, () => {
        if (!this.#cuts.has(link)) arrive();
      });
    }
  }

  /**
   * Schedules a delivery on a lane. Each timer delivers the head of the queue, which preserves the order for any clock
   * resolution.
   */
  #enqueue(name: string, delayMs: number, arrive: () => void): void {
    const now = this.clock.nowMs();
    const at = Math.max(now + delayMs, this.#busyUntil.get(name) ?? 0);
    this.#busyUntil.set(name, at);
    const line = this.#queues.getOrInsertComputed(name, () => []);
    line.push(arrive);
    this.clock.setTimer(at - now, () => line.shift()?.());
  }
}
