/** The side of the HTTP proxy that faces a caller: it reads the requests of one connection, and serves them one after another. */
import type { Socket } from "node:net";
import type { Clock, Timer } from "@dister/types";
import type { ConnectionRecord, Phase } from "./capacity.ts";
import { type Caller, Exchange, type ExchangeContext } from "./exchange.ts";
import { ownReplyText, requestText } from "./headers.ts";
import { BadMessage, fieldValue, parseRequest } from "./message-head.ts";
import { MessageReader } from "./message-reader.ts";
import { type RequestTraits, traitsOf } from "./request-traits.ts";
import { heldBytesOf, isBlocked, type ProgramSocket, reset, setPaused, splice } from "./sockets.ts";
import type { Turns } from "./turns.ts";

/** The path that the proxy itself answers, with 200 or 503. */
export const HEALTH_PATH = "/.dister/health";
/** Reading pauses while this many bytes wait to be passed on. Below that it goes on, so that the proxy sees if the caller leaves. */
const PAUSE_BYTES = 16 * 1_024;

export interface ConnectionContext extends ExchangeContext {
  readonly clock: Clock;
  readonly turns: Turns;
  readonly isHealthy: () => boolean;
}

/**
 * A connection is in one of these states:
 * - `idle`: it waits for the head of a request. It first drops the rest of an upload that was answered early.
 * - `exchanging`: `#exchange` has its request.
 * - `tunnel`: it carries another protocol.
 * - `ended`: its last reply is written. It drops what still arrives, because closing with unread bytes would reset the
 *   connection, and the caller could lose that reply.
 *
 * Each call of `advance` does a bounded amount of work, and leaves the rest to a later turn of the event loop.
 */
export class CallerConnection implements Caller {
  readonly socket: Socket;
  readonly reader = new MessageReader("strict");
  /** The address that the proxy puts into the forwarding headers. Undefined for a trusted caller, whose own headers are kept. */
  readonly #untrustedPeer: string | undefined;
  readonly #context: ConnectionContext;
  readonly #record: ConnectionRecord;
  #state: "idle" | "exchanging" | "tunnel" | "ended" = "idle";
  /** The request that is being served. */
  #request: RequestTraits | undefined;
  #exchange: Exchange | undefined;
  /** Set while the proxy's port is closed: the milliseconds after which a connection without a request is closed too. */
  #graceMs: number | undefined;
  #graceTimer: Timer | undefined;

