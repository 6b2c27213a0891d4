/** Maximum number of open proposals that are measured, enough for a leader under load. Further proposals are not measured. */
const OPEN_MAX = 65_536;

/**
 * Measures the time from when the leader appends an entry to the log until that entry is committed. Entries are committed in
 * order, so a queue of their start times is sufficient.
 */
export class CommitTimes {
  readonly #done: (durationMs: number) => void;
  #open: { index: number; atMs: number }[] = [];
  /** Start of the queue. Earlier items are removed in batches. */
  #head = 0;

  constructor(done: (durationMs: number) => void) {
    this.#done = done;
  }

  proposed(index: number, nowMs: number): void {
    if (this.#open.length - this.#head < OPEN_MAX) this.#open.push({ index, atMs: nowMs });
  }

  committed(index: number, nowMs: number): void {
    while (this.#head < this.#open.length && this.#open[this.#head]!.index <= index) {
      this.#done(nowMs - this.#open[this.#head++]!.atMs);
    }
    if (this.#head < 1_024 && this.#head < this.#open.length) return;
    this.#open.splice(0, this.#head);
    this.#head = 0;
  }

  /**
   * Stops timing the log entries that are not committed yet. Called when this node loses leadership, because it is then unknown
   * whether they will be committed.
   */
  forget(): void {
    this.#open = [];
    this.#head = 0;
  }
}
