import {
  type ChunksFrom,
  DisterError,
  type NodeId,
  type RaftMessage,
  type SnapshotOffer,
  type SnapshotReply,
  type Transport,
  type TransportReceiver,
} from "@dister/types";
import { messagePort } from "@dister/types/internal";
import type { Random } from "./random.ts";
import type { Simulation } from "./simulation.ts";
import { SnapshotStream } from "./snapshot-stream.ts";

/** Latency and failures of a link. */
export interface LinkConditions {
  readonly delayMsMin: number;
  readonly delayMsMax: number;
  /** Shares of lost, duplicated, and reordered messages, from 0 to 1. */
  readonly lossRate: number;
  readonly duplicateRate: number;
  readonly reorderRate: number;
}

export const NORMAL_LINK: LinkConditions = Object.freeze({
  delayMsMin: 0.2,
  delayMsMax: 2,
  lossRate: 0,
  duplicateRate: 0,
  reorderRate: 0,
});

type Port = ReturnType<typeof messagePort>;

/** Connections of a link that carry nothing. */
export interface Blockage {
  readonly ports: readonly Port[];
  /** They work until the first payload above this size: TCP delivers nothing behind a lost packet. */
  readonly afterBytes?: number;
}

/** A connected process. */
export interface Endpoint {
  readonly id: NodeId;
  readonly receiver: TransportReceiver;
  /** Runs the action in the process: after a pause, and never after its end. */
  readonly run: (action: () => void) => void;
}

/** Receives all sent and all delivered messages of Raft, and lost connections. */
export interface NetworkListener {
  sent(from: NodeId, to: NodeId, message: RaftMessage): void;
  received(from: NodeId, to: NodeId, message: RaftMessage): void;
  /** Called in the process of the node `at`. */
  connectionLost(at: NodeId, peer: NodeId): void;
}

/** Network between all machines. Links have a direction. */
export class Network {
  readonly #simulation: Simulation;
  readonly #random: Random;
  readonly #callRandom: Random;
  readonly #endpoints = new Map<NodeId, Endpoint>();
  readonly #cutLinks = new Set<string>();
  readonly #blockages = new Map<string, Blockage>();
  readonly #linkConditions = new Map<string, LinkConditions>();
  readonly #busyUntil = new Map<string, number>();
  /** Number of lost connections per link. Messages of an earlier connection are not delivered. */
  readonly #epochs = new Map<string, number>();
  readonly #listener: NetworkListener;
  #defaultConditions = NORMAL_LINK;

  constructor(simulation: Simulation, listener: NetworkListener) {
    this.#simulation = simulation;
    this.#random = simulation.random("network");
    this.#callRandom = simulation.random("calls");
    this.#listener = listener;
  }

  setDefaultConditions(conditions: LinkConditions): void {
    this.#defaultConditions = conditions;
  }

  /** Sets the conditions of one link. */
  setLink(from: NodeId, to: NodeId, conditions: LinkConditions): void {
    this.#linkConditions.set(`${from}>${to}`, conditions);
  }

  /** Drops all messages on a link, without closing the connection. */
  cut(from: NodeId, to: NodeId): void {
    this.#cutLinks.add(`${from}>${to}`);
  }

  /** Drops the messages of some connections of a link. */
  block(from: NodeId, to: NodeId, blockage: Blockage): void {
    this.#blockages.set(`${from}>${to}`, blockage);
  }

