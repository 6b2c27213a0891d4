import { crc32 } from "node:zlib";
import { LOG_START, NO_MEMBERSHIP, type Scheduler, type StateDigest } from "@dister/types";
import { encode } from "./codec/codec.ts";
import { STATE_HEAD } from "./core/state-head.ts";
import type { Table } from "./core/table.ts";
import type { State } from "./state.ts";
import { TABLES } from "./tables.ts";

/** Version of the digest; increases when equal states get a different one. */
const VERSION = 6;
/** Minimum number of entries between two digests. */
const ENTRIES_MIN = 256;
/** Entries per record between two digests, so that the cost per entry is constant. */
const ENTRIES_PER_RECORD = 4;
/** Bytes of the state that are read per entry. */
const BYTES_PER_ENTRY = 256;
/** Enough for members that are some seconds behind. */
const KEPT = 64;

/** Digests that are computed one at a time. */
interface Series {
  kept: readonly StateDigest[];
  isRunning: boolean;
}

/**
 * Digests of the state in memory at certain log indexes, which depend only on the state and the log, so that members can
 * compare them. They find differences that the checksums of the database do not, such as a flipped bit in memory.
 */
export class StateDigests {
  readonly #scheduler: Scheduler;
  /** Those that are due after a number of entries. */
  readonly #regular: Series = { kept: [], isRunning: false };
  /** Those of the command `digest`, which always cover all tables. Frequent regular ones must not displace them. */
  readonly #requested: Series = { kept: [], isRunning: false };

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** The newest digests, oldest first. */
  get all(): readonly StateDigest[] {
    return [...this.#regular.kept, ...this.#requested.kept].sort((a, b) => a.index - b.index);
  }

  /** Starts a digest if one is requested or due after an entry. A digest that takes too long replaces the next one. */
  applied(state: State, isRequested: boolean): void {
    const { index } = state.applied;
    if (isRequested) return void this.#compute(this.#requested, state, TABLES);
    if (index % ENTRIES_MIN !== 0) return;
    const entriesFor = (table: Table<State>) => (table.weight?.(state) ?? table.count(state)) * ENTRIES_PER_RECORD;
    const entries = TABLES.reduce((sum, table) => sum + (table.isHistory ? 0 : entriesFor(table)), 0);
    if (!isDue(index, Math.max(entries, state.ledger.total.bytes / BYTES_PER_ENTRY))) return;
    // A history that grows with every entry would postpone all digests if it counted like the other tables.
    const tables = TABLES.filter((table) => !table.isHistory || isDue(index, entriesFor(table)));
    void this.#compute(this.#regular, state, tables);
  }

  async #compute(series: Series, state: State, tables: readonly Table<State>[]): Promise<void> {
    if (series.isRunning) return;
    series.isRunning = true;
    const { applied, membership = NO_MEMBERSHIP } = state;
    // The position of the last restored snapshot differs between members.
    let hash = crc32(encode(STATE_HEAD, { ...state, membership, restoredFrom: LOG_START }));
    for (const ofTable of tables.map((table) => table.checksums(state))) {
      for (const summand of ofTable) {
        hash = (hash + summand) >>> 0;
        if (this.#scheduler.isBusy) await this.#scheduler.next();
      }
    }
    series.kept = [...series.kept, { version: VERSION, index: applied.index, hash }].slice(-KEPT);
    series.isRunning = false;
  }
}

/** Whether an index is a multiple of the first power of two that is at least `entriesMin`. */
function isDue(index: number, entriesMin: number): boolean {
  let interval = ENTRIES_MIN;
  while (interval < entriesMin) interval *= 2;
  return index % interval === 0;
}
