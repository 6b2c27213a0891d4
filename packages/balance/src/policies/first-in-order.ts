import type { Candidate } from "../candidate.ts";
import { PositionTree } from "./position-tree.ts";
import type { Draw, Entries, Entry, Strategy } from "./strategy.ts";

/**
 * Implements the policy `first`, which chooses the first eligible candidate in the list. With `tagOrder`, it prefers the
 * candidates whose tag comes earliest in `tagOrder`. Weights do not affect the order.
 */
export class FirstInOrder<T extends Candidate> implements Strategy<T> {
  readonly #ranks: ReadonlyMap<string, number>;
  #entries: Entries<T> = [];
  #order = new PositionTree("minimum", 0);

  constructor(tagOrder: readonly string[]) {
    // If a tag is repeated, its first position counts.
    this.#ranks = new Map([...new Set(tagOrder)].map((tag, rank) => [tag, rank]));
  }

  reset(entries: Entries<T>, capacity: number): void {
    this.#entries = entries;
    this.#order = new PositionTree("minimum", capacity);
  }

  changed(position: number): void {
    const entry = this.#entries[position];
    this.#order.set(position, entry && this.#rankOf(entry));
  }

  next(): Entry<T> | undefined {
    return this.#entries[this.#order.lowest()];
  }

  nextOf({ taken, explain }: Draw): Entry<T> | undefined {
    const first = this.next();
    if (first === undefined) return undefined;
    const order = this.#ranks.size === 0 ? "the list" : "the order of tags";
    explain?.(`${taken.size === 0 ? "first" : "next"} in ${order}`);
    this.#order.set(first.position);
    return first;
  }

  /** Returns the position in `tagOrder` of the candidate's earliest tag. A candidate with none of these tags ranks last. */
  #rankOf({ candidate }: Entry<T>): number {
    let best = this.#ranks.size;
    for (const tag of candidate.tags ?? []) best = Math.min(best, this.#ranks.get(tag) ?? best);
    return best;
  }
}
