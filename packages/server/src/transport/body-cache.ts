import { type BodyKey, LIMITS } from "@dister/types/internal";
import { type Chunk, SharedChunks, WeakValues } from "../dispatch/shared.ts";

/** The most memory for the bodies of one port. */
export const CACHE_BYTES_MAX = 8 << 20;
/** A longer body is not kept, and its replies share only its start. This covers the largest value in base64. */
const BODY_BYTES_MAX = 2 * LIMITS.valueBytesMax;
/** Estimated memory of an entry, apart from its key and its body. */
const ENTRY_BYTES = 512;

interface Entry {
  readonly version: string;
  readonly body: Uint8Array;
  readonly bytes: number;
}

/**
 * Keeps the latest encoded body for each name. Nothing is ever invalidated: each request first checks its rights and reads the
 * present state, and then gets a body only if that was made from the same sources.
 */
export class BodyCache {
  /** By name, the least recently used first. */
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;
  /** The bodies that are being encoded. One change can wake thousands of requests before the first reply is complete. */
  readonly #unfinished = new WeakValues<SharedChunks>();
  /** A number for each source, so that an entry keeps no old state in memory. */
  readonly #sourceIds = new WeakMap<object, number>();
  #lastSourceId = 0;

  get({ name, sources }: BodyKey): Uint8Array | undefined {
    const entry = this.#entries.get(name);
    if (entry?.version !== this.#versionOf(sources)) return undefined;
    this.#entries.delete(name);
    this.#entries.set(name, entry);
    return entry.body;
  }

  /** Yields the chunks of a body, and keeps it once it is complete. @param own - as for {@link SharedChunks.read}. */
  *fill({ name, sources }: BodyKey, own: Generator<Chunk, void>): Generator<Chunk, void> {
    const version = this.#versionOf(sources);
    const id = `${version}\n${name}`;
    const shared = this.#unfinished.get(id) ?? this.#unfinished.set(id, new SharedChunks(BODY_BYTES_MAX));
    yield* shared.read(own);
    if (shared.complete !== undefined && this.#entries.get(name)?.version !== version)
      this.#keep(name, version, shared.complete);
  }

  #keep(name: string, version: string, chunks: readonly Uint8Array[]): void {
    // The second copy has memory of its own. A small buffer would keep a block of Node.js's pool alive.
    const body = new Uint8Array(Buffer.concat(chunks));
    const bytes = ENTRY_BYTES + 2 * (name.length + version.length) + body.length;
    this.#remove(name);
    this.#entries.set(name, { version, body, bytes });
    this.#bytes += bytes;
    while (this.#bytes > CACHE_BYTES_MAX) this.#remove(this.#entries.keys().next().value!);
  }

  #remove(name: string): void {
    this.#bytes -= this.#entries.get(name)?.bytes ?? 0;
    this.#entries.delete(name);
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
