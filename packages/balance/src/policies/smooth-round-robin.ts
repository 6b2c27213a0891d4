import { PositionTree } from "./position-tree.ts";
import type { Draw, Entries, Entry, Strategy } from "./strategy.ts";

/**
 * The schedule of one candidate. Its next pick is due at `start + picks / weight`; adding to a running time instead would
 * accumulate rounding errors.
 */
interface Turn {
  readonly id: string;
  readonly weight: number;
  start: number;
  picks: number;
}

/**
 * After this many cycles, all times are shifted back to 0. Up to here, doubles are precise enough to order the turns of the
 * longest and heaviest list.
 */
const CYCLES_MAX = 1_024;

/**
 * Policy `round-robin`, smooth and weighted: in a cycle of as many picks as the sum of the weights, each candidate is chosen
 * exactly as often as its weight, spread over the cycle.
 *
 * Time is counted in cycles. A candidate is due every 1 / weight, and each pick takes the candidate that is due next (in a tie,
 * the first). When several are chosen at once, only the first uses up its turn; the others are the candidates due after it.
 * Otherwise a caller that uses the first and keeps the second as a fallback would only ever use two of four equal candidates.
 */
export class SmoothRoundRobin<T> implements Strategy<T> {
  #entries: Entries<T> = [];
  /** The schedule of each candidate, by position. */
  #turns: (Turn | undefined)[] = [];
  #due = new PositionTree("minimum", 0);
  /** When the last pick was due. */
  #now = 0;

  /**
   * Replaces the list of candidates. A candidate that was in the old list keeps its place in the round-robin schedule. In the
   * very first list, the first picks are staggered, so that candidates with low weights are not all due at once.
   */
  reset(entries: Entries<T>, capacity: number): void {
    const old = new Map(this.#turns.filter((turn) => turn !== undefined).map((turn) => [turn.id, turn]));
    this.#turns = entries.map((entry, position) => {
      if (entry === undefined || old.size > 0) return entry && old.get(entry.id);
      return this.#turnOf(entry, (position + 0.5) / entries.length);
    });
    this.#entries = entries;
    this.#due = new PositionTree("minimum", capacity);
  }

  /**
   * Updates the time at which the candidate at a position is next due to be picked. A new candidate waits for a whole interval,
   * which is 1 / weight. A candidate whose weight has changed waits for the same fraction of its new interval as was left of the
   * old one.
   */
  changed(position: number): void {
    const entry = this.#entries[position];
    let turn = this.#turns[position];
    if (entry?.weight !== turn?.weight) {
      turn = entry && this.#turnOf(entry, turn === undefined ? 1 : (dueAt(turn) - this.#now) * turn.weight);
    }
    this.#turns[position] = turn;
    this.#due.set(position, turn && dueAt(turn));
  }

  next(): Entry<T> | undefined {
    if (this.#now >= CYCLES_MAX) this.#rewind();
    const position = this.#due.lowest();
    const turn = this.#turns[position];
    if (turn === undefined) return undefined;
    this.#now = this.#due.total;
    turn.picks++;
    this.#due.set(position, dueAt(turn));
    return this.#entries[position];
  }

  nextOf({ taken, explain }: Draw): Entry<T> | undefined {
    const entry = taken.size === 0 ? this.next() : this.#entries[this.#due.lowest()];
    if (entry === undefined) return undefined;
    explain?.(`next in turn${taken.size === 0 ? "" : ", after the choices before"}`);
    this.#due.set(entry.position);
    return entry;
  }

  /**
   * Creates the round-robin schedule of a candidate, which is due to be picked once in every interval of 1 / weight.
   * @param wait - the fraction of that interval that passes before the first pick.
   */
  #turnOf({ id, weight }: Entry<T>, wait: number): Turn {
    return { id, weight, start: this.#now + wait / weight, picks: 0 };
  }

  #rewind(): void {
    this.#turns.forEach((turn, position) => {
      if (turn === undefined) return;
      turn.start = dueAt(turn) - this.#now;
      turn.picks = 0;
      this.#due.set(position, turn.start);
    });
    this.#now = 0;
  }
}

function dueAt({ start, picks, weight }: Turn): number {
  return start + picks / weight;
}