  /** Returns true if a message does not pass, which can block its connection. */
  #drops(from: NodeId, to: NodeId, { port, bytes = 0 }: { port: Port; bytes?: number }): boolean {
    const { ports = [], afterBytes = -1 } = this.#blockages.get(`${from}>${to}`) ?? {};
    if (!ports.includes(port) || bytes <= afterBytes) return this.isCut(from, to);
    this.block(from, to, { ports });
    return true;
  }

  /** As `Transport.isUp` of the node `at`. */
  isUp(at: NodeId, peer: NodeId): boolean {
    return this.#endpoints.has(peer) && !this.#drops(at, peer, { port: "raft" }) && !this.isCut(peer, at);
  }

  /** Restores cut links and links with their own conditions. The default conditions remain. */
  heal(): void {
    this.#cutLinks.clear();
    this.#blockages.clear();
    this.#linkConditions.clear();
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cutLinks.has(`${from}>${to}`);
  }

  /** Closes the connection between two nodes. Messages in flight are lost, and both nodes are notified. */
  reset(a: NodeId, b: NodeId): void {
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      this.#epochs.set(`${from}>${to}`, this.#epoch(from, to) + 1);
      this.#notifyPeerDown(to, from);
    }
  }

  connect(endpoint: Endpoint): void {
    this.#endpoints.set(endpoint.id, endpoint);
  }

  /** Closes the connections of a process that has ended, and notifies the nodes that can still receive its packets. */
  disconnect(id: NodeId): void {
    if (!this.#endpoints.delete(id)) return;
    // Messages in flight may still arrive, because only one end of the connection is closed.
    const isDelivered = this.#random.chance(0.7);
    for (const other of this.#endpoints.keys()) {
      if (!isDelivered) this.#epochs.set(`${id}>${other}`, this.#epoch(id, other) + 1);
      this.#epochs.set(`${other}>${id}`, this.#epoch(other, id) + 1);
      if (!this.isCut(id, other)) this.#notifyPeerDown(other, id);
    }
  }

  #notifyPeerDown(peer: NodeId, lostPeer: NodeId): void {
    this.#simulation.after(this.#random.between(0.1, 2), `${peer} lost its connection to ${lostPeer}`, () => {
      const endpoint = this.#endpoints.get(peer);
      endpoint?.run(() => {
        endpoint.receiver.peerDown(lostPeer);
        this.#listener.connectionLost(peer, lostPeer);
      });
    });
  }

  /** Transport of one process. It drops messages that the process sends after its end. */
  transportOf(id: NodeId, run: Endpoint["run"], isAlive: () => boolean): Transport {
    return {
      bind: (receiver) => this.connect({ id, receiver, run }),
      setPeer: () => {},
      removePeer: () => {},
      isUp: (peer) => this.isUp(id, peer),
      send: (to, messages) => {
        for (const message of messages) if (isAlive()) this.#send(id, to, message);
      },
      sendSnapshot: (to, offer, chunksFrom) => this.#sendSnapshot(id, to, { offer, chunksFrom }),
      close: async () => {},
    };
  }

  /** Sends the request or the reply of a call, under the conditions of its link, but without duplicates. */
  sendCall(
    { from, to, label, bytes }: { from: NodeId; to: NodeId; label: string; bytes: number },
    deliver: () => void,
  ): void {
    const { delayMsMin, delayMsMax, lossRate } = this.#linkConditions.get(`${from}>${to}`) ?? this.#defaultConditions;
    const isLost = this.#callRandom.chance(lossRate);
    const delayMs = this.#callRandom.between(delayMsMin, delayMsMax);
    if (isLost || this.#drops(from, to, { port: "repl", bytes })) return;
    const epoch = this.#epoch(from, to);
    this.#simulation.after(delayMs, `${from}>${to} ${label}`, () => {
      if (!this.isCut(from, to) && this.#epoch(from, to) === epoch) deliver();
    });
  }

  #epoch(from: NodeId, to: NodeId): number {
    return this.#epochs.get(`${from}>${to}`) ?? 0;
  }

  #send(from: NodeId, to: NodeId, message: RaftMessage): void {
    this.#listener.sent(from, to, message);
    const link = `${from}>${to}`;
    const conditions = this.#linkConditions.get(link) ?? this.#defaultConditions;
    // Drawn for every message, so that a cut link does not change the random numbers of later messages.
    const loss = this.#random.next();
    const duplicate = this.#random.next();
    const reorder = this.#random.next();
    const delayMs = this.#random.between(conditions.delayMsMin, conditions.delayMsMax);
    const queue = messagePort(message);
    const bytes = message.type === "append" ? message.entries.reduce((sum, { payload }) => sum + payload.length, 0) : 0;
    if (this.#drops(from, to, { port: queue, bytes }) || loss < conditions.lossRate) return;
    this.#deliver(link, queue, reorder < conditions.reorderRate, { from, to, message, delayMs });
    if (duplicate < conditions.duplicateRate) {
      this.#deliver(link, queue, true, { from, to, message, delayMs: delayMs * (1 + 4 * this.#random.next()) });
    }
  }

  #deliver(
    link: string,
    queue: string,
    isReordered: boolean,
    { from, to, message, delayMs }: { from: NodeId; to: NodeId; message: RaftMessage; delayMs: number },
  ): void {
    const epoch = this.#epoch(from, to);
    let at = this.#simulation.nowMs + delayMs;
    if (!isReordered) {
      at = Math.max(at, this.#busyUntil.get(`${link} ${queue}`) ?? 0);
      this.#busyUntil.set(`${link} ${queue}`, at);
    }
    this.#simulation.after(at - this.#simulation.nowMs, `${link} ${message.type} term ${message.term}`, () => {
      if (this.isCut(from, to) || this.#epoch(from, to) !== epoch) return;
      const endpoint = this.#endpoints.get(to);
      endpoint?.run(() => {
        this.#listener.received(from, to, message);
        endpoint.receiver.message(from, message);
      });
    });
  }

  async #sendSnapshot(
    from: NodeId,
    to: NodeId,
    { offer, chunksFrom }: { offer: SnapshotOffer; chunksFrom: ChunksFrom },
  ): Promise<SnapshotReply> {
    const endpoint = this.#endpoints.get(to);
    const unreachable = (): DisterError => new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: to, reason: "cut" });
    if (endpoint === undefined || this.#drops(from, to, { port: "repl", bytes: offer.content.byteCount })) {
      await this.#simulation.sleep(5, `${from}>${to} snapshot refused`);
      throw unreachable();
    }
    this.#simulation.coverage.reached("snapshot sent");
    const epochs = [this.#epoch(from, to), this.#epoch(to, from)];
    const isBroken = (): boolean =>
      this.#epoch(from, to) !== epochs[0] || this.#epoch(to, from) !== epochs[1] || this.#isEitherCut(from, to);
    const stream = new SnapshotStream();
    const firstChunk = Promise.withResolvers<number | null>();
    const chunksTo: ChunksFrom = (first) => {
      firstChunk.resolve(first);
      return stream;
    };
    const reply = new Promise<SnapshotReply>((resolve, reject) => {
      endpoint.run(() => void endpoint.receiver.snapshot(from, offer, chunksTo).then(resolve, reject));
    });
    reply.catch(() => undefined);
    const replyOrNull = this.#waitForReply(reply, isBroken, stream);
    // Without a request for chunks, there is nothing to send: the receiver has replied already, or is unreachable.
    void replyOrNull.then(() => firstChunk.resolve(null));
    try {
      const first = await firstChunk.promise;
      const chunks = first === null ? [] : chunksFrom(first);
      for await (const chunk of chunks) {
        await this.#simulation.sleep(this.#random.between(0.5, 6), `${from}>${to} snapshot chunk`);
        if (isBroken()) break;
        const copy = chunk.slice();
        endpoint.run(() => stream.push(copy));
      }
    } catch (error) {
      stream.fail(unreachable());
      throw error;
    }
    if (isBroken()) stream.fail(unreachable());
    else endpoint.run(() => stream.end());
    return replyOrNull.then((received) => received ?? Promise.reject(unreachable()));
  }

  /** Reply of the receiver; null if it fails or the connection breaks. */
  async #waitForReply(
    reply: Promise<SnapshotReply>,
    isBroken: () => boolean,
    stream: SnapshotStream,
  ): Promise<SnapshotReply | null> {
    let settled: SnapshotReply | null | undefined;
    reply.then(
      (value) => (settled = value),
      () => (settled = null),
    );
    for (;;) {
      await this.#simulation.sleep(10, "waiting for snapshot reply");
      if (isBroken()) {
        stream.fail(new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: "", reason: "cut" }));
        return null;
      }
      if (settled !== undefined) return settled;
    }
  }

  #isEitherCut(a: NodeId, b: NodeId): boolean {
    return this.isCut(a, b) || this.isCut(b, a);
  }
}
