import { type NodeId, ROLE } from "@dister/types";
import { FRAME_KIND, type Frame } from "../codec/frame.ts";
import { badMessage } from "../codec/message-writer.ts";
import { Calls } from "../connection/calls.ts";
import { type HandshakeResult, type HandshakeSide, isRefusal } from "../connection/handshake.ts";
import type { DialTurns } from "./dial-turns.ts";
import { PeerLink } from "./peer-link.ts";
import type { WireAddress } from "./peers-config.ts";

/** Unanswered pings, one per second, before a connection is closed. On the repl port, bulk data can delay replies. */
const RAFT_UNANSWERED_MAX = 5;
const REPL_UNANSWERED_MAX = 15;
/**
 * The size of pings on the repl connection, which exceeds the usual packet size. A network path that drops large packets is then
 * detected at once, by all peers of the faulty node, and not only by the first node that sends a large write.
 */
const REPL_PING_BYTES = 2_048;

/** Replies on the raft port without a repl connection, after which the repl port counts as blocked. A restart takes fewer. */
const BLOCKED_REPLIES = 3;

/** Events of a peer. */
export interface PeerEvents {
  observed(handshake: HandshakeResult): void;
  up(): void;
  down(): void;
  /** Called when the peer reports that it is still receiving a large frame from this node. */
  progress(): void;
  /** Returns true once a listener for the peer's `up` and `down` events is registered. */
  bound(): boolean;
}

/**
 * One peer, with the two connections that this node dials to it: `raft` for small and urgent messages, and `repl` for log entries
 * and calls. The peer is up while the raft connection is open, except between a call of {@link verify} and the reply to its ping.
 * A client node sends no Raft messages, so it dials only `repl`, and the peer is up while that connection is open.
 * The events `up` and `down` always alternate, starting with `up`.
 */
export class Peer {
  readonly id: NodeId;
  readonly raft: PeerLink | undefined;
  readonly repl: PeerLink;
  readonly calls: Calls;
  readonly #address: WireAddress;
  readonly #events: PeerEvents;
  #up = false;
  #announced = false;
  #repliesWithoutRepl = 0;

  constructor(
    id: NodeId,
    address: WireAddress,
    side: HandshakeSide & { readonly turns: DialTurns },
    events: PeerEvents,
  ) {
    this.id = id;
    this.calls = new Calls(id, side.clock);
    this.#address = address;
    this.#events = events;
    const isClient = side.self().role === ROLE.client;
    this.raft = isClient ? undefined : this.#raftLink(side);
    this.repl = new PeerLink({
      peer: id,
      target: { host: address.host, expected: id, port: address.ports.repl, purpose: "repl" },
      side,
      ...(isClient
        ? {
            unansweredMax: RAFT_UNANSWERED_MAX,
            awaitsReply: () => this.calls.openCount > 0,
            owesSign: () => this.calls.takeOwedSign(),
            turns: side.turns,
          }
        : { unansweredMax: REPL_UNANSWERED_MAX, pingBytes: REPL_PING_BYTES }),
      events: {
        up: (handshake) => {
          this.#repliesWithoutRepl = 0;
          if (isClient) this.#markUp();
          this.#events.observed(handshake);
        },
        down: (reason, wasUp) => {
          if (isClient && wasUp) this.#markDown();
          this.calls.fail(reason);
        },
        frame: (frame) => this.#replFrame(frame),
      },
    });
  }

  #raftLink(side: HandshakeSide): PeerLink {
    const { host, ports } = this.#address;
    return new PeerLink({
      peer: this.id,
      target: { host, expected: this.id, port: ports.raft, purpose: "raft" },
      side,
      unansweredMax: RAFT_UNANSWERED_MAX,
      events: {
        up: (handshake) => {
          this.#events.observed(handshake);
          this.repl.reconnectIfSilent();
          this.#markUp();
        },
        down: () => this.#markDown(),
        frame: (frame) => this.#raftFrame(frame),
      },
    });
  }

  get host(): string {
    return this.#address.host;
  }

  get up(): boolean {
    return this.#up;
  }

  /** True between the `up` and the `down` event. */
  get announced(): boolean {
    return this.#announced;
  }

  /** The peer's repl port, if it cannot be reached although the peer keeps answering on its raft port. */
  get blockedPort(): { host: string; port: number } | undefined {
    const { host, ports } = this.#address;
    return this.#repliesWithoutRepl >= BLOCKED_REPLIES ? { host, port: ports.repl } : undefined;
  }

  /** Takes the outcome of a hello. A client node has no other way to see that the peer's raft port answers. */
  helloEnded(isAnswered: boolean): void {
    if (this.raft !== undefined) return;
    const isUnreachable = this.repl.failure !== undefined && !isRefusal(this.repl.failure, "full");
    this.#repliesWithoutRepl = isAnswered && isUnreachable ? this.#repliesWithoutRepl + 1 : 0;
  }

  hasRaftPort(host: string, port: number): boolean {
    return host === this.host && port === this.#address.ports.raft;
  }

  isAt(address: WireAddress): boolean {
    const { host, ports } = this.#address;
    return host === address.host && ports.raft === address.ports.raft && ports.repl === address.ports.repl;
  }

  /** Emits the `up` event if the peer is up and that has not been reported yet. Does nothing until a listener is registered. */
  announce(): void {
    if (!this.#up || this.#announced || !this.#events.bound()) return;
    this.#announced = true;
    this.#events.up();
  }

  /** Ends the back-off, because the peer has connected to this node. */
  reconnectNow(): void {
    this.raft?.reconnectNow();
    this.repl.reconnectNow();
  }

  /** Marks the peer as down until it answers a ping. Call it when the connection that the peer dialed to this node has closed. */
  verify(): void {
    if (!this.#up) return;
    this.#markDown();
    this.raft?.ping();
  }

  /** Closes both connections without an event and rejects the open calls. */
  close(reason: string): void {
    this.raft?.close(reason);
    this.repl.close(reason);
    this.calls.fail(reason);
  }

  #markUp(): void {
    this.#up = true;
    this.announce();
  }

  #markDown(): void {
    this.#up = false;
    this.#repliesWithoutRepl = 0;
    if (!this.#announced) return;
    this.#announced = false;
    this.#events.down();
  }

  #raftFrame(frame: Frame): void {
    if (frame.kind !== FRAME_KIND.pong) throw badMessage(`unexpected kind ${frame.kind} on the raft port`);
    this.#repliesWithoutRepl = this.repl.connection === undefined ? this.#repliesWithoutRepl + 1 : 0;
    if (!this.#up) this.#markUp();
  }

  #replFrame(frame: Frame): void {
    if (frame.kind === FRAME_KIND.answer || frame.kind === FRAME_KIND.failure) this.calls.settle(frame);
    else if (frame.kind === FRAME_KIND.progress) this.#events.progress();
    else if (frame.kind !== FRAME_KIND.pong) throw badMessage(`unexpected kind ${frame.kind} on the repl port`);
  }
}
