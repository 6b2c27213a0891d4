import type { Scheduler } from "@dister/types";
import { SOCKET_PROTOCOL } from "@dister/types/internal";
import type { WebSocket } from "ws";
import type { CallAccount } from "../dispatch/call-account.ts";
import { charsOf, encodeInSlices, isSmall } from "../dispatch/json-chunks.ts";

/** Unsent bytes above which a socket starts no calls, and its reads and watches wait. */
const BUFFERED_BYTES_MAX = 1024 * 1024;
/** Once a frame has this many characters, it is sent, and further messages of the turn go into the next frame. */
const FRAME_CHARS = 64 * 1024;

/**
 * Sends the messages of a WebSocket. With {@link SOCKET_PROTOCOL}, the small messages of one turn of the event loop share a
 * frame.
 */
export class SocketOutput {
  readonly #socket: WebSocket;
  readonly #scheduler: Scheduler;
  readonly #onUnsent: (bytes: number) => void;
  readonly #hasLines: boolean;
  #frame = "";
  /** The approximate total length, in characters, of the large messages that are queued for this socket but not encoded yet. */
  #waitingChars = 0;
  /**
   * The unsent bytes of the large message that is being sent. Their memory is charged to the call that the message answers, not
   * to the socket.
   */
  #largeBytes = 0;
  #lastLarge: Promise<unknown> = Promise.resolve();
  /** Resolves when a frame has been sent. */
  #progress: PromiseWithResolvers<void> | undefined;

  /** @param onUnsent - called with the unsent bytes of small messages and pongs, whenever that number changes. */
  constructor(socket: WebSocket, scheduler: Scheduler, onUnsent: (bytes: number) => void) {
    this.#onUnsent = onUnsent;
    this.#socket = socket;
    this.#scheduler = scheduler;
    this.#hasLines = socket.protocol === SOCKET_PROTOCOL;
    socket.once("close", this.#sent).on("ping", () => this.#report());
  }

  get isFull(): boolean {
    return this.#isOpen && this.#socket.bufferedAmount + this.#waitingChars > BUFFERED_BYTES_MAX;
  }

  async whenWritable(): Promise<void> {
    while (this.isFull) await this.#nextProgress();
  }

  /**
   * Sends a small message at once. Large ones are encoded one after the other, as fast as the client receives them.
   * @throws DisterError `DISTER_ERR_TOO_LARGE`, `DISTER_ERR_ACCOUNT`.
   */
  send(message: object, account: CallAccount): Promise<void> | undefined {
    if (!isSmall(message)) return this.#sendLarge(message, account);
    this.sendSmall(message);
    return undefined;
  }

  sendSmall(message: object): void {
    if (this.#frame === "") process.nextTick(this.#flush);
    else this.#frame += "\n";
    this.#frame += JSON.stringify(message);
    if (!this.#hasLines || this.#frame.length >= FRAME_CHARS) this.#flush();
  }

  #sendLarge(message: object, account: CallAccount): Promise<void> {
    const chars = charsOf(message);
    this.#waitingChars += chars;
    const sending = this.#lastLarge.then(async () => {
      try {
        while (this.#isOpen && this.#socket.bufferedAmount > BUFFERED_BYTES_MAX) await this.#nextProgress();
        if (!this.#isOpen) return;
        const parts = await encodeInSlices(message, this.#scheduler, account);
        if (this.#scheduler.isBusy) await this.#scheduler.next(account.caller);
        // Send the pending small messages first, because they can be earlier events of the same watch.
        this.#flush();
        await this.#writeParts(parts, account);
      } finally {
        this.#waitingChars -= chars;
        this.#sent();
      }
    });
    this.#lastLarge = sending.catch(() => undefined);
    return sending;
  }

  /** Sends the parts as one message. Resolves when the operating system has taken all of them, or the socket has closed. */
  async #writeParts(parts: readonly Uint8Array[], account: CallAccount): Promise<void> {
    for (const [at, part] of parts.entries()) {
      this.#largeBytes += part.length;
      this.#socket.send(part, { binary: false, fin: at === parts.length - 1 }, () => {
        this.#largeBytes -= part.length;
        account.progressed();
        this.#sent();
      });
    }
    while (this.#isOpen && this.#largeBytes > 0) await this.#nextProgress();
  }

  readonly #flush = (): void => {
    if (this.#frame === "") return;
    if (this.#isOpen) this.#socket.send(this.#frame, { binary: false }, this.#sent);
    this.#frame = "";
    this.#report();
  };

  #report(): void {
    this.#onUnsent(this.#isOpen ? Math.max(0, this.#socket.bufferedAmount - this.#largeBytes) : 0);
  }

  get #isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN;
  }

  #nextProgress(): Promise<void> {
    this.#progress ??= Promise.withResolvers();
    return this.#progress.promise;
  }

  readonly #sent = (): void => {
    this.#report();
    this.#progress?.resolve();
    this.#progress = undefined;
  };
}
