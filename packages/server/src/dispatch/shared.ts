/** A part of a reply: either text that belongs to this reply alone, or bytes that are shared with other replies. */
export type Chunk = string | Uint8Array;

/**
 * Lets many readers send the same text, which is encoded only once. The reader that is furthest ahead generates the next chunk,
 * and all readers send the same bytes.
 */
export class SharedChunks {
  readonly #onChunk: (chunk: Uint8Array) => boolean;
  readonly #chunks: Uint8Array[] = [];
  #source: Iterator<Chunk, void> | undefined;
  #failure: unknown;
  /**
   * `open`: more chunks can follow. `complete`: all chunks are stored. `cut`: the text is too long or its source has failed, so
   * each reader generates the rest itself.
   */
  #state: "open" | "complete" | "cut" = "open";

  /** @param onChunk - gets each stored chunk, and returns whether there is room for more. */
  constructor(onChunk: (chunk: Uint8Array) => boolean = () => true) {
    this.#onChunk = onChunk;
  }

  /** All chunks, once the whole text is stored. */
  get complete(): readonly Uint8Array[] | undefined {
    return this.#state === "complete" ? this.#chunks : undefined;
  }

  /**
   * Yields all chunks of the shared text.
   * @param own - the reader's own generator. Every reader's generator must yield the same chunks. Only the first reader's
   * generator runs, unless the text is too long to be shared or that generator fails.
   */
  *read(own: Generator<Chunk, void>): Generator<Chunk, void> {
    this.#source ??= own;
    let count = 0;
    while (count < this.#chunks.length || this.#extend(this.#source)) yield this.#chunks[count++]!;
    if (this.#state === "complete") return;
    if (this.#failure !== undefined && own === this.#source) throw this.#failure;
    let skipped = own === this.#source ? count : 0;
    for (const chunk of own) yield skipped++ < count ? "" : chunk;
  }

  #extend(source: Iterator<Chunk, void>): boolean {
    if (this.#state !== "open") return false;
    try {
      const { value, done } = source.next();
      if (done === true) {
        this.#state = "complete";
        // A finished generator can still refer to its arguments.
        this.#source = [].values();
        return false;
      }
      this.#chunks.push(typeof value === "string" ? Buffer.from(value) : value);
    } catch (error) {
      this.#state = "cut";
      this.#failure = error;
      return false;
    }
    if (!this.#onChunk(this.#chunks.at(-1)!)) this.#state = "cut";
    return true;
  }
}

/** A large value that many replies include. It is encoded once in each format, and must not change. */
export class Shared<T> {
  readonly value: T;
  /** Estimated length in JSON. */
  readonly chars: number;
  /** The number of replies that have included this value. */
  replyCount = 0;
  readonly #formats = new Map<string, SharedChunks>();

  constructor(value: T, chars: number) {
    this.value = value;
    this.chars = chars;
  }

  addReply(): this {
    this.replyCount++;
    return this;
  }

  /**
   * Yields the shared chunks of the value in one format.
   * @param own - generates the value in this format, as for {@link SharedChunks.read}.
   */
  chunks(format: "json" | "events" | "bare", own: Generator<Chunk, void>): Generator<Chunk, void> {
    const chunks = this.#formats.getOrInsertComputed(format, () => new SharedChunks());
    return chunks.read(own);
  }
}

/** A map with weak values: an entry lasts only as long as something else refers to its value. */
export class WeakValues<T extends object> {
  readonly #values = new Map<string, WeakRef<T>>();
  readonly #collected = new FinalizationRegistry<string>((name) => {
    if (this.get(name) === undefined) this.#values.delete(name);
  });

  get(name: string): T | undefined {
    return this.#values.get(name)?.deref();
  }

  set(name: string, value: T): T {
    this.#values.set(name, new WeakRef(value));
    this.#collected.register(value, name);
    return value;
  }
}
