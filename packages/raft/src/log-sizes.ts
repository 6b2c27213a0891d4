import type { LogEntry } from "@dister/types";

/** Payload bytes between two recorded positions ("marks"). Sizes are only accurate to this amount. */
const MARK_BYTES = 1024 * 1024;

interface Mark {
  readonly index: number;
  /** Payload bytes of all added entries up to this index. */
  readonly bytes: number;
}

/** Estimates the payload bytes in ranges of the log, for entries applied since the start. */
export class LogSizes {
  #marks: Mark[] = [];
  #total = 0;

  add(entries: readonly LogEntry[]): void {
    for (const { index, payload } of entries) {
      this.#total += payload.length;
      if (this.#total - (this.#marks.at(-1)?.bytes ?? 0) >= MARK_BYTES) this.#marks.push({ index, bytes: this.#total });
    }
  }

  /** Returns the approximate payload bytes of the entries after `index`, rounded down. */
  bytesAfter(index: number): number {
    return this.#total - this.#bytesUpTo(index);
  }

  /**
   * Returns the index from which the entries up to `index` add up to about `bytes`. Returns 0 if the known entries are smaller
   * than that.
   */
  startOfLast(bytes: number, index: number): number {
    const wanted = this.#bytesUpTo(index) - bytes;
    return this.#marks.findLast((mark) => mark.bytes <= wanted)?.index ?? 0;
  }

  /** Forgets the recorded sizes of the entries up to `index`, which were removed from the log. */
  compacted(index: number): void {
    const first = this.#marks.findIndex((mark) => mark.index > index);
    // One earlier mark remains, so that the bytes up to it are known.
    if (first > 1) this.#marks = this.#marks.slice(first - 1);
  }

  /** Returns the total payload bytes up to the first recorded position at or after `index`. */
  #bytesUpTo(index: number): number {
    return this.#marks.find((mark) => mark.index >= index)?.bytes ?? this.#total;
  }
}
