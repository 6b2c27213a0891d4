/** One attempt to have one process answer an HTTP request. What follows from its outcome is decided in exchange.ts. */
import type { Capacity } from "./capacity.ts";
import { wantsKeepAlive } from "./headers.ts";
import type { IdlePool } from "./idle-pool.ts";
import { BadMessage, parseReply, type ReplyHead } from "./message-head.ts";
import { MessageReader } from "./message-reader.ts";
import type { RetryCause } from "./routed-request.ts";
import { isBlocked, ProgramSocket, reset } from "./sockets.ts";

/** What an attempt tells its owner. Nothing is called before the constructor returns, or after `cancel`, `detach`, or `onFailure`. */
export interface AttemptListener {
  /** The connection is open, or takes bytes again. */
  onWritable(): void;
  /** The head of a reply has arrived. A status below 200 is followed by another head. */
  onHead(reply: ReplyHead): void;
  /** Bytes have arrived. After the final head, the listener reads the body from {@link Attempt.reader}. */
  onBytes(): void;
  /** With `broken`, the process may have acted on the request. */
  onFailure(cause: RetryCause | "broken", reason: string): void;
}

export interface AttemptOptions {
  readonly port: number;
  readonly method: string;
  /** Whether the request could be repeated, and so may meet a connection that its program is just closing. */
  readonly mayReuse: boolean;
  readonly pool: IdlePool;
  readonly capacity: Capacity;
}

/** The most replies with a status below 200 before the final reply. */
const INTERIM_COUNT_MAX = 16;

/**
 * Each request has a connection of its own, as with nginx by default. With `keepalive`, a GET that can be repeated may use a
 * connection again, after a reply that leaves no doubt where it has ended.
 */
export class Attempt {
  readonly socket: ProgramSocket;
  readonly reader = new MessageReader("lenient");
  /** Whether the process is asked to keep the connection alive. */
  readonly asksKeepAlive: boolean;
  readonly #options: AttemptOptions;
  readonly #listener: AttemptListener;
  readonly #isReused: boolean;
  #state: "connecting" | "awaiting-reply" | "reading-body" | "reading-until-close" | "over";
  #hasBytes = false;
  #interimCount = 0;
  /** Whether the reply allows another request on the connection. */
  #staysAlive = false;

  /** The attempt is open at once if it has got an idle connection. */
  constructor(options: AttemptOptions, listener: AttemptListener) {
    const { port, pool } = options;
    this.#options = options;
    this.#listener = listener;
    this.asksKeepAlive = options.mayReuse && pool.hasKeepalive(port);
    const idle = this.asksKeepAlive ? pool.take(port) : undefined;
    this.#isReused = idle !== undefined;
    this.#state = this.#isReused ? "awaiting-reply" : "connecting";
    this.socket = idle ?? new ProgramSocket(port, options.capacity).once("connect", this.#onWritable);
    this.socket.on("drain", this.#onWritable).on("data", this.#onData).on("end", this.#onEnd).on("close", this.#onEnd);
  }

  get isOpen(): boolean {
    return this.#state !== "connecting" && this.#state !== "over";
  }

  /** Closes the connection, so that the process sees if its caller has left. */
  cancel(): void {
    if (this.#state === "over") return;
    this.#state = "over";
    // After a plain close, the system would keep megabytes of an upload that the process does not read.
    if (isBlocked(this.socket)) reset(this.socket);
    else this.socket.destroy();
  }

  /** Gives the connection up after a complete reply. */
  finish(): void {
    if (!this.#staysAlive || this.reader.unreadBytes > 0) return this.cancel();
    this.detach();
    this.#options.pool.put(this.socket);
  }

  /** Hands the socket over, for example after an upgrade to a WebSocket. */
  detach(): void {
    this.#state = "over";
    this.socket
      .off("drain", this.#onWritable)
      .off("data", this.#onData)
      .off("end", this.#onEnd)
      .off("close", this.#onEnd);
  }

  readonly #onWritable = (): void => {
    if (this.#state === "connecting") this.#state = "awaiting-reply";
    if (this.isOpen) this.#listener.onWritable();
  };

  readonly #onData = (bytes: Buffer): void => {
    this.#hasBytes = true;
    this.reader.push(bytes);
    try {
      while (this.#state === "awaiting-reply" && !this.reader.needsBytes) this.#readHead();
      if (this.isOpen) this.#listener.onBytes();
    } catch (error) {
      if (!(error instanceof BadMessage)) throw error;
      this.#fail("broken", error.message);
    }
  };

  #readHead(): void {
    const lines = this.reader.readLines();
    if (lines === undefined) return;
    const reply = parseReply(lines, this.#options.method);
    if (reply.status >= 200) {
      this.#state = reply.framing === "close" ? "reading-until-close" : "reading-body";
      this.reader.startBody(reply.framing);
      // Some programs send a body after a reply that must not have one, so only a reply with a body counts.
      const hasClearEnd = reply.framing !== "close" && reply.framing !== 0;
      this.#staysAlive = this.asksKeepAlive && hasClearEnd && wantsKeepAlive(reply);
    } else if (++this.#interimCount > INTERIM_COUNT_MAX) throw new BadMessage("there are too many interim replies");
    this.#listener.onHead(reply);
  }

  readonly #onEnd = (): void => {
    if (this.#state === "over") return;
    // If the process had closed the connection before the request arrived, its reset shows only at the next write.
    if (this.#isReused && !this.#hasBytes && this.socket.writable) this.socket.write("\r\n");
    const { error, errored, refusal } = this.socket;
    const reason = error?.message ?? "the connection was closed before the reply was complete";
    if (this.#state === "connecting") return this.#fail(refusal, reason);
    if (this.#state === "reading-until-close" && !errored) {
      this.reader.startBody(0);
      return this.#listener.onBytes();
    }
    // The system resets a connection that is closed with unread bytes. A process that has read the request leaves a plain end.
    this.#fail(error !== undefined && !this.#hasBytes ? "unread" : "broken", reason);
  };

  #fail(cause: RetryCause | "broken", reason: string): void {
    this.cancel();
    this.#listener.onFailure(cause, reason);
  }
}