  constructor(context: ConnectionContext, socket: Socket, untrustedPeer: string | undefined) {
    this.#context = context;
    this.socket = socket;
    this.#untrustedPeer = untrustedPeer;
    this.#record = context.capacity.admit((cause) => this.#evict(cause));
    socket.on("data", this.#onData).on("drain", this.#onDrain).on("end", this.#onEnd);
    socket.on("close", () => this.#close());
  }

  get canKeepAlive(): boolean {
    const request = this.#request;
    // After a declined upgrade, the caller may already have sent bytes of the other protocol.
    return this.#graceMs === undefined && request?.wantsKeepAlive === true && !request.isUpgrade;
  }

  /**
   * Starts closing: each later reply is the last, and the connection is closed once it has been without a request for `graceMs`.
   * Undefined returns to normal operation.
   */
  setClosing(graceMs: number | undefined): void {
    this.#graceMs = graceMs;
    this.#restartGrace();
  }

  closeUnlessLasting(): void {
    if (this.#record.phase !== "lasting") this.socket.destroy();
  }

  advance(): void {
    if (this.socket.destroyed || this.#state === "tunnel") return;
    try {
      this.#step();
    } catch (error) {
      if (!(error instanceof BadMessage)) throw error;
      this.#refuse(error.status);
    }
    this.#update();
  }

  prolong(): boolean {
    return this.#context.capacity.prolong(this.#record);
  }

  complete(keepsAlive: boolean): void {
    const isLastAsked = this.#request?.wantsKeepAlive === false;
    this.#endExchange();
    this.#state = keepsAlive ? "idle" : "ended";
    const isSettled = this.reader.isBodyComplete && this.reader.unreadBytes + this.socket.writableLength === 0;
    if (isLastAsked && isSettled) return void this.socket.destroy();
    if (!keepsAlive) this.socket.end(this.#onDrain);
    this.#context.capacity.progress(this.#record);
    this.#restartGrace();
    this.#update();
  }

  answer(status: number, keepsAlive = this.canKeepAlive): void {
    if (this.#exchange?.hasReplyBegun) return this.#reset();
    this.socket.write(ownReplyText(status, { hasBody: this.#request?.method !== "HEAD", keepsAlive }));
    this.complete(keepsAlive);
  }

  tunnel(program: ProgramSocket): void {
    this.#state = "tunnel";
    this.socket.off("data", this.#onData).off("drain", this.#onDrain).off("end", this.#onEnd);
    if (this.reader.unreadBytes > 0) program.write(this.reader.readRest());
    splice(this.socket, program, this.#context.capacity, this.#record);
  }

  cut(): void {
    const { phase } = this.#record;
    const reason = phase === "lasting" ? "the process stops" : "the process stops, and its drain-timeout has passed";
    this.#context.capacity.logClosing(phase, reason);
    this.#reset();
  }

  #reset(): void {
    reset(this.socket);
    this.#close();
  }

  readonly #onData = (bytes: Buffer): void => {
    if (this.#state === "ended") return;
    this.reader.push(bytes);
    this.advance();
  };

  readonly #onDrain = (): void => this.advance();

  /** A caller that half-closes its connection counts as gone, as with nginx. It still gets a reply that is already written. */
  readonly #onEnd = (): void => {
    if (this.#state === "exchanging" || this.socket.writableLength === 0) this.socket.destroy();
    else this.complete(false);
  };

  #step(): void {
    if (this.#state === "exchanging") this.#exchange!.relay();
    else if (this.#state === "idle" && !this.reader.isBodyComplete) this.#dropUpload();
    else if (this.#state === "idle" && !isBlocked(this.socket)) this.#readRequest();
  }

  #dropUpload(): void {
    this.reader.readBody();
    this.reader.takeTrailers();
  }

  #readRequest(): void {
    const lines = this.reader.readLines();
    // Some callers send an empty line after a body (RFC 9112 §2.2).
    if (lines === undefined || lines.length === 0) return;
    const request = parseRequest(lines);
    const { target, fields, isHttp10 } = request;
    this.#request = traitsOf(request, this.#untrustedPeer, this.#context.visits);
    this.reader.startBody(request.framing);
    if (target === HEALTH_PATH || target.startsWith(`${HEALTH_PATH}?`))
      return this.answer(this.#context.isHealthy() ? 200 : 503);
    if (!isHttp10 && fieldValue(fields, "expect")?.toLowerCase() === "100-continue")
      this.socket.write("HTTP/1.1 100 Continue\r\n\r\n");
    this.#state = "exchanging";
    const head = requestText(this.#context.visits.withoutCookie(request), this.#untrustedPeer);
    this.#exchange = new Exchange(this.#context, this, this.#request, head);
    this.#restartGrace();
    this.#context.router.submit(this.#exchange);
  }

  /** Applies backpressure, plans the next step, and tells the capacity what the connection does and holds. */
  #update(): void {
    const { reader, socket } = this;
    if (socket.destroyed) return;
    const { capacity } = this.#context;
    if (this.#state === "ended") reader.readRest();
    const hasBacklog = reader.unreadBytes > 0 && !reader.needsBytes;
    setPaused(socket, hasBacklog && reader.unreadBytes >= PAUSE_BYTES);
    if (hasBacklog && this.#canTakeBytes) this.#context.turns.add(this);
    // The bytes of a head are no progress, so a head that trickles in has the same time limit as silence.
    const isMoving = this.#state === "exchanging" || (this.#state === "idle" && !reader.isBodyComplete);
    if (isMoving) capacity.progress(this.#record);
    const phase = this.#phase;
    capacity.update(this.#record, {
      phase,
      heldBytes: reader.heldBytes + heldBytesOf(socket) + (this.#exchange?.heldBytes ?? 0),
      isBlocked: socket.writableLength > 0 || this.#exchange?.isProgramBlocked === true,
      hasTimeLimit: phase !== "lasting" && this.#hasTimeLimit,
    });
  }

  get #canTakeBytes(): boolean {
    return this.#exchange?.canSend ?? (!this.reader.isBodyComplete || !isBlocked(this.socket));
  }

  get #phase(): Phase {
    const exchange = this.#exchange;
    if (exchange !== undefined && this.#record.phase === "lasting") return "lasting";
    if (exchange?.hasReplyBegun || this.socket.writableLength > 0) return "reply";
    if (exchange !== undefined) return this.reader.isBodyComplete ? "unanswered" : "request";
    return this.reader.unreadBytes > 0 ? "request" : "idle";
  }

  /** A trusted proxy may read as slowly as it likes: nginx pauses for as long as its visitor needs for a gigabyte. */
  get #hasTimeLimit(): boolean {
    if (this.socket.writableLength > 0) return this.#untrustedPeer !== undefined;
    return this.#exchange === undefined || (!this.reader.isBodyComplete && this.#canTakeBytes);
  }

  #restartGrace(): void {
    this.#graceTimer?.cancel();
    this.#graceTimer = undefined;
    if (this.#graceMs === undefined || this.#exchange !== undefined || this.socket.destroyed) return;
    const timer = this.#context.clock.setTimer(this.#graceMs, () => {
      // Wait one more turn, because timers run before sockets are read, and a request may already have arrived.
      setImmediate(() => this.#graceTimer === timer && this.socket.destroySoon());
    });
    this.#graceTimer = timer;
  }

  /** Answers a request that is not valid, unless it has been answered already. Nothing after it can be trusted. */
  #refuse(status: number): void {
    if (this.#state === "idle" && !this.reader.isBodyComplete) this.complete(false);
    else this.answer(status, false);
  }

  #evict(cause: "timeout" | "crowded"): void {
    const isAnswered = this.#state === "tunnel" || this.#exchange?.hasReplyBegun || this.socket.writableLength > 0;
    if (isAnswered) return this.#reset();
    // A caller without a request gets no status, which it could take for the reply to a request that it is just sending.
    if (this.#exchange !== undefined || this.reader.unreadBytes > 0)
      this.socket.write(ownReplyText(cause === "timeout" ? 408 : 503, { hasBody: true, keepsAlive: false }));
    this.socket.destroy();
    this.#close();
  }

  #endExchange(): void {
    const exchange = this.#exchange;
    this.#exchange = undefined;
    this.#request = undefined;
    if (exchange === undefined) return;
    // The end of a tunnel is passed on to the process by `splice`.
    if (this.#state !== "tunnel") exchange.cancel();
    this.#context.router.finish(exchange);
  }

  #close(): void {
    this.#context.capacity.release(this.#record);
    this.#graceTimer?.cancel();
    this.#endExchange();
    this.reader.readRest();
  }
}
