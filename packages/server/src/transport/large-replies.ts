import { Readable } from "node:stream";
import type { Clock, Scheduler } from "@dister/types";
import type { AccountName, BodyKey } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Accounts } from "../dispatch/accounts.ts";
import { type CallAccount, GENERATED_BYTES, SMALL_REPLY_BYTES } from "../dispatch/call-account.ts";
import { chunksOf, isSmall, jsonChunks } from "../dispatch/json-chunks.ts";
import type { Chunk } from "../dispatch/shared.ts";
import { BodyCache } from "./body-cache.ts";

/**
 * Maximum number of texts in one chunk. It bounds the work for short texts that take long to find, such as the names of folders.
 */
const CHUNK_TEXTS = 200;
/**
 * While reply memory is short, one waiting request continues every this many milliseconds. Some must continue, so that they
 * displace replies that nobody reads.
 */
const FULL_MS = 10;
/** How many chunks a reply holds in memory: its first two, the one being sent, and the next one as text and as bytes. */
const CHUNK_COPIES = 5;

interface LargeRepliesParts {
  readonly clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly scheduler: Scheduler;
  readonly accounts: Accounts;
}

/** Encodes replies. A large one is encoded while its client reads it, in slices. */
export class LargeReplies {
  readonly #parts: LargeRepliesParts;
  readonly cache = new BodyCache();
  /**
   * Requests queue up while large replies use too much memory. This holds the last request in the queue of each token. Callers
   * without a token share one queue.
   */
  readonly #lastTurns = new Map<AccountName, Promise<void>>();

  constructor(parts: LargeRepliesParts) {
    this.#parts = parts;
  }

  /** @returns the JSON text of a small value, or a stream for a large one. */
  encode(value: unknown, account: CallAccount, key?: BodyKey): Chunk | Readable {
    if (key !== undefined) return this.#stream(this.cache.read(key, jsonChunks(value), account), account);
    return isSmall(value) ? JSON.stringify(value) : this.#stream(jsonChunks(value), account);
  }

  /**
   * Resolves when the node has time and memory for a potentially large reply. One change can wake thousands of requests at once.
   */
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

  /** As {@link encode}, for the parts of a text. */
  join(texts: Iterable<string>, account: CallAccount, key?: BodyKey): Chunk | Readable {
    const own = chunksOf(texts, CHUNK_TEXTS);
    return this.#stream(key === undefined ? own : this.cache.read(key, own, account), account);
  }

  hasSmallBody(key: BodyKey): boolean {
    const cached = this.cache.get(key);
    return cached !== undefined && cached.length <= SMALL_REPLY_BYTES;
  }

  #stream(chunks: Iterator<Chunk, void>, account: CallAccount): Chunk | Readable {
    const first = chunks.next().value ?? "";
    const second = chunks.next().value;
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
    // Remove each chunk from the list, so that it is freed once it is sent.
    while (first.length > 0) yield first.shift()!;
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
 * Reserves memory for a chunk that exceeds the usual buffers of a generated reply. This happens when one text of an adapter
 * contains a whole value.
 * @returns the length of the longest counted chunk.
 */
function countChunk(chunk: Chunk, longest: number, account: CallAccount): number {
  if (typeof chunk !== "string" || chunk.length <= Math.max(longest, GENERATED_BYTES)) return longest;
  account.sending(CHUNK_COPIES * (chunk.length - longest));
  return chunk.length;
}

/** Reserves the memory of an encoded body. @throws DisterError `DISTER_ERR_ACCOUNT`. */
export function reservePayload(payload: Chunk | Readable, account: CallAccount): void {
  const bytes = payload instanceof Readable ? GENERATED_BYTES : payload.length;
  if (bytes > SMALL_REPLY_BYTES) account.sending(bytes);
}
