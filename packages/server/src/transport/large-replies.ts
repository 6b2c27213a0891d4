import { Readable } from "node:stream";
import { sleep } from "@dister/model";
import { type Clock, DisterError, LIMITS, type Scheduler } from "@dister/types";
import { charsOf, chunksOf, isSmall, jsonChunks } from "../dispatch/json-chunks.ts";
import { type Chunk, SharedChunks, WeakValues } from "../dispatch/shared.ts";

/** A reply without progress for this time is aborted if a new one needs its memory. */
const STALLED_MS = 1_000;
/** Memory for encoded bytes in the stream and the response, in addition to the values. */
const BUFFER_BYTES = 256 * 1024;
/** Limits a chunk of short texts that take long to find, such as the names of folders. */
const CHUNK_TEXTS = 200;
/** Time between two requests without room. Some must continue, because they displace the replies that are not read. */
const FULL_MS = 10;
/** Start of a text that its replies share: the largest value in base64. A listing can have any length. */
const SHARED_BYTES_MAX = 2 * LIMITS.valueBytesMax;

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
  readonly #texts = new WeakValues<SharedChunks>();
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
  encode(value: unknown, response: Response): Chunk | Readable {
    return isSmall(value) ? JSON.stringify(value) : this.#stream(jsonChunks(value), response, charsOf(value));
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

  /**
   * As {@link encode}, for the parts of a text.
   * @param name - texts with the same name are equal, and share their bytes.
   */
  join(texts: Iterable<string>, response: Response, name?: string): Chunk | Readable {
    const own = chunksOf(texts, CHUNK_TEXTS);
    if (name === undefined) return this.#stream(own, response, 0);
    const shared = this.#texts.get(name) ?? this.#texts.set(name, new SharedChunks(SHARED_BYTES_MAX));
    return this.#stream(shared.read(own), response, 0);
  }

  /** @param bytes - memory of the source of the chunks. */
  #stream(chunks: Iterator<Chunk, void>, response: Response, bytes: number): Chunk | Readable {
    const [first, second] = [chunks.next().value ?? "", chunks.next().value];
    if (second === undefined) return first;
    // Shared bytes need no buffer.
    const reply = this.#reserve(response, bytes + (typeof second === "string" ? BUFFER_BYTES : second.length));
    const stream = Readable.from(this.#spread([first, second], chunks, reply), { objectMode: false });
    // The generator does not run at all if the client disconnects before the first chunk.
    return stream.once("close", () => this.#release(reply));
  }

  async *#spread(first: Chunk[], rest: Iterator<Chunk, void>, reply: LargeReply): AsyncGenerator<Chunk> {
    yield* first;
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
