import type { LogEntry } from "@dister/types";
import { invariant } from "@dister/types/internal";

/** Overhead of an entry: its objects, and the unused parts of the buffers that its payload retains. */
const ENTRY_COST_BYTES = 1_024;
/**
 * Maximum number of cached entries. With more, small entries would survive two garbage collections, which costs more than
 * rereading a few.
 */
const ENTRIES_MAX = 1_024;

/** The newest entries of the log, without a gap, up to its last index. */
export class EntryCache {
  readonly #bytesMax: number;
  #entries: (LogEntry | undefined)[] = [];
  /** Number of removed entries at the start of the array. */
  #dropped = 0;
  #bytes = 0;
  #next: number;

  constructor(nextIndex: number, bytesMax: number) {
    this.#next = nextIndex;
    this.#bytesMax = bytesMax;
  }

  /** Index of the first cached entry, or the next index of the log if the cache is empty. */
  get firstIndex(): number {
    return this.#next - this.length;
  }

  get length(): number {
    return this.#entries.length - this.#dropped;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get(index: number): LogEntry | undefined {
    const at = index - this.firstIndex;
    return at < 0 ? undefined : this.#entries[this.#dropped + at];
  }

  /** Returns the entries `from` to `to`, which must be cached. */
  slice(from: number, to: number): LogEntry[] {
    const at = this.#dropped + from - this.firstIndex;
    return this.#entries.slice(at, at + to - from + 1) as LogEntry[];
  }

  push(entry: LogEntry): void {
    invariant(entry.index === this.#next, "the cache has no gap");
    this.#entries.push(entry);
    this.#bytes += costOf(entry);
    this.#next++;
  }

  /** Removes the entries from `index` on; the next pushed entry must have `index`. */
  truncateFrom(index: number): void {
    while (this.length > 0 && this.#next > index) {
      this.#bytes -= costOf(this.#entries.pop()!);
      this.#next--;
    }
    this.#next = index;
  }

  /** Removes old entries until the size is within the limit. Entries from `pendingFrom` on stay: they are not on disk yet. */
  trim(pendingFrom: number): void {
    let first = this.firstIndex;
    while ((this.#bytes > this.#bytesMax || this.length > ENTRIES_MAX) && first < pendingFrom && this.length > 0) {
      this.#bytes -= costOf(this.#entries[this.#dropped]!);
      this.#entries[this.#dropped++] = undefined;
      first++;
    }
    if (this.#dropped < 1024 || this.#dropped * 2 < this.#entries.length) return;
    this.#entries = this.#entries.slice(this.#dropped);
    this.#dropped = 0;
  }
}

function costOf(entry: LogEntry): number {
  return entry.payload.length + ENTRY_COST_BYTES;
}
