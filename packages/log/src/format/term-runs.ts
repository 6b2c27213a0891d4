/** Terms of consecutive entries, stored as runs. Terms never decrease with the index. */
export class TermRuns {
  readonly #from: number[] = [];
  readonly #term: number[] = [];

  /** Sets the term of the entries from `index` on. */
  push(index: number, term: number): void {
    if (this.#term.at(-1) === term) return;
    this.#from.push(index);
    this.#term.push(term);
  }

  /** Removes the entries from `index` on. */
  truncateFrom(index: number): void {
    while (this.#from.length > 0 && this.#from.at(-1)! >= index) {
      this.#from.pop();
      this.#term.pop();
    }
  }

  /** Term of an entry; undefined before the first one. */
  at(index: number): number | undefined {
    let low = 0;
    let high = this.#from.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#from[middle]! <= index) low = middle + 1;
      else high = middle;
    }
    return this.#term[low - 1];
  }
}

/**
 * Finds the indexes at which the Raft term changes among the log entries `first` to `last`. A binary search is enough, because if
 * two entries have the same term, so do all entries between them.
 * @param termOf - reads the term of one entry.
 */
export function runsBetween(first: number, last: number, termOf: (index: number) => number): TermRuns {
  const runs = new TermRuns();
  const fill = (low: number, lowTerm: number, high: number, highTerm: number): void => {
    if (lowTerm === highTerm) return;
    if (high - low === 1) {
      runs.push(high, highTerm);
      return;
    }
    const middle = Math.floor((low + high) / 2);
    const term = termOf(middle);
    fill(low, lowTerm, middle, term);
    fill(middle, term, high, highTerm);
  };
  const firstTerm = termOf(first);
  runs.push(first, firstTerm);
  if (last > first) fill(first, firstTerm, last, termOf(last));
  return runs;
}
