import { setImmediate as nextTurn } from "node:timers/promises";

/** About half a millisecond of reading or inserting rows: the longest delay for a heartbeat or a write. */
const ROWS_PER_TURN = 100;
const BYTES_PER_TURN = 64 * 1024;

/**
 * Divides work on many rows into turns of the event loop, by number and size instead of time, so that runs are
 * reproducible.
 */
export class TurnBudget {
  #rows = 0;
  #bytes = 0;

  /** Counts a row; returns true if this turn should end. */
  isOver(bytes: number): boolean {
    this.#rows++;
    this.#bytes += bytes;
    if (this.#rows < ROWS_PER_TURN && this.#bytes < BYTES_PER_TURN) return false;
    [this.#rows, this.#bytes] = [0, 0];
    return true;
  }

  /** Resolves in a later turn, after pending input. */
  async next(): Promise<void> {
    await nextTurn();
  }
}
