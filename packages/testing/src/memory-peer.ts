import {
  type ChunksFrom,
  type Clock,
  DisterError,
  isDisterError,
  LIMITS,
  type NodeId,
  type NodeInfo,
  type PeerAddress,
  type PeerRpc,
  type Ports,
  type RaftMessage,
  type RpcHandler,
  type SnapshotOffer,
  type SnapshotReply,
  type Timer,
  type Transport,
  type TransportReceiver,
} from "@dister/types";
import { messagePort } from "@dister/types/internal";

/** A simulated one-way connection between two nodes, which carries one kind of traffic and delivers it in order. */
export interface MemoryLane {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly name: "raft" | "repl" | "call" | "snapshot" | "close";
  readonly lossy: boolean;
  readonly doubles?: boolean;
}

/** The functions of a `MemoryNetwork` that its simulated nodes use to find each other and to deliver messages. */
export interface MemoryWires {
  readonly clock: Clock;
  readonly reconnectMs: number;
  isCut(from: NodeId, to: NodeId): boolean;
  /** @internal */
  member(id: NodeId, address: PeerAddress): MemoryPeer | undefined;
  /** @internal */
  memberAt(address: { host: string; raftPort: number }): MemoryPeer | undefined;
  /** @internal */
  leave(member: MemoryPeer, silent: boolean): void;
  /** @internal */
  carry(lane: MemoryLane, arrive: () => void): void;
}

interface Link {
  address: PeerAddress;
  /** The connected member; undefined without a connection. */
  target: MemoryPeer | undefined;
  retry: Timer | undefined;
  waiting: Set<() => void>;
}

interface PendingCall {
  readonly to: NodeId;
  readonly timer: Timer;
  settle(result: Uint8Array | DisterError): void;
}

const CONNECT_WAIT_MS = 500;

/** A member of a `MemoryNetwork`, created by `MemoryNetwork.join`: both Transport and PeerRpc. */
export class MemoryPeer implements Transport, PeerRpc {
  readonly id: NodeId;
  readonly #wires: MemoryWires;
  readonly #self: () => NodeInfo;
  readonly #links = new Map<NodeId, Link>();
  readonly #handlers = new Map<string, RpcHandler>();
  readonly #calls = new Map<number, PendingCall>();
  /**
   * One abort controller for the connection to each peer. It aborts when that connection closes, which notifies the peer's
   * handlers of the calls from this node.
   */
  readonly #closings = new Map<NodeId, AbortController>();
  #nextCall = 1;
  #receiver: TransportReceiver | undefined;
  #closed = false;

  /** @internal */
  constructor(wires: MemoryWires, self: () => NodeInfo) {
    this.#wires = wires;
    this.#self = self;
    this.id = self().id;
  }

  /** Address and ports in the member's node info. */
  address(): PeerAddress {
    const { ip, ports } = this.#self();
    return { host: ip, ports };
  }

  bind(receiver: TransportReceiver): void {
    this.#receiver = receiver;
    for (const peer of this.#links.keys()) if (this.isUp(peer)) this.#later(() => this.#announce(peer));
  }

  setPeer(peer: NodeId, address: PeerAddress): void {
    const known = this.#links.get(peer);
    if (known !== undefined && JSON.stringify(known.address) === JSON.stringify(address)) return;
    if (known !== undefined) {
      known.address = address;
      this.broken(peer);
      return;
    }
    this.#links.set(peer, { address, target: undefined, retry: undefined, waiting: new Set() });
    this.#connect(peer, 0);
  }

  removePeer(peer: NodeId): void {
    const link = this.#links.get(peer);
    link?.retry?.cancel();
    this.#links.delete(peer);
    for (const wake of link?.waiting ?? []) wake();
    this.#failCalls(peer, "the peer was removed");
  }

  isUp(peer: NodeId): boolean {
    return this.#links.get(peer)?.target !== undefined;
  }

  send(to: NodeId, messages: readonly RaftMessage[]): void {
    for (const message of messages) {
      const target = this.#reach(to);
      if (target === undefined) return;
      const name = messagePort(message);
      this.#wires.carry({ from: this.id, to, name, lossy: true, doubles: true }, () => {
        if (!target.#deliver(this.id, message)) this.broken(to);
      });
    }
  }

