import type { Socket } from "node:net";
import type { Chance } from "../chance.ts";
import type { Direction, Links } from "./link.ts";

/** Limit of pending bytes. Above it, the pipe stops reading, so that the send buffer fills as with a real slow link. */
const WAITING_BYTES_MAX = 1024 * 1024;

type Piece = { readonly kind: "bytes"; readonly bytes: Buffer } | { readonly kind: "end" } | { readonly kind: "reset" };

interface PipeParts {
  readonly from: Socket;
  readonly to: Socket;
  readonly links: Links;
  readonly direction: Direction;
  /** The port that was dialed; absent for the way back. */
  readonly port?: number;
  readonly chance: Chance;
}

/** One direction of a connection: copies from one socket to the other, in order, with the faults of the link. */
export class Pipe {
  readonly #parts: PipeParts;
  readonly #waiting: { piece: Piece; dueMs: number }[] = [];
  #waitingBytes = 0;
  #lastDueMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #ended = false;

  constructor(parts: PipeParts) {
    this.#parts = parts;
    const { from, to, links } = parts;
    from.on("data", (bytes: Buffer) => this.#take({ kind: "bytes", bytes }));
    from.on("end", () => this.#take({ kind: "end" }));
    from.on("error", () => this.#take({ kind: "reset" }));
    from.on("close", () => this.#take({ kind: "end" }));
    to.on("drain", () => this.#flush());
    const unsubscribe = links.onChange(() => this.#flush());
    to.on("close", () => {
      unsubscribe();
      clearTimeout(this.#timer);
      this.#waiting.length = 0;
    });
  }

  /** Passes bytes that were read before the pipe was created. */
  take(bytes: Buffer): void {
    this.#take({ kind: "bytes", bytes });
  }

  #take(piece: Piece): void {
    if (this.#ended || this.#parts.to.destroyed) return;
    if (piece.kind !== "bytes") this.#ended = true;
    const { links, direction, chance, from } = this.#parts;
    const { delayMs, jitterMs, bytesPerSecond } = links.state(direction);
    const length = piece.kind === "bytes" ? piece.bytes.length : 0;
    const jitter = jitterMs === 0 ? 0 : chance.integer(0, Math.round(jitterMs));
    const sentMs = Math.max(performance.now(), bytesPerSecond === Number.POSITIVE_INFINITY ? 0 : this.#lastDueMs);
    this.#lastDueMs = Math.max(this.#lastDueMs, sentMs + delayMs + jitter + (1_000 * length) / bytesPerSecond);
    this.#waiting.push({ piece, dueMs: this.#lastDueMs });
    this.#waitingBytes += length;
    if (this.#waitingBytes > WAITING_BYTES_MAX) from.pause();
    this.#flush();
  }

  #flush(): void {
    clearTimeout(this.#timer);
    const { to, from, links, direction, port } = this.#parts;
    const { cut, packetBytesMax, delayMs, jitterMs, bytesPerSecond } = links.state(direction, port);
    // The backlog of a slow link ends with the fault.
    const isSlow = delayMs + jitterMs > 0 || bytesPerSecond < Number.POSITIVE_INFINITY;
    if (!isSlow) this.#lastDueMs = 0;
    while (this.#waiting.length > 0) {
      if (to.destroyed || to.writableNeedDrain || cut) return;
      const [next] = this.#waiting as [{ piece: Piece; dueMs: number }];
      if (next.piece.kind === "bytes" && next.piece.bytes.length > packetBytesMax) return;
      const leftMs = isSlow ? next.dueMs - performance.now() : 0;
      if (leftMs > 0) {
        this.#timer = setTimeout(() => this.#flush(), leftMs);
        return;
      }
      this.#waiting.shift();
      this.#pass(next.piece);
    }
    if (from.isPaused() && !from.destroyed) from.resume();
  }

  #pass(piece: Piece): void {
    const { to } = this.#parts;
    if (piece.kind === "end") to.end();
    else if (piece.kind === "reset") to.resetAndDestroy();
    else {
      this.#waitingBytes -= piece.bytes.length;
      to.write(piece.bytes);
    }
  }
}
