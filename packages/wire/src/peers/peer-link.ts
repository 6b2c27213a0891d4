import type { DisterError, NodeId, Timer } from "@dister/types";
import { untilTick } from "@dister/types/internal/timers";
import { encodeFrame, FRAME_KIND, type Frame } from "../codec/frame.ts";
import type { Connection } from "../connection/connection.ts";
import { type Dialing, type DialTarget, dial } from "../connection/dial.ts";
import { type HandshakeResult, type HandshakeSide, isRefusal } from "../connection/handshake.ts";
import type { DialTurns } from "./dial-turns.ts";

/** Range of the reconnect back-off, in milliseconds. It starts short, because a restarted process is back quickly. */
const BACK_OFF_MS_MIN = 20;
const BACK_OFF_MS_MAX = 1_000;
/**
 * After a client node has connected, its next dial waits this many milliseconds. In that time, its first call can show that it needs no
 * other server, which spares that server a handshake.
 */
const FIRST_CALL_MS = 500;
/** The back-off of a client node for which a server has no room. Each attempt costs that server a handshake. */
const FULL_BACK_OFF_MS = 30_000;
/** If a connection stays open for this many milliseconds, the reconnect back-off is reset. */
const STABLE_MS = 1_000;
/** Ping interval, in milliseconds. The kernel can take minutes to detect a lost connection, pings take seconds. */
const PING_MS = 1_000;
/** Unanswered pings after which {@link PeerLink.reconnectIfSilent} replaces the connection. */
const SILENT_PINGS = 2;
/** The pings that a link with `awaitsReply` leaves out, because the answer to a heartbeat takes about as long as one interval. */
const PATIENT_PINGS = 2;
/** Maximum bytes of frames that are queued while the link is still connecting. */
const EARLY_BYTES_MAX = 4 * 1024 * 1024;

/** Events of a link. */
export interface PeerLinkEvents {
  up(handshake: HandshakeResult): void;
  /** The connection closed or could not be opened. */
  down(reason: string, wasUp: boolean): void;
  frame(frame: Frame): void;
}

/** Configuration of a link. */
export interface PeerLinkOptions {
  readonly peer: NodeId;
  readonly target: DialTarget;
  readonly side: HandshakeSide;
  readonly events: PeerLinkEvents;
  /** The connection is closed after this number of pings without any received frame. */
  readonly unansweredMax: number;
  /** Size of the body of a ping, which its reply repeats. */
  readonly pingBytes?: number;
  /**
   * Tells whether a reply is awaited. With it, the link pings only if such a reply is late, and leaves an idle connection to the
   * keep-alive of TCP. A server thus does no work for its idle connections.
   */
  readonly awaitsReply?: () => boolean;
  /** Tells whether the peer waits for a frame, without which it would close the connection. The link then pings. */
  readonly owesSign?: () => boolean;
  /** With it, each attempt to connect waits for its turn. */
  readonly turns?: DialTurns;
}

/**
 * An outgoing connection to a peer that reconnects until it is closed. The link is in one of four states:
 *
 * - `dialing`: it is connecting. Frames are queued, and dropped if the attempt fails.
 * - `up`: the handshake is complete. Frames are sent, and pings detect a dead connection.
 * - `waiting`: it waits for the back-off delay after a failure. Frames are dropped.
 * - `closed`: it never dials again, and emits no more events.
 */
