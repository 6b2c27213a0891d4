import { type ChangeEvent, type Changes, LIMITS, type LogId } from "@dister/types";
import { contentBytes, textBytes } from "../core/ledger.ts";
import { gapsFor, isDeletion, withoutDeletedValue } from "./deletions.ts";

/** Events are saved in database rows ("parts") of about this size. One row per event would double the cost of a checkpoint. */
const PART_BYTES = 128 * 1024;
/** Estimated memory of a key or lock event with its records, and of one claim of a lock. Strings are counted separately. */
const EVENT_BYTES = 400;
const CLAIM_BYTES = 100;
/** Estimated memory overhead of an object or a string, and of one field or array element. */
const HEAD_BYTES = 24;
const FIELD_BYTES = 8;
/**
 * Estimated memory overhead of one entry of `meta`. It is higher than for a field, because other objects do not share the entry's
 * name.
 */
const META_ENTRY_BYTES = 60;
/**
 * When deletion events exceed their budget, they are reduced to this size, so that the next deletions do not trigger the same
 * work again.
 */
const SHRUNK_BYTES = 0.75 * LIMITS.changesRetainedBytesMax;
/** The deletions of a new entry are kept in preference to older deletions, as long as they are no larger than this. */
const BURST_BYTES = 0.5 * LIMITS.changesRetainedBytesMax;

interface Room {
  count: number;
  bytes: number;
}

/**
 * The most recent change events, from which watches resume. The history is limited by the number and the size of its events.
 * Deletions have a separate budget (a `Room`), so that a mass deletion does not displace other events.
 *
 * Events are in log order, and the events of one log entry are dropped together. The history covers every change after `oldest`
 * up to `newest`, but large deletions may be replaced by `gap` events, and purged values are erased.
 */
export class ChangeHistory {
  /**
   * The history is saved in parts, one per database row. This is an upper bound for the number of those rows. It never decreases,
   * because after a restart the same events may be divided into fewer parts than are saved.
   */
  savedPartCount = 0;
  /**
   * True from a `kvPurge` command until the database file is replaced. Until then, the free space of the file may still contain
   * the erased values.
   */
  needsNewDatabase = false;
  /** The keys that the current batch of entries has purged, each with the log id of its last purge. */
  readonly #purges = new Map<string, { readonly logId: LogId; readonly exists: boolean }>();
  /** The events, oldest first. The slots before `#first` are unused. */
  readonly #events: (ChangeEvent | undefined)[] = [];
  /** The estimated memory of each event in `#events`, in bytes. */
  readonly #sizes: number[] = [];
  #first = 0;
  #oldest: LogId = 0;
  #newest: LogId = 0;
  readonly #deletions = { count: 0, bytes: 0 };
  readonly #others = { count: 0, bytes: 0 };

  /** The log id at which the history of changes begins. It covers every change after this id. */
  get oldest(): LogId {
    return this.#oldest;
  }

  /** Log id up to which events were added. */
  get newest(): LogId {
    return this.#newest;
  }

