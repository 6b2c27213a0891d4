import { Readable } from "node:stream";
import { sleep } from "@dister/model";
import { type Clock, DisterError, LIMITS, type Scheduler } from "@dister/types";
import { CHUNK_CHARS, charsOf, chunksOf, isSmall, jsonChunks } from "../dispatch/json-chunks.ts";

/** A reply without progress for this time is aborted if a new one needs its memory. */
const STALLED_MS = 1_000;
/** Memory for encoded bytes in the stream and the response, in addition to the values. */
const BUFFER_BYTES = 256 * 1024;
/** Limits a chunk of short texts that take long to find, such as the names of folders. */
const CHUNK_TEXTS = 200;
/** Time between two requests without room. Some must continue, because they displace the replies that are not read. */
const FULL_MS = 10;

interface Response {
  destroy(): unknown;
}

interface LargeReply {
  readonly response: Response;
  readonly bytes: number;
  progressAtMs: number;
}

/**
 * Encodes replies. A large one is encoded while its client reads it, in slices, and counts
 * towards `LIMITS.httpRepliesBytesMax` until then.
 */
export class LargeReplies {
  readonly #clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly #scheduler: Scheduler;
  readonly #bytesMax: number;
  readonly #active = new Set<LargeReply>();
  #bytes = 0;
  #lastTurn = Promise.resolve();

  constructor(
    parts: { clock: Pick<Clock, "nowMs" | "setTimer">; scheduler: Scheduler },
    bytesMax: number = LIMITS.httpRepliesBytesMax,
  ) {
    this.#clock = parts.clock;
    this.#scheduler = parts.scheduler;
    this.#bytesMax = bytesMax;
  }

  /**
   * @returns the JSON text of a small value, or a stream for a large one.
   * @throws DisterError `DISTER_ERR_BUSY` if there is not enough memory for a large one.
   */
  encode(value: unknown, response: Response): string | Readable {
    if (isSmall(value)) return JSON.stringify(value);
    const chunks = jsonChunks(value);
    const first = chunks.next().value ?? "";
    return first.length < CHUNK_CHARS ? first : this.#stream(first, chunks, response, charsOf(value));
  }

  /** Resolves when the node has time and memory for a reply that can be large: one change can wake thousands of requests. */
  async turn(): Promise<void> {
    await this.#scheduler.next();
    if (this.#hasRoom) return;
    this.#lastTurn = this.#lastTurn.then(() => (this.#hasRoom ? this.#scheduler.next() : sleep(this.#clock, FULL_MS)));
    await this.#lastTurn;
  }

  get #hasRoom(): boolean {
    return this.#bytes < this.#bytesMax / 2;
  }

  /** As {@link encode}, for the parts of a text. */
  join(texts: Iterable<string>, response: Response): string | Readable {
    const chunks = chunksOf(texts, CHUNK_TEXTS);
    const [first, second] = [chunks.next().value ?? "", chunks.next().value];
    return second === undefined ? first : this.#stream(first + second, chunks, response, first.length + second.length);
  }

  #stream(first: string, chunks: Iterator<string, void>, response: Response, bytes: number): Readable {
    const reply = this.#reserve(response, bytes + BUFFER_BYTES);
    const stream = Readable.from(this.#spread(first, chunks, reply), { objectMode: false });
    // The generator does not run at all if the client disconnects before the first chunk.
    return stream.once("close", () => this.#release(reply));
  }

  async *#spread(first: string, rest: Iterator<string, void>, reply: LargeReply): AsyncGenerator<string> {
    yield first;
    for (;;) {
      await this.#scheduler.next();
      reply.progressAtMs = this.#clock.nowMs();
      const { value, done } = rest.next();
      if (done === true) return;
      yield value;
    }
  }

  #reserve(response: Response, bytes: number): LargeReply {
    const nowMs = this.#clock.nowMs();
    while (this.#bytes > 0 && this.#bytes + bytes > this.#bytesMax) {
      const [slowest] = [...this.#active].sort((a, b) => a.progressAtMs - b.progressAtMs);
      if (slowest === undefined || nowMs - slowest.progressAtMs < STALLED_MS) {
        throw new DisterError("DISTER_ERR_BUSY", { what: "sending large replies", limit: `${this.#bytesMax} bytes` });
      }
      slowest.response.destroy();
      this.#release(slowest);
    }
    const reply = { response, bytes, progressAtMs: nowMs };
    this.#active.add(reply);
    this.#bytes += bytes;
    return reply;
  }

  #release(reply: LargeReply): void {
    if (this.#active.delete(reply)) this.#bytes -= reply.bytes;
  }
}
