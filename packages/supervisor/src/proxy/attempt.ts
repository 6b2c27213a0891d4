/** One attempt to have one process answer an HTTP request. What follows from its outcome is decided in exchange.ts. */
import type { Capacity } from "./capacity.ts";
import { BadMessage, parseReply, type ReplyHead } from "./message-head.ts";
import { MessageReader } from "./message-reader.ts";
import type { RetryCause } from "./router.ts";
import { ProgramSocket } from "./sockets.ts";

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

/** The most replies with a status below 200 before the final reply. */
const INTERIM_COUNT_MAX = 16;

/**
 * Each attempt has a connection of its own, as with nginx by default. So no request can meet a connection that its program is just
 * closing, no stray bytes can become another caller's reply, and no idle connection occupies a thread of the program.
 */
export class Attempt {
  readonly port: number;
  readonly socket: ProgramSocket;
  readonly reader = new MessageReader("lenient");
  readonly #method: string;
  readonly #listener: AttemptListener;
  #state: "connecting" | "awaiting-reply" | "reading-body" | "reading-until-close" | "over" = "connecting";
  #interimCount = 0;

  constructor(port: number, capacity: Capacity, method: string, listener: AttemptListener) {
    this.port = port;
    this.#method = method;
    this.#listener = listener;
    this.socket = new ProgramSocket(port, capacity);
    this.socket.on("connect", this.#onWritable).on("drain", this.#onWritable);
    this.socket.on("data", this.#onData).on("end", this.#onEnd).on("close", this.#onEnd);
  }

  get isOpen(): boolean {
    return this.#state !== "connecting" && this.#state !== "over";
  }

  /** Closes the connection, so that the process sees if its caller has left. */
  cancel(): void {
    this.#state = "over";
    this.socket.destroy();
  }

  /** Hands the socket over after an upgrade, such as a WebSocket. */
  detach(): void {
    this.#state = "over";
    this.socket.off("connect", this.#onWritable).off("drain", this.#onWritable);
    this.socket.off("data", this.#onData).off("end", this.#onEnd).off("close", this.#onEnd);
  }

  readonly #onWritable = (): void => {
    if (this.#state === "connecting") this.#state = "awaiting-reply";
    if (this.isOpen) this.#listener.onWritable();
  };

  readonly #onData = (bytes: Buffer): void => {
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
    const reply = parseReply(lines, this.#method);
    if (reply.status >= 200) {
      this.#state = reply.framing === "close" ? "reading-until-close" : "reading-body";
      this.reader.startBody(reply.framing);
    } else if (++this.#interimCount > INTERIM_COUNT_MAX) throw new BadMessage("there are too many interim replies");
    this.#listener.onHead(reply);
  }

  readonly #onEnd = (): void => {
    const { error, errored, bytesRead, refusal } = this.socket;
    const reason = error?.message ?? "the connection was closed before the reply was complete";
    if (this.#state === "over") return;
    if (this.#state === "connecting") return this.#fail(refusal, reason);
    if (this.#state === "reading-until-close" && !errored) {
      this.reader.startBody(0);
      return this.#listener.onBytes();
    }
    // The system resets a connection that is closed with unread bytes. A process that has read the request leaves a plain end.
    this.#fail(error !== undefined && bytesRead === 0 ? "unread" : "broken", reason);
  };

  #fail(cause: RetryCause | "broken", reason: string): void {
    this.cancel();
    this.#listener.onFailure(cause, reason);
  }
}
