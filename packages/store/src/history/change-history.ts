import { type ChangeEvent, type Changes, LIMITS, type LogId } from "@dister/types";

/**
 * Maximum number of characters of keys and values in the history, because few large values use as much memory as many
 * small ones.
 */
const HISTORY_CHARS_MAX = 32 * 1024 * 1024;
/** Size of the objects for the change of an instance, in characters. */
const INSTANCE_WEIGHT = 100;
/** Size of a part of the history, in characters. A row for each event would double the cost of a checkpoint. */
const PART_CHARS = 64 * 1024;
/** Size of the field names and numbers of an encoded event, in characters. */
const EVENT_CHARS = 200;

/** The newest events, limited by number and size. */
export class ChangeHistory {
  /** Number of parts in the database. */
  savedPartCount = 0;
  /** Oldest first, starting at `#first`; complete after `#oldest` up to `#newest`. */
  readonly #events: (ChangeEvent | undefined)[] = [];
  #first = 0;
  #oldest: LogId = 0;
  #newest: LogId = 0;
  #chars = 0;

  /** Log id after which the history is complete. */
  get oldest(): LogId {
    return this.#oldest;
  }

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

  /** Returns all events, in parts that take little time to encode. */
  parts(): ChangeEvent[][] {
    const parts: ChangeEvent[][] = [];
    let chars = PART_CHARS;
    for (const event of this.#events.slice(this.#first) as ChangeEvent[]) {
      if (chars >= PART_CHARS) {
        parts.push([]);
        chars = 0;
      }
      parts.at(-1)!.push(event);
      chars += EVENT_CHARS + weightOf(event);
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
