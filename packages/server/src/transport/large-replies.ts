import { Readable } from "node:stream";
import { sleep } from "@dister/model";
import { type AccountName, type Clock, LIMITS, type Scheduler } from "@dister/types";
import type { Accounts } from "../dispatch/accounts.ts";
import { type CallAccount, GENERATED_BYTES } from "../dispatch/call-account.ts";
import { chunksOf, isSmall, jsonChunks } from "../dispatch/json-chunks.ts";
import { type Chunk, SharedChunks, WeakValues } from "../dispatch/shared.ts";

/** Limits a chunk of short texts that take long to find, such as the names of folders. */
const CHUNK_TEXTS = 200;
/** Time between two requests without room. Some must continue, because they displace the replies that are not read. */
const FULL_MS = 10;
/** Start of a text that its replies share: the largest value in base64. A listing can have any length. */
const SHARED_BYTES_MAX = 2 * LIMITS.valueBytesMax;
/** A reply holds its first two chunks, the one that is being sent, and the next as text and as bytes. */
const CHUNK_COPIES = 5;

interface LargeRepliesParts {
  readonly clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly scheduler: Scheduler;
  readonly accounts: Accounts;
}

/** Encodes replies. A large one is encoded while its client reads it, in slices. */
export class LargeReplies {
  readonly #parts: LargeRepliesParts;
  readonly #texts = new WeakValues<SharedChunks>();
  /** The last request of each token that waits for room. Callers without one share a queue. */
  readonly #lastTurns = new Map<AccountName, Promise<void>>();

  constructor(parts: LargeRepliesParts) {
    this.#parts = parts;
  }

  /** @returns the JSON text of a small value, or a stream for a large one. */
  encode(value: unknown, account: CallAccount): Chunk | Readable {
    return isSmall(value) ? JSON.stringify(value) : this.#stream(jsonChunks(value), account);
  }

  /** Resolves when the node has time and memory for a reply that can be large: one change can wake thousands of requests. */
  async turn({ caller }: CallAccount): Promise<void> {
    const { scheduler, clock, accounts } = this.#parts;
    const { replyBytes } = accounts.budgets;
    const name = typeof caller === "string" ? caller : undefined;
    const hasRoom = (): boolean =>
      (name === undefined ? replyBytes.used : replyBytes.usedBy(name)) < replyBytes.allowedTo(caller) / 2;
    await scheduler.next(caller);
    if (hasRoom()) return;
    const last = this.#lastTurns.get(name) ?? Promise.resolve();
    const turn = last.then(() => (hasRoom() ? scheduler.next(caller) : sleep(clock, FULL_MS)));
    this.#lastTurns.set(name, turn);
    await turn;
    if (this.#lastTurns.get(name) === turn) this.#lastTurns.delete(name);
  }

  /**
   * As {@link encode}, for the parts of a text.
   * @param name - texts with the same name are equal, and share their bytes.
   */
  join(texts: Iterable<string>, account: CallAccount, name?: string): Chunk | Readable {
    const own = chunksOf(texts, CHUNK_TEXTS);
    if (name === undefined) return this.#stream(own, account);
    const shared = this.#texts.get(name) ?? this.#texts.set(name, new SharedChunks(SHARED_BYTES_MAX));
    return this.#stream(shared.read(own), account);
  }

  #stream(chunks: Iterator<Chunk, void>, account: CallAccount): Chunk | Readable {
    const [first, second] = [chunks.next().value ?? "", chunks.next().value];
    if (second === undefined) return first;
    const start = [first, second];
    const longest = start.reduce((counted, chunk) => countChunk(chunk, counted, account), 0);
    return Readable.from(this.#spread(start, chunks, account, longest), { objectMode: false });
  }

  async *#spread(
    first: Chunk[],
    rest: Iterator<Chunk, void>,
    account: CallAccount,
    longest: number,
  ): AsyncGenerator<Chunk> {
    yield* first;
    for (;;) {
      await this.#parts.scheduler.next(account.caller);
      account.progressed();
      const { value, done } = rest.next();
      if (done === true) return;
      if (account.isSending) longest = countChunk(value, longest, account);
      yield value;
    }
  }
}

/**
 * Counts a chunk that exceeds the buffers of a generated reply: one text of an adapter can have a whole value.
 * @returns the length of the longest counted chunk.
 */
function countChunk(chunk: Chunk, longest: number, account: CallAccount): number {
  if (typeof chunk !== "string" || chunk.length <= Math.max(longest, GENERATED_BYTES)) return longest;
  account.sending(CHUNK_COPIES * (chunk.length - longest));
  return chunk.length;
}
