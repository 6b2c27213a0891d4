import { type Scheduler, SOCKET_PROTOCOL } from "@dister/types";
import type { WebSocket } from "ws";
import { charsOf, encodeInSlices, isSmall } from "../dispatch/json-chunks.ts";
import type { Chunk } from "../dispatch/shared.ts";

/** Unsent bytes above which a socket starts no calls, and its reads and watches wait. */
const BUFFERED_BYTES_MAX = 1024 * 1024;
/** Unsent bytes at which a socket is closed: replies of calls that had already started. */
const OVERFLOW_BYTES = 32 * 1024 * 1024;
/** Characters after which the other messages of a turn get another frame. */
const FRAME_CHARS = 64 * 1024;

/** Sends the messages of a WebSocket, with {@link SOCKET_PROTOCOL} all of one turn in one frame. */
export class SocketOutput {
  readonly #socket: WebSocket;
  readonly #scheduler: Scheduler;
  readonly #hasLines: boolean;
  #frame = "";
  /** Approximate size of the large messages that wait to be encoded. */
  #waitingChars = 0;
  #lastLarge: Promise<unknown> = Promise.resolve();
  /** Resolves when a frame has been sent. */
  #progress: PromiseWithResolvers<void> | undefined;

  constructor(socket: WebSocket, scheduler: Scheduler) {
    this.#socket = socket;
    this.#scheduler = scheduler;
    this.#hasLines = socket.protocol === SOCKET_PROTOCOL;
    socket.once("close", this.#sent);
  }

  get isFull(): boolean {
    return this.#isOpen && this.#socket.bufferedAmount + this.#waitingChars > BUFFERED_BYTES_MAX;
  }

  async whenWritable(): Promise<void> {
    while (this.isFull) await this.#nextProgress();
  }

  /**
   * Sends a small message at once. Large ones are encoded one after the other, as fast as the client receives them.
   * @throws DisterError `DISTER_ERR_TOO_LARGE`.
   */
  send(message: object): Promise<void> | undefined {
    if (!isSmall(message)) return this.#sendLarge(message);
    if (this.#frame === "") process.nextTick(this.#flush);
    else this.#frame += "\n";
    this.#frame += JSON.stringify(message);
    if (!this.#hasLines || this.#frame.length >= FRAME_CHARS) this.#flush();
    return undefined;
  }

  #sendLarge(message: object): Promise<void> {
    const chars = charsOf(message);
    this.#waitingChars += chars;
    const sending = this.#lastLarge.then(async () => {
      try {
        while (this.#isOpen && this.#socket.bufferedAmount > BUFFERED_BYTES_MAX) await this.#nextProgress();
        if (!this.#isOpen) return;
        const parts = await encodeInSlices(message, this.#scheduler);
        if (this.#scheduler.isBusy) await this.#scheduler.next();
        // Earlier events of the same watch come first.
        this.#flush();
        for (const [at, part] of parts.entries()) this.#write(part, at === parts.length - 1);
      } finally {
        this.#waitingChars -= chars;
        this.#sent();
      }
    });
    this.#lastLarge = sending.catch(() => undefined);
    return sending;
  }

  readonly #flush = (): void => {
    if (this.#frame !== "") this.#write(this.#frame);
    this.#frame = "";
  };

  #write(frame: Chunk, isLast = true): void {
    if (!this.#isOpen) return;
    this.#socket.send(frame, { binary: false, fin: isLast }, this.#sent);
    if (this.#socket.bufferedAmount > OVERFLOW_BYTES) this.#socket.terminate();
  }

  get #isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN;
  }

  #nextProgress(): Promise<void> {
    this.#progress ??= Promise.withResolvers();
    return this.#progress.promise;
  }

  readonly #sent = (): void => {
    this.#progress?.resolve();
    this.#progress = undefined;
  };
}
