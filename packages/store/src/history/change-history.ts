import { type ChangeEvent, type Changes, LIMITS, type LogId } from "@dister/types";

/**
 * Maximum number of characters of keys and values in the history, because few large values use as much memory as many
 * small ones.
 */
const HISTORY_CHARS_MAX = 32 * 1024 * 1024;
/** Size of the objects for the change of an instance, in characters. */
const INSTANCE_WEIGHT = 100;

/** The difference between the history and its saved copy. Events are numbered from 0, in the order of the log. */
export interface UnsavedHistory {
  /** The history is complete after this log id. */
  readonly oldest: LogId;
  /** Numbers of the saved events that were removed: `from` and higher, below `to`. */
  readonly removed: { readonly from: number; readonly to: number };
  readonly added: readonly ChangeEvent[];
  /** Number of the first added event. */
  readonly addedFrom: number;
}

/** The newest events, limited by number and size. */
export class ChangeHistory {
  /** Oldest first, starting at `#first`; complete after `#oldest` up to `#newest`. */
  readonly #events: (ChangeEvent | undefined)[] = [];
  #first = 0;
  /** Number of the event at position 0. */
  #dropped = 0;
  #oldest: LogId = 0;
  #newest: LogId = 0;
  #chars = 0;
  #saved = { from: 0, to: 0 };

  /** Log id up to which events were added. */
  get newest(): LogId {
    return this.#newest;
  }

  /** Adds all events up to `throughLogId`, in log order. */
  add(events: readonly ChangeEvent[], throughLogId: LogId): void {
    for (const event of events) {
      this.#events.push(event);
      this.#chars += weightOf(event);
    }
    this.#newest = throughLogId;
    this.#compact();
  }

  /** Removes all events: the history starts after this log id. */
  clear(logId: LogId): void {
    while (this.#first < this.#events.length) this.#removeOldest();
    this.#oldest = logId;
    this.#newest = logId;
  }

  /** Fills a new history with its saved copy, which is complete up to `newest`. */
  restore({ oldest, added, addedFrom }: Omit<UnsavedHistory, "removed">, newest: LogId): void {
    this.#oldest = oldest;
    this.#dropped = addedFrom;
    this.add(added, newest);
  }

  /** Returns what an empty copy lacks. */
  all(): UnsavedHistory {
    return this.#unsaved({ from: 0, to: 0 });
  }

  /** Returns what a copy lacks that has the results of all earlier calls. */
  takeUnsaved(): UnsavedHistory {
    const unsaved = this.#unsaved(this.#saved);
    this.#saved = { from: this.#dropped + this.#first, to: this.#dropped + this.#events.length };
    return unsaved;
  }

  #unsaved(saved: UnsavedHistory["removed"]): UnsavedHistory {
    const first = this.#dropped + this.#first;
    const addedFrom = Math.max(first, saved.to);
    const added = this.#events.slice(addedFrom - this.#dropped) as ChangeEvent[];
    return { oldest: this.#oldest, removed: { from: saved.from, to: Math.min(first, saved.to) }, added, addedFrom };
  }

  /** As `StateReader.changesSince`. */
  since(logId: LogId, limit: number, hasKey?: (key: string) => boolean): Changes {
    if (logId < this.#oldest) return { compacted: true, oldestLogId: this.#oldest };
    const events = this.#events;
    const start = this.#firstAfter(logId);
    let end = events.length;
    if (end - start > limit) {
      // Up to the entry that exceeds the limit, but at least one entry.
      end = this.#firstAfter(Math.max(events[start]!.logId, events[start + limit]!.logId - 1));
    }
    const throughLogId = end < events.length ? events[end - 1]!.logId : Math.max(logId, this.#newest);
    const found: ChangeEvent[] = [];
    for (let at = start; at < end; at++) {
      const event = events[at]!;
      if (event.type !== "kv" || hasKey?.(event.key) !== false) found.push(event);
    }
    return { compacted: false, events: found, throughLogId };
  }

  #removeOldest(): void {
    this.#chars -= weightOf(this.#events[this.#first]!);
    this.#events[this.#first++] = undefined;
  }

  /** Removes the oldest entries. */
  #compact(): void {
    const events = this.#events;
    while (events.length - this.#first > LIMITS.changesRetainedMax || this.#chars > HISTORY_CHARS_MAX) {
      this.#oldest = events[this.#first]!.logId;
      while (events[this.#first]?.logId === this.#oldest) this.#removeOldest();
    }
    // Remove the unused half at once: moving the rest after every batch would cost more than the batch.
    if (this.#first * 2 > this.#events.length) {
      this.#events.splice(0, this.#first);
      this.#dropped += this.#first;
      this.#first = 0;
    }
  }

  #firstAfter(logId: LogId): number {
    let low = this.#first;
    let high = this.#events.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#events[middle]!.logId <= logId) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function weightOf(event: ChangeEvent): number {
  if (event.type === "kv") {
    return event.key.length + (event.record?.value.length ?? 0) + (event.previous?.value.length ?? 0);
  }
  if (event.type === "lease" || event.type === "members") return 0;
  if (event.type === "lock") return event.name.length + (event.lock?.claims.length ?? 0) * 100;
  // A new version of an instance is part of the state, or the previous one of a later event.
  return event.instances.reduce((sum, { previous }) => sum + INSTANCE_WEIGHT + charsIn(previous), event.name.length);
}

/** Characters of all texts in a record. */
function charsIn(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return 0;
  let chars = 0;
  for (const field in value) chars += field.length + charsIn((value as Record<string, unknown>)[field]);
  return chars;
}
