import { crc32 } from "node:zlib";
import type { Scheduler } from "@dister/types";
import { LOG_START, NO_MEMBERSHIP, type StateDigest } from "@dister/types/internal";
import { encode } from "./codec/codec.ts";
import { STATE_HEAD } from "./core/state-head.ts";
import type { Table } from "./core/table.ts";
import type { State } from "./state.ts";
import { TABLES } from "./tables.ts";

/** Version of the digest algorithm. Increase it whenever the same state would get a different digest. */
const VERSION = 7;
/** Minimum number of entries between two digests. */
const ENTRIES_MIN = 256;
/** For each record in the state, this many entries pass between two digests. That keeps the cost of digests per entry constant. */
const ENTRIES_PER_RECORD = 4;
/** For each this many bytes of state, at least one entry passes between two digests. */
const BYTES_PER_ENTRY = 256;
/** How many digests are kept. It is enough to compare with members that are some seconds behind. */
const KEPT = 64;

/** A sequence of digests, of which only one is computed at a time. */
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
  /** The digests that are computed automatically, after a number of entries. */
  readonly #regular: Series = { kept: [], isRunning: false };
  /**
   * The checksums of the state (digests) that were computed because a `digest` command asked for them. They always cover all
   * tables. They are kept apart from the automatic digests, which are frequent and would displace them.
   */
  readonly #requested: Series = { kept: [], isRunning: false };

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** The newest digests, oldest first. */
  get all(): readonly StateDigest[] {
    return [...this.#regular.kept, ...this.#requested.kept].sort((a, b) => a.index - b.index);
  }

  /**
   * Call this after each applied entry. It starts a digest if one is requested or due, unless the previous digest is still being
   * computed.
   */
  applied(state: State, isRequested: boolean): void {
    const { index } = state.applied;
    if (isRequested) return void this.#compute(this.#requested, state, TABLES);
    if (index % ENTRIES_MIN !== 0) return;
    const entriesFor = (table: Table<State>) => (table.weight?.(state) ?? table.count(state)) * ENTRIES_PER_RECORD;
    const entries = TABLES.reduce((sum, table) => sum + (table.isHistory ? 0 : entriesFor(table)), 0);
    if (!isDue(index, Math.max(entries, state.ledger.total.bytes / BYTES_PER_ENTRY))) return;
    // History tables are included only when their own interval is due. They grow with every entry, and would otherwise postpone
    // all digests.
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