export class PeerLink {
  readonly #options: PeerLinkOptions;
  /** The callers of `settled` that wait for the link to be up or closed. */
  readonly #waiting = new Set<() => void>();
  #state: "dialing" | "up" | "waiting" | "closed" = "waiting";
  #connection: Connection | undefined;
  /** The frames that were sent while dialing, and wait for the handshake. */
  #early: Uint8Array[] = [];
  #earlyBytes = 0;
  #backOffMs = BACK_OFF_MS_MIN;
  #upSince = 0;
  /** True if a frame was dropped because the queue of the current connection was full. */
  #hasDropped = false;
  /** Number of times that a ping was due since the last received frame. */
  #unanswered = 0;
  /** The timer of the next ping while up, or of the next attempt while waiting. */
  #timer: Timer | undefined;
  /** The last handshake error, so that the same refusal is logged as a warning only once. */
  #lastRefusal: string | undefined;
  #failure: DisterError | undefined;
  #hasBeenUp = false;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    this.#dial();
  }

  get target(): DialTarget {
    return this.#options.target;
  }

  /** Why the last attempt to connect has failed; undefined if it has succeeded. */
  get failure(): DisterError | undefined {
    return this.#failure;
  }

  /** True until the first attempt to connect has succeeded or failed. */
  get isFirstAttempt(): boolean {
    return !this.#hasBeenUp && this.#failure === undefined;
  }

  /** The connection while it is open. */
  get connection(): Connection | undefined {
    return this.#state === "up" ? this.#connection : undefined;
  }

  /**
   * Queues the frame of a Raft message until the connection is flushed or established. The frame is dropped if the peer is down
   * or the queue is full, because Raft repeats what gets no reply. A full queue is logged once for each connection.
   */
  queue(frame: Uint8Array): void {
    if (this.#state === "up") {
      if (this.#connection!.tryQueue(frame) || this.#hasDropped) return;
      this.#hasDropped = true;
      const { side, peer, target } = this.#options;
      side.logger.warn("Raft messages dropped because the send queue is full", { peer, purpose: target.purpose });
    } else if (this.#state === "dialing" && this.#earlyBytes + frame.length <= EARLY_BYTES_MAX) {
      this.#early.push(frame);
      this.#earlyBytes += frame.length;
    }
  }

  /** Sends a ping; the reply is a frame of kind `pong`. */
  ping(): void {
    this.#connection?.send(encodeFrame({ kind: FRAME_KIND.ping }, new Uint8Array(this.#options.pingBytes ?? 0)));
  }

  /** Ends the back-off, because the peer is known to be online. */
  reconnectNow(): void {
    if (this.#state === "waiting") this.#dial();
  }

  /**
   * Reconnects if recent pings went unanswered. Call it when another connection shows that the peer is reachable again, because
   * this connection could otherwise wait minutes for its next TCP retransmission.
   */
  reconnectIfSilent(): void {
    if (this.#state === "up" && this.#unanswered >= SILENT_PINGS) this.#connection?.close("the peer was unreachable");
  }

  /** Resolves when the connection is open, the link is closed, or the timeout expires. */
  settled(withinMs: number): Promise<void> {
    if (this.#state === "up" || this.#state === "closed") return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = this.#options.side.clock.setTimer(withinMs, wake);
      this.#waiting.add(wake);
    });
  }

  /** Closes the link without an event. */
  close(reason: string): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    this.#timer?.cancel();
    this.#connection?.close(reason);
    this.#wake();
  }

  #dial(): void {
    const { turns } = this.#options;
    this.#timer?.cancel();
    this.#state = "dialing";
    const restMs = { connected: FIRST_CALL_MS, failed: Math.min(this.#backOffMs, BACK_OFF_MS_MAX) / 2 };
    if (turns === undefined) this.#begin();
    else turns.add(() => this.#begin(), restMs);
  }

  #begin(): Dialing | undefined {
    const { target, side } = this.#options;
    if (this.#state === "closed") return undefined;
    const dialing = dial(target, side);
    this.#connection = dialing.connection;
    dialing.done.then(
      (handshake) => this.#opened(dialing.connection, handshake),
      (error: DisterError) => this.#failed(error),
    );
    return dialing;
  }

  #opened(connection: Connection, handshake: HandshakeResult): void {
    if (this.#state === "closed") {
      connection.close("the link is closed");
      return;
    }
    this.#state = "up";
    this.#hasBeenUp = true;
    this.#upSince = this.#options.side.clock.nowMs();
    this.#lastRefusal = undefined;
    this.#failure = undefined;
    this.#hasDropped = false;
    this.#unanswered = 0;
    for (const frame of this.#early.splice(0)) connection.send(frame);
    this.#earlyBytes = 0;
    this.#watch();
    this.#options.events.up(handshake);
    this.#wake();
    connection.listen((frame) => {
      this.#unanswered = 0;
      this.#options.events.frame(frame);
    });
    connection.onPartialFrame(() => {
      this.#unanswered = 0;
    });
    connection.onClose((reason) => this.#lost(reason));
  }

  #watch(): void {
    this.#timer?.cancel();
    const { side, awaitsReply, owesSign, unansweredMax } = this.#options;
    this.#timer = side.clock.setTimer(untilTick(side.clock, PING_MS), () => {
      if (owesSign?.()) this.ping();
      const isIdle = this.#unanswered === 0 && awaitsReply?.() === false;
      if (isIdle) return this.#watch();
      if (this.#unanswered++ >= unansweredMax) return this.#connection?.close("no reply to pings");
      if (awaitsReply === undefined || this.#unanswered > PATIENT_PINGS) this.ping();
      this.#watch();
    });
  }

  #lost(reason: string): void {
    if (this.#state === "closed") return;
    const openMs = this.#options.side.clock.nowMs() - this.#upSince;
    if (openMs >= STABLE_MS) this.#backOffMs = BACK_OFF_MS_MIN;
    this.#wait();
    this.#options.events.down(reason, true);
  }

  #failed(error: DisterError): void {
    if (this.#state === "closed") return;
    const { peer, side, target } = this.#options;
    // A peer that stops during a handshake looks like one with another secret, but only once.
    const isConfirmed = !isRefusal(error, "closed") || isRefusal(this.#failure, "closed");
    const isRefused = error.code === "DISTER_ERR_HANDSHAKE" && isConfirmed;
    this.#failure = error;
    const fields = { peer, purpose: target.purpose, reason: error.message };
    // A refusal is logged once, not for every attempt. An unreachable peer is normal in a cluster.
    if (!isRefused || this.#lastRefusal === error.message) {
      side.logger.debug("connecting to a peer failed", fields);
    } else side.logger.warn("peer handshake refused", fields);
    if (isRefused) this.#lastRefusal = error.message;
    if (isRefusal(error, "full")) this.#backOffMs = FULL_BACK_OFF_MS;
    this.#wait();
    this.#options.events.down(error.message, false);
  }

  #wait(): void {
    const { clock, rng } = this.#options.side;
    this.#state = "waiting";
    this.#connection = undefined;
    this.#early = [];
    this.#earlyBytes = 0;
    // Between half and all of the back-off, so that two nodes do not retry in step.
    const delayMs = this.#backOffMs * (0.5 + rng.next() / 2);
    this.#backOffMs = Math.min(this.#backOffMs * 2, BACK_OFF_MS_MAX);
    this.#timer?.cancel();
    this.#timer = clock.setTimer(delayMs, () => this.#dial());
  }

  #wake(): void {
    for (const wake of [...this.#waiting]) wake();
  }
}
