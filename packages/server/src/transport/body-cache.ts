import { hash } from "node:crypto";
import { LIMITS } from "@dister/types";
import type { BodyKey } from "@dister/types/internal";
import { type CallAccount, GENERATED_BYTES } from "../dispatch/call-account.ts";
import { type Chunk, SharedChunks } from "../dispatch/shared.ts";

/** A longer body is not kept, and its replies share only its start. This covers the largest value in base64. */
const BODY_BYTES_MAX = 2 * LIMITS.valueBytesMax;
/** A longer name is replaced by its hash. */
const NAME_CHARS_MAX = 256;
/** Estimated memory of an entry with its key, and of a chunk, apart from their content. */
const ENTRY_BYTES = 1_024;
const CHUNK_BYTES = 256;

interface Entry {
  readonly name: string;
  readonly version: string;
  /** One piece, if the body is complete, and so short that it is sent at once. */
  body: SharedChunks | Uint8Array;
  bytes: number;
  readerCount: number;
}

/**
 * Keeps the latest encoded body for each name. Nothing is ever invalidated: each request first checks its rights and reads the
 * present state, and then gets a body only if that was made from the same sources.
 *
 * A body is shared from its first chunk on, because one change can wake thousands of requests before the first reply is complete.
 * It counts towards `LIMITS.replyCacheBytesMax` while it is listed, and while a reply still reads it. If slow readers use up the
 * limit, each further reply is encoded on its own.
 */
export class BodyCache {
  /** The listed entries by name, the least recently used first. */
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;
  /** A number for each source, so that an entry keeps no old state in memory. */
  readonly #sourceIds = new WeakMap<object, number>();
  #lastSourceId = 0;

  /** Returns a body that can be sent at once. A longer one is only available from {@link read}. */
  get(key: BodyKey): Uint8Array | undefined {
    const body = this.#use(key)?.body;
    return body instanceof Uint8Array ? body : undefined;
  }

  /**
   * Returns the chunks of a body, which is kept if a reply reads all of them.
   * @param own - as for {@link SharedChunks.read}.
   */
  read(key: BodyKey, own: Generator<Chunk, void>, account: Pick<CallAccount, "onSent">): IterableIterator<Chunk, void> {
    const entry = this.#use(key) ?? this.#add(key);
    if (entry === undefined) return own;
    if (entry.body instanceof Uint8Array) return [entry.body].values();
    entry.readerCount++;
    account.onSent(() => this.#leave(entry));
    return entry.body.read(own);
  }

  #use({ name, sources }: BodyKey): Entry | undefined {
    const entry = this.#entries.get(shortened(name));
    if (entry?.version !== this.#versionOf(sources)) return undefined;
    this.#entries.delete(entry.name);
    this.#entries.set(entry.name, entry);
    return entry;
  }

  #add(key: BodyKey): Entry | undefined {
    const name = shortened(key.name);
    this.#unlist(name);
    if (!this.#makeRoom()) return undefined;
    // A small chunk keeps a whole block of Node.js's pool in memory.
    const body = new SharedChunks((chunk) => this.#resize(entry, entry.bytes + CHUNK_BYTES + chunk.buffer.byteLength));
    const entry: Entry = { name, version: this.#versionOf(key.sources), body, bytes: ENTRY_BYTES, readerCount: 0 };
    this.#entries.set(name, entry);
    this.#bytes += entry.bytes;
    return entry;
  }

  #leave(entry: Entry): void {
    const isLast = --entry.readerCount === 0;
    if (this.#entries.get(entry.name) !== entry) {
      if (isLast) this.#bytes -= entry.bytes;
      return;
    }
    if (entry.body instanceof Uint8Array) return;
    const chunks = entry.body.complete;
    if (chunks === undefined) {
      if (isLast) this.#unlist(entry.name);
    } else if (chunks.reduce((sum, { length }) => sum + length, 0) <= GENERATED_BYTES) {
      // The second copy has memory of its own, outside the pool.
      entry.body = new Uint8Array(Buffer.concat(chunks));
      this.#resize(entry, ENTRY_BYTES + entry.body.length);
    }
  }

  /** @returns whether the body can grow further. */
  #resize(entry: Entry, bytes: number): boolean {
    // A stream can generate one more chunk after its connection has closed.
    if (entry.readerCount === 0 && this.#entries.get(entry.name) !== entry) return false;
    this.#bytes += bytes - entry.bytes;
    entry.bytes = bytes;
    return this.#makeRoom() && bytes <= BODY_BYTES_MAX;
  }

  #makeRoom(): boolean {
    for (const name of this.#entries.keys()) {
      if (this.#bytes <= LIMITS.replyCacheBytesMax) break;
      this.#unlist(name);
    }
    return this.#bytes <= LIMITS.replyCacheBytesMax;
  }

  #unlist(name: string): void {
    const entry = this.#entries.get(name);
    this.#entries.delete(name);
    if (entry?.readerCount === 0) this.#bytes -= entry.bytes;
  }

  #versionOf(sources: BodyKey["sources"]): string {
    return sources
      .map((source) => (typeof source === "object" ? `#${this.#idOf(source)}` : JSON.stringify(source)))
      .join();
  }

  #idOf(source: object): number {
    if (!this.#sourceIds.has(source)) this.#sourceIds.set(source, ++this.#lastSourceId);
    return this.#sourceIds.get(source)!;
  }
}

function shortened(name: string): string {
  return name.length <= NAME_CHARS_MAX ? name : hash("sha256", name);
}