  async sendSnapshot(to: NodeId, offer: SnapshotOffer, chunksFrom: ChunksFrom): Promise<SnapshotReply> {
    const target = this.#reach(to);
    const receiver = target === undefined ? undefined : target.#receiver;
    if (target === undefined || receiver === undefined) throw unreachable(to, "not connected", false);
    const connection = this.#watchConnection(target);
    try {
      const result = receiver.snapshot(this.id, offer, (first) => this.#stream(target, chunksFrom(first)));
      const reply = await Promise.race([result, connection.broken]);
      await this.#pass(target, this);
      return reply;
    } catch (cause) {
      throw unreachable(to, `the snapshot stream broke: ${(cause as Error).message}`, true);
    } finally {
      connection.end();
    }
  }

  /**
   * Checks periodically whether `target` is still reachable, because a stopped node would never reply. The returned promise
   * `broken` rejects when it is not, and `end` stops the checks.
   */
  #watchConnection(target: MemoryPeer): { readonly broken: Promise<never>; end(): void } {
    let timer: Timer | undefined;
    const broken = new Promise<never>((_resolve, reject) => {
      const check = (): void => {
        if (this.#isGone(target)) reject(unreachable(target.id, "the connection broke", true));
        else timer = this.#wires.clock.setTimer(CONNECT_WAIT_MS, check);
      };
      check();
    });
    broken.catch(() => {});
    return { broken, end: () => timer?.cancel() };
  }

  #isGone(other: MemoryPeer): boolean {
    return this.#closed || other.#closed || !this.#bothWays(other);
  }

  serve(method: string, handler: RpcHandler): void {
    this.#handlers.set(method, handler);
  }

