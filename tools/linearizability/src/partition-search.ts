import { noBits } from "./bits.ts";
import { type Chunk, type ChunkSizes, chunksOf } from "./chunk.ts";
import { type Budget, ChunkSearch, type Configuration, type Furthest } from "./chunk-search.ts";
import type { Model } from "./model.ts";
import type { Timeline } from "./timeline.ts";

/** Limits and division of a search. Only the budget can change a verdict. */
export interface SearchOptions {
  readonly budget: Budget;
  /** Records the order of every configuration; for small histories. */
  readonly tracing?: boolean;
  /**
   * A chunk whose final configurations are all found within this number of steps is sealed: it is not searched again,
   * and its memory is released.
   */
  readonly sealStepsMax?: number;
  readonly chunks?: ChunkSizes;
}

/** Chunks are small enough to be sealed in most cases, and large enough to profit from known configurations. */
const DEFAULTS = { tracing: false, sealStepsMax: 16_384, chunks: { eventsMin: 64, eventsMax: 512 } };

/** Verdict for one partition. `stuck` is the event that no order passes. */
export type PartitionVerdict<S, I, O> =
  | { readonly verdict: "linearizable" }
  | { readonly verdict: "undecided" }
  | { readonly verdict: "violation"; readonly stuck: Furthest<S, I, O> };

/**
 * Searches the chunks of a timeline in order. While all earlier chunks are sealed, a violation is found where it
 * occurs. After a chunk that is too wide to be sealed, the search backtracks between chunks.
 */
export class PartitionSearch<S, I, O> {
  readonly #model: Model<S, I, O>;
  readonly #timeline: Timeline<I, O>;
  readonly #budget: Budget;
  readonly #tracing: boolean;
  readonly #sealStepsMax: number;
  readonly #chunks: Generator<Chunk<I, O>, undefined>;
  /** Chunks that are not sealed, oldest first. */
  #levels: ChunkSearch<S, I, O>[] = [];

  constructor(model: Model<S, I, O>, timeline: Timeline<I, O>, options: SearchOptions) {
    const { budget, tracing, sealStepsMax, chunks } = { ...DEFAULTS, ...options };
    this.#model = model;
    this.#timeline = timeline;
    this.#budget = budget;
    this.#tracing = tracing;
    this.#sealStepsMax = sealStepsMax;
    this.#chunks = chunksOf(timeline, chunks);
  }

  run(): PartitionVerdict<S, I, O> {
    const { events, slotCount, openEntries } = this.#timeline;
    if (events.length === 0) return { verdict: "linearizable" };
    const state = this.#model.init();
    const done = noBits(slotCount);
    const used = noBits(openEntries.length);
    let initial: Configuration<S, I, O>[] = [{ state, done, used, last: undefined, trail: undefined }];
    for (;;) {
      const search = this.#openNext(initial);
      if (search.isLast || !this.#seal(search)) break;
      initial = search.takeFinals();
      if (initial.length === 0) return this.#violation();
      this.#levels = [];
    }
    return this.#backtrack();
  }

  #backtrack(): PartitionVerdict<S, I, O> {
    let depth = 0;
    for (;;) {
      const search = this.#levels[depth]!;
      const configuration = search.next(this.#budget);
      if (configuration !== undefined) {
        if (search.isLast) return { verdict: "linearizable" };
        depth++;
        const next = this.#levels[depth];
        if (next === undefined) this.#openNext([configuration]);
        else next.enter(configuration, this.#budget);
      } else if (this.#budget.stepsLeft <= 0) {
        return { verdict: "undecided" };
      } else if (depth === 0) {
        return this.#violation();
      } else {
        depth--;
      }
    }
  }

  #openNext(initial: readonly Configuration<S, I, O>[]): ChunkSearch<S, I, O> {
    const search = new ChunkSearch(this.#model, this.#chunks.next().value!, this.#tracing);
    for (const configuration of initial) search.enter(configuration, this.#budget);
    this.#levels.push(search);
    return search;
  }

  #seal(search: ChunkSearch<S, I, O>): boolean {
    const stepsLeft = Math.min(this.#sealStepsMax, this.#budget.stepsLeft);
    const allowance = { stepsLeft };
    const sealed = search.exhaust(allowance);
    this.#budget.stepsLeft -= stepsLeft - allowance.stepsLeft;
    return sealed;
  }

  /** The last level always has the latest event. */
  #violation(): PartitionVerdict<S, I, O> {
    return { verdict: "violation", stuck: this.#levels.at(-1)!.furthest! };
  }
}
