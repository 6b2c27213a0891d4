/** A part of a reply: text of its own, or bytes that it shares with other replies. */
export type Chunk = string | Uint8Array;

/** The chunks of a text for many readers. The fastest one encodes them, and all send the same bytes. */
export class SharedChunks {
  readonly #bytesMax: number;
  readonly #chunks: Uint8Array[] = [];
  #source: Iterator<Chunk, void> | undefined;
  #bytes = 0;
  #failure: unknown;
  /** `cut`: the rest is not shared, because the text is too long or its source has failed. */
  #state: "open" | "complete" | "cut" = "open";

  constructor(bytesMax = Number.POSITIVE_INFINITY) {
    this.#bytesMax = bytesMax;
  }

  /** @param own - the same chunks for every reader; only those of the first are generated, up to a cut. */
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
        return false;
      }
      this.#chunks.push(typeof value === "string" ? Buffer.from(value) : value);
    } catch (error) {
      [this.#state, this.#failure] = ["cut", error];
      return false;
    }
    this.#bytes += this.#chunks.at(-1)!.length;
    if (this.#bytes > this.#bytesMax) this.#state = "cut";
    return true;
  }
}

/** A large value that many replies include. It is encoded once in each format, and must not change. */
export class Shared<T> {
  readonly value: T;
  /** Estimated length in JSON. */
  readonly chars: number;
  /** Number of replies that have included it. */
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

  /** @param own - the value in this format, as for {@link SharedChunks.read}. */
  chunks(format: "json" | "events" | "bare", own: Generator<Chunk, void>): Generator<Chunk, void> {
    const chunks = this.#formats.get(format) ?? new SharedChunks();
    this.#formats.set(format, chunks);
    return chunks.read(own);
  }
}

/** Values by name, each for as long as something else refers to it. */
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
