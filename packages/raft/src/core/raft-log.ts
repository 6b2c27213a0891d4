import { LIMITS, type LogEntry, type LogPosition, type LogStore } from "@dister/types";
import { invariant } from "@dister/types/internal";

/** The part of the log store that the core reads. */
export type LogReader = Pick<LogStore, "firstIndex" | "lastIndex" | "base" | "termAt" | "read">;

/** A write to the log store that is not durable yet. */
interface PendingWrite {
  readonly seq: number;
  /** The index of the last entry in this write. It is lowered when a later write overwrites some of these entries (scenario R9). */
  last: number;
}

/**
 * The stored log, followed by pending entries that are not passed to the log store yet.
 *
 *     store (durable) | store (writing)   | pending
 *     base ... durableIndex ...       pendingFrom ... lastIndex
 */
export class RaftLog {
  readonly #store: LogReader;
  #pending: LogEntry[] = [];
  #durableIndex: number;
  readonly #writes: PendingWrite[] = [];

  constructor(store: LogReader) {
    this.#store = store;
    this.#durableIndex = store.lastIndex();
  }

  get firstIndex(): number {
    return this.#store.firstIndex();
  }

  get base(): LogPosition {
    return this.#store.base();
  }

  get lastIndex(): number {
    return this.#pending.at(-1)?.index ?? this.#store.lastIndex();
  }

  get last(): LogPosition {
    const index = this.lastIndex;
    return { index, term: this.termAt(index)! };
  }

  /** Highest index that is durable on this node. */
  get durableIndex(): number {
    return this.#durableIndex;
  }

  /** The index of the first entry that has not been passed to the log store yet; infinity if there is none. */
  get pendingFrom(): number {
    return this.#pending[0]?.index ?? Number.POSITIVE_INFINITY;
  }

  get hasPending(): boolean {
    return this.#pending.length > 0;
  }

  termAt(index: number): number | undefined {
    const first = this.#pending[0]?.index;
    if (first !== undefined && index >= first) return this.#pending[index - first]?.term;
    return this.#store.termAt(index);
  }

  /** Returns true if the log has an entry with this index and term. */
  matches(position: LogPosition): boolean {
    return this.termAt(position.index) === position.term;
  }

  /** Returns true if a log that ends at `other` is at least as up to date as this one (Raft §5.4.1). */
  isUpToDate(other: LogPosition): boolean {
    const own = this.last;
    return other.term > own.term || (other.term === own.term && other.index >= own.index);
  }

  /**
   * Returns the last position at or before `index` whose term is at most `term`: the last point where two logs can
   * match.
   */
  lastIndexOfTermAtMost(index: number, term: number): LogPosition {
    let at = Math.min(index, this.lastIndex);
    while (at > this.base.index && this.termAt(at)! > term) at--;
    return { index: at, term: this.termAt(at) ?? 0 };
  }

  /**
   * Returns entries from..upTo within the byte limit and the size of one message. The result has at least one entry if
   * `from <= upTo` and the log still has `from`.
   */
  slice(from: number, upTo: number, bytesMax: number): LogEntry[] {
    const first = this.pendingFrom;
    const to = Math.min(upTo, from + LIMITS.appendEntriesMax - 1);
    if (from > to) return [];
    const stored = from < first ? this.#store.read(from, Math.min(to, first - 1), bytesMax) : [];
    if (stored.length > 0 && stored.at(-1)!.index < Math.min(to, first - 1)) return stored;
    let bytes = stored.reduce((sum, entry) => sum + entry.payload.length, 0);
    const entries = stored;
    for (let index = Math.max(from, first); index <= to; index++) {
      const entry = this.#pending[index - first];
      if (entry === undefined) break;
      bytes += entry.payload.length;
      if (entries.length > 0 && bytes > bytesMax) break;
      entries.push(entry);
    }
    return entries;
  }

  /** Appends entries. The first may replace a suffix if the caller has found a conflict. */
  append(entries: readonly LogEntry[]): void {
    const from = entries[0]?.index;
    if (from === undefined) return;
    invariant(from <= this.lastIndex + 1 && from > this.base.index, "an append starts within the log", from);
    this.#truncateFrom(from);
    const first = this.#pending[0]?.index ?? from;
    if (from <= first) this.#pending = [...entries];
    else {
      this.#pending.length = from - first;
      for (const entry of entries) this.#pending.push(entry);
    }
  }

  #truncateFrom(index: number): void {
    this.#durableIndex = Math.min(this.#durableIndex, index - 1);
    for (const write of this.#writes) write.last = Math.min(write.last, index - 1);
  }

  /**
   * Returns pending entries, up to the limit of one write. The caller passes them to the log store before the next
   * call.
   */
  takePending(seq: number): readonly LogEntry[] {
    const entries = this.#pending;
    this.#pending = entries.splice(LIMITS.appendEntriesMax);
    this.#writes.push({ seq, last: entries.at(-1)?.index ?? 0 });
    return entries;
  }

  /** Marks a write as durable. Writes become durable in order. */
  stored(seq: number): void {
    const write = this.#writes.shift();
    invariant(write?.seq === seq, `write ${seq} stored out of order`);
    this.#durableIndex = Math.max(this.#durableIndex, write.last);
  }

  /** Treats the log as empty and continuing after `position`, the last entry of a snapshot that was just installed. */
  resetTo(position: LogPosition): void {
    // No write of entries may be in progress, because its entries would count as durable after the reset. A write of only the
    // hard state is fine.
    invariant(
      this.#writes.every((write) => write.last === 0),
      "log reset during a write of entries",
    );
    this.#pending = [];
    this.#durableIndex = position.index;
  }
}
