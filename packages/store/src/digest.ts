import type { LogEntry, Scheduler, StateDigest } from "@dister/types";
import type { Table } from "./core/table.ts";
import { bytesOfState, type State } from "./state.ts";
import { TABLES } from "./tables.ts";

/** Version of the digest; increases when equal states get a different one. */
const VERSION = 4;
/** Minimum number of entries between two digests. */
const ENTRIES_MIN = 256;
/** Entries per record between two digests, so that the cost per entry is constant. */
const ENTRIES_PER_RECORD = 4;
/** Bytes of the state that are read per entry. */
const BYTES_PER_ENTRY = 256;
/** Enough for members that are some seconds behind. */
const KEPT = 64;

/**
 * Digests of the tables at certain log indexes, which depend only on the state, so that members can compare them. They find
 * differences that the checksums of rows do not, such as a flipped bit in memory.
 */
export class StateDigests {
  readonly #scheduler: Scheduler;
  #computed: readonly StateDigest[] = [];
  #isRunning = false;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** The newest digests, oldest first. */
  get all(): readonly StateDigest[] {
    return this.#computed;
  }

  /** Divides consecutive entries after each index with a possible digest. */
  divide(entries: readonly LogEntry[]): (readonly LogEntry[])[] {
    const parts: LogEntry[][] = [];
    for (let from = 0; from < entries.length; from += parts.at(-1)!.length) {
      parts.push(entries.slice(from, from + ENTRIES_MIN - ((entries[from]!.index - 1) % ENTRIES_MIN)));
    }
    return parts;
  }

  /** Starts a digest if one is due at the applied index. A digest that takes too long replaces the next one. */
  applied(state: State): void {
    const { index } = state.applied;
    if (index % ENTRIES_MIN !== 0 || this.#isRunning) return;
    const entriesFor = (table: Table<State>) => (table.weight?.(state) ?? table.count(state)) * ENTRIES_PER_RECORD;
    const entries = TABLES.reduce((sum, table) => sum + (table.isHistory ? 0 : entriesFor(table)), 0);
    if (!isDue(index, Math.max(entries, bytesOfState(state) / BYTES_PER_ENTRY))) return;
    // A history that grows with every entry would postpone all digests if it counted like the other tables.
    const tables = TABLES.filter((table) => !table.isHistory || isDue(index, entriesFor(table)));
    const checksums = tables.map((table) => table.checksums(state));
    this.#isRunning = true;
    void this.#compute(index, checksums);
  }

  async #compute(index: number, checksums: readonly Iterable<number>[]): Promise<void> {
    let hash = 0;
    for (const ofTable of checksums) {
      for (const summand of ofTable) {
        hash = (hash + summand) >>> 0;
        if (this.#scheduler.isBusy) await this.#scheduler.next();
      }
    }
    this.#computed = [...this.#computed, { version: VERSION, index, hash }].slice(-KEPT);
    this.#isRunning = false;
  }
}

/** Whether an index is a multiple of the first power of two that is at least `entriesMin`. */
function isDue(index: number, entriesMin: number): boolean {
  let interval = ENTRIES_MIN;
  while (interval < entriesMin) interval *= 2;
  return index % interval === 0;
}
