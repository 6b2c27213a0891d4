import {
  type ManualClock,
  MemoryFileSystem,
  MemoryLogStore,
  type MemoryNetwork,
  type MemoryPeer,
  SeededRng,
} from "@dister/testing";
import {
  type LogEntry,
  type Member,
  type Membership,
  NO_LOGGER,
  type NodeId,
  type NodeInfo,
  type TransportReceiver,
} from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { RaftNode, type RaftNodeOptions } from "../src/internal.ts";
import { nodeId } from "./core-cluster.ts";
import { type KeyMap, openKeyMap } from "./key-map.ts";

/** Returns a command that sets one key. */
export function set(key: string, value: string): Uint8Array {
  return Buffer.from(JSON.stringify([key, value]));
}

export function memberAt(number: number, voter = true): Member {
  const ports = { raft: 4166, repl: 4167, api: 4168 };
  return { id: nodeId(number), name: `n${number}`, role: 0, voter, address: { host: `10.0.0.${number}`, ports } };
}

export function membersAt(...numbers: number[]): Membership {
  return membershipOf(numbers.map((number) => memberAt(number)));
}

type Options = Partial<RaftNodeOptions<string>>;

/** A RaftNode with components in memory, which survive its restarts. */
export class MemoryNode {
  readonly id: NodeId;
  readonly number: number;
  readonly log = new MemoryLogStore();
  readonly fatal: unknown[] = [];
  readonly applied: LogEntry[] = [];
  readonly #network: MemoryNetwork;
  readonly #clock: ManualClock;
  readonly #fileSystem = new MemoryFileSystem();
  #starts = 0;
  stateMachine!: KeyMap;
  peer!: MemoryPeer;
  /** The receiver that the node has bound: a test can deliver messages or intercept them. */
  receiver!: TransportReceiver;
  node!: RaftNode<string>;

  constructor(number: number, parts: { network: MemoryNetwork; clock: ManualClock }) {
    this.id = nodeId(number);
    this.number = number;
    this.#network = parts.network;
    this.#clock = parts.clock;
  }

  #info(): NodeInfo {
    const { host: ip, ports } = memberAt(this.number).address;
    const rest = {
      group: "g",
      status: 1,
      role: 0,
      raft: 0,
      logid: 0,
      serviceid: 0,
      version: "0",
      cluster: "C",
      stateVersion: 1,
      boot: "00000000000000B0",
    } as const;
    return { ...rest, name: `n${this.number}`, id: this.id, ip, ports };
  }

  async start(peers: readonly number[], bootstrapMembership: Membership, options: Options = {}): Promise<void> {
    this.stateMachine ??= await openKeyMap(this.#fileSystem);
    this.peer = this.#network.join(() => this.#info());
    for (const other of peers) {
      if (other !== this.number) this.peer.setPeer(nodeId(other), memberAt(other).address);
    }
    const bind = this.peer.bind.bind(this.peer);
    this.peer.bind = (receiver) => {
      this.receiver = { ...receiver };
      bind({
        ...receiver,
        message: (from, message) => this.receiver.message(from, message),
      });
    };
    this.node = await RaftNode.start(
      {
        log: this.log,
        stateMachine: this.stateMachine,
        transport: this.peer,
        clock: this.#clock,
        rng: new SeededRng(this.number + 1_000 * this.#starts++),
        logger: NO_LOGGER,
      },
      {
        id: this.id,
        bootstrapMembership,
        onFatal: (error) => this.fatal.push(error),
        onApplied: (entries) => this.applied.push(...entries),
        ...options,
      },
    );
  }

  /** Opens the state machine again after a power loss, which leaves only its last snapshot. */
  async crashStateMachine(): Promise<void> {
    this.#fileSystem.crash();
    this.stateMachine = await openKeyMap(this.#fileSystem);
  }

  get role(): string {
    return this.node.status().role;
  }
}

/** Runs deferred work and promises without advancing the time. */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < 4; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** Advances the time in small steps until a condition holds. */
export async function until(clock: ManualClock, holds: () => boolean, withinMs = 20_000): Promise<void> {
  for (let ms = 0; ms < withinMs; ms += 5) {
    await settle();
    if (holds()) return;
    clock.advance(5);
  }
  throw new Error(`not within ${withinMs} ms: ${holds.toString()}`);
}

/** Returns the current state of a promise. */
export function watch<T>(promise: Promise<T>): { value?: T; error?: { code?: string }; settled: boolean } {
  const state: { value?: T; error?: { code?: string }; settled: boolean } = { settled: false };
  promise.then(
    (value) => Object.assign(state, { value, settled: true }),
    (error) => Object.assign(state, { error, settled: true }),
  );
  return state;
}