  async call(to: NodeId, method: string, body: Uint8Array, options: { timeoutMs: number }): Promise<Uint8Array> {
    const start = this.#wires.clock.nowMs();
    await this.#connected(to, Math.min(options.timeoutMs, CONNECT_WAIT_MS));
    const target = this.#reach(to);
    if (target === undefined) throw unreachable(to, "not connected", false);
    if (this.#calls.size >= LIMITS.peerCallsMax) {
      throw new DisterError("DISTER_ERR_BUSY", { what: `calls to peer ${to}`, limit: LIMITS.peerCallsMax });
    }
    const leftMs = options.timeoutMs - (this.#wires.clock.nowMs() - start);
    return new Promise((resolve, reject) => {
      const number = this.#nextCall++;
      const settle = (result: Uint8Array | DisterError): void => {
        if (!this.#calls.delete(number)) return;
        timer.cancel();
        if (result instanceof DisterError) reject(result);
        else resolve(result);
      };
      const timer = this.#wires.clock.setTimer(leftMs, () => {
        settle(new DisterError("DISTER_ERR_TIMEOUT", { what: `call ${method}`, timeoutMs: options.timeoutMs }));
      });
      const closing = this.#closingOf(to);
      this.#calls.set(number, { to, timer, settle });
      const info = this.#self();
      const copy = body.slice();
      this.#wires.carry({ from: this.id, to, name: "call", lossy: true }, () => {
        void target.#answer(info, method, copy, closing.signal).then((result) => {
          this.#wires.carry({ from: to, to: this.id, name: "call", lossy: true }, () => settle(result));
        });
      });
    });
  }

  async hello(address: { host: string; raftPort: number }): Promise<NodeInfo> {
    const name = `${address.host}:${address.raftPort}`;
    const target = this.#wires.memberAt(address);
    if (target === undefined || !this.#bothWays(target)) throw unreachable(name, "no reply", false);
    const refusal = target === this ? "this is the node itself" : this.#refusal(target, false);
    if (refusal !== undefined) {
      throw new DisterError("DISTER_ERR_HANDSHAKE", { peer: name, reason: refusal, itself: target === this });
    }
    await this.#pass(this, target);
    await this.#pass(target, this);
    return { ...target.#self(), ip: address.host };
  }

  ports(): Pick<Ports, "raft" | "repl"> {
    const { raft, repl } = this.#self().ports;
    return { raft, repl };
  }

  /** Stops the member like the end of its process: all connected members detect it, except after a cut. */
  close(): Promise<void> {
    this.#end(false);
    return Promise.resolve();
  }

  /** Stops the member like a power loss: no member is notified. */
  vanish(): void {
    this.#end(true);
  }

  /**
   * Handles a broken connection to a peer.
   * @internal
   */
  broken(peer: NodeId): void {
    const link = this.#links.get(peer);
    if (link === undefined || this.#closed) return;
    const wasUp = link.target !== undefined;
    link.target = undefined;
    this.#failCalls(peer, "the connection broke");
    if (wasUp) this.#receiver?.peerDown(peer);
    this.#connect(peer, this.#wires.reconnectMs);
  }

  /**
   * Reacts to another simulated node having stopped: if this node is connected to it, the connection breaks.
   * @internal
   */
  lost(member: MemoryPeer): void {
    if (this.#links.get(member.id)?.target === member) this.broken(member.id);
  }

  #end(silent: boolean): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const peer of [...this.#links.keys()]) this.removePeer(peer);
    this.#wires.leave(this, silent);
  }

  #connect(peer: NodeId, delayMs: number): void {
    const link = this.#links.get(peer);
    if (link === undefined || this.#closed) return;
    link.retry?.cancel();
    link.retry = this.#wires.clock.setTimer(delayMs, () => {
      const target = this.#wires.member(peer, link.address);
      if (target === undefined || !this.#bothWays(target) || this.#refusal(target, true) !== undefined) {
        this.#connect(peer, this.#wires.reconnectMs);
        return;
      }
      link.target = target;
      for (const wake of link.waiting) wake();
      this.#announce(peer);
    });
  }

  #announce(peer: NodeId): void {
    if (this.isUp(peer)) this.#receiver?.peerUp(peer);
  }

  #bothWays(target: MemoryPeer): boolean {
    return !this.#wires.isCut(this.id, target.id) && !this.#wires.isCut(target.id, this.id);
  }

  #refusal(target: MemoryPeer, member: boolean): string | undefined {
    const mine = this.#self();
    const theirs = target.#self();
    if (mine.group !== theirs.group) return "it closed the connection";
    const oneCluster = mine.cluster === "" || theirs.cluster === "" || mine.cluster === theirs.cluster;
    return member && !oneCluster ? "it belongs to another cluster" : undefined;
  }

  /**
   * Returns the connected member. If that member has stopped, the connection breaks, like a TCP reset in answer to the next
   * packet.
   */
  #reach(to: NodeId): MemoryPeer | undefined {
    const target = this.#links.get(to)?.target;
    if (this.#closed || target === undefined) return undefined;
    if (target.#closed && !this.#wires.isCut(this.id, to)) {
      this.#later(() => this.lost(target));
      return undefined;
    }
    return target;
  }

  /** Delivers a message. Returns false if the receiver rejects it; the connection is then closed. */
  #deliver(from: NodeId, message: RaftMessage): boolean {
    if (this.#closed) return true;
    try {
      this.#receiver?.message(from, message);
      return true;
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_MESSAGE")) throw error;
      return false;
    }
  }

  async #answer(
    from: NodeInfo,
    method: string,
    body: Uint8Array,
    closed: AbortSignal,
  ): Promise<Uint8Array | DisterError> {
    const handler = this.#handlers.get(method);
    if (this.#closed) return new Promise(() => {});
    if (this.#handlers.size === 0) {
      return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: this.id, reason: "it is starting", sent: false });
    }
    if (handler === undefined) return new DisterError("DISTER_ERR_PEER_METHOD", { peer: this.id, method });
    try {
      return (await handler(from, body, closed)).slice();
    } catch (error) {
      if (!isDisterError(error)) return new DisterError("DISTER_ERR_INTERNAL");
      return new DisterError(error.code, error.details, { message: error.message });
    }
  }

  #connected(to: NodeId, withinMs: number): Promise<void> {
    const link = this.#links.get(to);
    if (link === undefined || link.target !== undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        link.waiting.delete(wake);
        resolve();
      };
      const timer = this.#wires.clock.setTimer(withinMs, wake);
      link.waiting.add(wake);
    });
  }

  #closingOf(peer: NodeId): AbortController {
    const closing = this.#closings.getOrInsertComputed(peer, () => new AbortController());
    return closing;
  }

  #failCalls(peer: NodeId, reason: string): void {
    this.#closings.get(peer)?.abort();
    this.#closings.delete(peer);
    for (const call of [...this.#calls.values()]) if (call.to === peer) call.settle(unreachable(peer, reason, true));
  }

  async *#stream(target: MemoryPeer, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      await this.#pass(this, target);
      yield chunk.slice();
    }
    await this.#pass(this, target);
  }

  /**
   * Simulates the delivery of one chunk of a snapshot. Rejects if the network between the two nodes is cut, or if the other node
   * has stopped.
   */
  #pass(from: MemoryPeer, to: MemoryPeer): Promise<void> {
    const gone = (): boolean => this.#isGone(from === this ? to : from);
    return new Promise((resolve, reject) => {
      let timer: Timer | undefined;
      const arrive = (): void => {
        timer?.cancel();
        if (gone()) reject(unreachable(to.id, "the connection broke", true));
        else resolve();
      };
      if (gone()) this.#later(arrive);
      else {
        this.#wires.carry({ from: from.id, to: to.id, name: "snapshot", lossy: false }, arrive);
        // A cut drops the chunk, but the stream must end nevertheless.
        timer = this.#wires.clock.setTimer(CONNECT_WAIT_MS, arrive);
      }
    });
  }

  #later(run: () => void): void {
    this.#wires.clock.setTimer(0, run);
  }
}

function unreachable(peer: string, reason: string, sent: boolean): DisterError {
  return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason, sent });
}
