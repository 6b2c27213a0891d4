import { type ChangeEvent, type Changes, LIMITS, type LogId } from "@dister/types";
import { contentBytes, textBytes } from "../core/ledger.ts";
import { gapsFor, isDeletion, withoutDeletedValue } from "./deletions.ts";

/** Size of a part of the history. A row for each event would double the cost of a checkpoint. */
const PART_BYTES = 128 * 1024;
/** Memory of the event of a key or a lock with its records, and of a claim, besides their texts. */
const EVENT_BYTES = 400;
const CLAIM_BYTES = 100;
/** Memory of an object or a text without its content, and of a field or an element. */
const HEAD_BYTES = 24;
const FIELD_BYTES = 8;
/** Memory of an entry of `meta` besides its texts: its name is not shared with other objects. */
const META_ENTRY_BYTES = 60;
/** Deletions that exceed their room shrink to this size, so that the next ones do not cause the same work again. */
const SHRUNK_BYTES = 0.75 * LIMITS.changesRetainedBytesMax;
/** The size up to which new deletions take the room of older ones. */
const BURST_BYTES = 0.5 * LIMITS.changesRetainedBytesMax;

interface Room {
  count: number;
  bytes: number;
}

/** The newest events, limited by number and size. Deletions have a room of their own, so that they displace no other events. */
export class ChangeHistory {
  /** The database has at most this many parts. It never shrinks, because a restart may divide the same events into fewer parts. */
  savedPartCount = 0;
  /** True from the command `kvPurge` until the database is replaced, because its free space may still contain erased values. */
  needsNewDatabase = false;
  /** The keys that the current batch of entries has purged, each with the log id of its last purge. */
  readonly #purges = new Map<string, { readonly logId: LogId; readonly exists: boolean }>();
  /** Oldest first, starting at `#first`; complete after `#oldest` up to `#newest`. */
  readonly #events: (ChangeEvent | undefined)[] = [];
  /** Size of each event. */
  readonly #sizes: number[] = [];
  #first = 0;
  #oldest: LogId = 0;
  #newest: LogId = 0;
  readonly #deletions = { count: 0, bytes: 0 };
  readonly #others = { count: 0, bytes: 0 };

  /** Log id after which the history is complete. */
  get oldest(): LogId {
    return this.#oldest;
  }

  /** Log id up to which events were added. */
  get newest(): LogId {
    return this.#newest;
  }

  /** Adds all events up to `throughLogId`, in log order. */
  add(events: readonly ChangeEvent[], throughLogId: LogId, stateVersion = Number.POSITIVE_INFINITY): void {
    for (const event of events) this.#push(event);
    // A release with state version 1 can still open the database, and would overlook a gap.
    const hasTwoRooms = stateVersion >= 2;
    if (hasTwoRooms) while (this.#deletions.bytes > LIMITS.changesRetainedBytesMax) this.#shrinkDeletions();
    this.#newest = throughLogId;
    this.#compact(hasTwoRooms ? { count: 0, bytes: 0 } : this.#deletions);
    if (this.#purges.size > 0) this.#erasePurged();
  }

  /** Erases the values of a key that were overwritten or deleted up to this log id. The next {@link add} does that for all keys. */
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

  /** The events stay, without their values, so that only the watches that need these values have to start again. */
  #erasePurged(): void {
    // The newest event of a key contains its current value. The records of all events before it are earlier values.
    const seen = new Set<string>();
    for (let at = this.#events.length - 1; at >= this.#first; at--) {
      const event = this.#events[at]!;
      if (event.type !== "kv" || event.logId > (this.#purges.get(event.key)?.logId ?? 0)) continue;
      // The deletion of a key can be in a gap, so its newest event does not show whether it exists.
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

  /** The entries that have deleted most lose the deleted values, or become gaps if that saves too little. */
  #shrinkDeletions(): void {
    const all = this.#events
      .slice(this.#first)
      .map((event, at) => ({ event: event!, bytes: this.#sizes[this.#first + at]! }));
    const deletions = all.filter(({ event }) => isDeletion(event));
    const entries = [...Map.groupBy(deletions, ({ event }) => event.logId)].map(([logId, sized]) => {
      const bytes = sized.reduce((sum, one) => sum + one.bytes, 0);
      // No watch has had the chance to read a new entry, so it comes last.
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

  /** Removes the oldest entries. @param deletions - those that count toward the limits of the other events. */
  #compact(deletions: Room): void {
    const events = this.#events;
    while (
      this.#others.count + deletions.count > LIMITS.changesRetainedMax ||
      this.#others.bytes + deletions.bytes > LIMITS.changesRetainedBytesMax
    ) {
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

/** Counts the records that an event shares with others or with the state: a checkpoint writes them, and a restart copies them. */
function eventBytes(event: ChangeEvent): number {
  // A lock can have a thousand claims in each of a thousand events, so their texts are not read.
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

/** Memory of plain data. */
function bytesIn(value: unknown, isMeta = false): number {
  if (typeof value === "string") return HEAD_BYTES + textBytes(value);
  if (typeof value !== "object" || value === null) return 0;
  if (Array.isArray(value)) return value.reduce<number>((sum, one) => sum + FIELD_BYTES + bytesIn(one), HEAD_BYTES);
  let bytes = HEAD_BYTES;
  for (const field in value) {
    bytes += isMeta ? META_ENTRY_BYTES + textBytes(field) : FIELD_BYTES;
    bytes += bytesIn((value as Record<string, unknown>)[field], field === "meta");
  }
  return bytes;
}