  /** Adds all events up to `throughLogId`, in log order. */
  add(events: readonly ChangeEvent[], throughLogId: LogId): void {
    for (const event of events) this.#push(event);
    while (this.#deletions.bytes > LIMITS.changesRetainedBytesMax) this.#shrinkDeletions();
    this.#newest = throughLogId;
    this.#compact();
    if (this.#purges.size > 0) this.#erasePurged();
  }

  /** Marks the values of a key that were overwritten or deleted up to this log id for erasure. The next {@link add} erases them. */
  purge(key: string, logId: LogId, exists: boolean): void {
    this.#purges.set(key, { logId, exists });
  }

  /** Removes all events: the history starts after this log id. */
  clear(logId: LogId): void {
    while (this.#first < this.#events.length) this.#removeOldest();
    this.#oldest = logId;
    this.#newest = logId;
  }

  /** Returns all events, in parts that take little time to encode. */
  parts(): ChangeEvent[][] {
    const parts: ChangeEvent[][] = [];
    let bytes = PART_BYTES;
    for (let at = this.#first; at < this.#events.length; at++) {
      if (bytes >= PART_BYTES) {
        parts.push([]);
        bytes = 0;
      }
      parts.at(-1)!.push(this.#events[at]!);
      bytes += this.#sizes[at]!;
    }
    return parts;
  }

  /** As `StateReader.changesSince`. */
  since(logId: LogId, limit: number, hasKey?: (key: string) => boolean): Changes {
    if (logId < this.#oldest) return { compacted: true, oldestLogId: this.#oldest };
    const events = this.#events;
    const start = this.#firstAfter(logId);
    let end = events.length;
    if (end - start > limit) {
      // Stop before the log entry that would exceed the limit, but return at least one whole entry.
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

  /**
   * Erases purged values from the events. The events themselves stay, so that only watches that need the values have to start
   * again.
   */
  #erasePurged(): void {
    // The newest event of a key contains its current value. The records of all events before it are earlier values.
    const seen = new Set<string>();
    for (let at = this.#events.length - 1; at >= this.#first; at--) {
      const event = this.#events[at]!;
      if (event.type !== "kv" || event.logId > (this.#purges.get(event.key)?.logId ?? 0)) continue;
      // Ask the purge whether the key exists. The newest event does not tell, because a later deletion may have been replaced by
      // a gap.
      if (event.record !== null && (seen.has(event.key) || !this.#purges.get(event.key)!.exists)) {
        this.#events[at] = { ...event, record: null, previous: null, erased: "record" };
      } else if (event.previous !== null) this.#events[at] = { ...event, previous: null, erased: "previous" };
      seen.add(event.key);
      const bytes = eventBytes(this.#events[at]!);
      this.#roomOf(event).bytes += bytes - this.#sizes[at]!;
      this.#sizes[at] = bytes;
    }
    this.#purges.clear();
  }

  /**
   * Reduces the memory of the history's deletion events to below their limit, starting with the log entries that deleted the
   * most. The deleted values are stripped from an entry's events. If that saves too little, the events are replaced by `gap`
   * events, which record only the affected ranges of names.
   */
  #shrinkDeletions(): void {
    const all = this.#events
      .slice(this.#first)
      .map((event, at) => ({ event: event!, bytes: this.#sizes[this.#first + at]! }));
    const deletions = all.filter(({ event }) => isDeletion(event));
    const entries = [...Map.groupBy(deletions, ({ event }) => event.logId)].map(([logId, sized]) => {
      const bytes = sized.reduce((sum, one) => sum + one.bytes, 0);
      // A new entry is shrunk last, because no watch has had a chance to read it.
      return { sized, bytes, rank: logId > this.#newest && bytes <= BURST_BYTES ? 0 : bytes };
    });
    const replacements = new Map<ChangeEvent, ChangeEvent | undefined>();
    let total = this.#deletions.bytes;
    for (const { sized, bytes } of entries.sort((a, b) => b.rank - a.rank)) {
      if (total <= SHRUNK_BYTES) break;
      const bare = sized.map(({ event }) => withoutDeletedValue(event));
      const bareBytes = bare.reduce((sum, event) => sum + eventBytes(event), 0);
      const keepsEvents = bareBytes <= Math.min(bytes / 2, BURST_BYTES);
      const remaining = keepsEvents ? bare : gapsFor(bare);
      for (const [at, { event }] of sized.entries()) replacements.set(event, remaining[at]);
      total -= keepsEvents ? bytes - bareBytes : bytes;
    }
    while (this.#first < this.#events.length) this.#removeOldest();
    for (const { event, bytes } of all) {
      const replacement = replacements.get(event);
      if (replacement !== undefined) this.#push(replacement);
      else if (!replacements.has(event)) this.#push(event, bytes);
    }
  }

  #roomOf(event: ChangeEvent): Room {
    return isDeletion(event) ? this.#deletions : this.#others;
  }

  #push(event: ChangeEvent, bytes = eventBytes(event)): void {
    const room = this.#roomOf(event);
    room.count++;
    room.bytes += bytes;
    this.#events.push(event);
    this.#sizes.push(bytes);
  }

  #removeOldest(): void {
    const room = this.#roomOf(this.#events[this.#first]!);
    room.count--;
    room.bytes -= this.#sizes[this.#first]!;
    this.#events[this.#first++] = undefined;
  }

  /** Drops the events of the oldest log entries until the events other than deletions are within their limits. */
  #compact(): void {
    const events = this.#events;
    while (this.#others.count > LIMITS.changesRetainedMax || this.#others.bytes > LIMITS.changesRetainedBytesMax) {
      this.#oldest = events[this.#first]!.logId;
      while (events[this.#first]?.logId === this.#oldest) this.#removeOldest();
    }
    // Remove the unused half at once: moving the rest after every batch would cost more than the batch.
    if (this.#first * 2 > this.#events.length) {
      this.#events.splice(0, this.#first);
      this.#sizes.splice(0, this.#first);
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

/**
 * Estimates the memory of an event. Records that it shares with other events or with the state count in full, because a
 * checkpoint writes them again, and a restart loads them as copies.
 */
function eventBytes(event: ChangeEvent): number {
  // Estimate strings by their length, without scanning them: a lock can have a thousand claims in each of a thousand events.
  if (event.type === "lock" && event.lock !== null) {
    return event.lock.claims.reduce(
      (sum, { value }) => sum + CLAIM_BYTES + 2 * value.length,
      EVENT_BYTES + 4 * event.name.length,
    );
  }
  if (event.type !== "kv") return bytesIn(event);
  const { key, record, previous } = event;
  return EVENT_BYTES + 3 * textBytes(key) + contentBytes(record) + contentBytes(previous);
}

/** Estimates the memory of a JSON-like value, in bytes. */
function bytesIn(value: unknown, isMeta = false): number {
  if (typeof value === "string") return HEAD_BYTES + textBytes(value);
  if (typeof value !== "object" || value === null) return 0;
  if (Array.isArray(value)) return value.reduce<number>((sum, one) => sum + FIELD_BYTES + bytesIn(one), HEAD_BYTES);
  let bytes = HEAD_BYTES;
  for (const field in value) {
    bytes += isMeta ? META_ENTRY_BYTES + textBytes(field) : FIELD_BYTES;
    bytes += bytesIn((value as Record<string, unknown>)[field], field === "meta" || field === "taggedAddresses");
  }
  return bytes;
}
