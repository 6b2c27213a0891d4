import type { ClusterId, KvRecord, LogId } from "@dister/types";
import type { WatchChanges, WatchEvent } from "@dister/types/internal";

/** Where a watch continues. */
export interface Cursor {
  readonly logId: LogId;
  readonly cluster: ClusterId | undefined;
}

/** A memory budget, in estimated bytes, for changes that wait for busy consumers. Several watches can share one budget. */
export interface QueueRoom {
  /** Reserves bytes from the memory budget. Returns false, and reserves nothing, if they do not fit. */
  take(bytes: number): boolean;
  release(bytes: number): void;
  /**
   * The most bytes of changes that an idle watch may keep in memory after its consumer has taken them. Larger changes are followed
   * by empty ones, which the consumer sees as `progress`. Default: no limit.
   */
  readonly keptBytesMax?: number;
}

/** Creates a budget for a single watch. */
export function queueRoom(bytesMax: number): QueueRoom {
  let usedBytes = 0;
  return {
    take(bytes) {
      if (usedBytes + bytes >= bytesMax) return false;
      usedBytes += bytes;
      return true;
    },
    release(bytes) {
      usedBytes -= bytes;
    },
  };
}

/** Requests the changes after a cursor, and waits for the next one unless `isImmediate`. */
type Poll = (cursor: Cursor, isImmediate: boolean) => Promise<WatchChanges>;

/** Estimated memory of a key's event, not counting its strings. `FIELD_BYTES` is the same for each field of other events. */
const KEY_EVENT_BYTES = 200;
const FIELD_BYTES = 24;

/**
 * Queues the changes that a watch has received, but that its consumer has not taken yet. Nodes keep only a limited history of
 * changes, so the queue keeps requesting changes while the consumer is busy. Otherwise, many unrelated changes could push the
 * watch's position out of that history.
 *
 * At most one waiting request is open at a time. When the queue's memory budget is used up, it pauses until the consumer has
 * caught up. It ends for good after a `compacted` reply, a failed request, or `close`.
 */
export class ChangeQueue {
  readonly #poll: Poll;
  readonly #room: QueueRoom;
  /** The position up to which changes have been received. */
  #cursor: Cursor;
  readonly #queued: { readonly changes: WatchChanges; readonly bytes: number }[] = [];
  /** The open request, if there is one. */
  #polling: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;
  /** True while the consumer waits in `next`. Changes that go straight to the consumer need no budget. */
  #isAwaited = false;
  #isEnded = false;

  constructor(poll: Poll, cursor: Cursor, room: QueueRoom) {
    this.#poll = poll;
    this.#cursor = cursor;
    this.#room = room;
    this.#readAhead();
  }

  /**
   * Returns the next changes, and waits if there are none.
   * @throws the error of a failed request for more changes. It is thrown even if changes are still queued, because the caller's
   * token may have been revoked.
   */
  async next(): Promise<WatchChanges> {
    this.#isAwaited = true;
    while (this.#queued.length === 0 && this.#failure === undefined) await this.#request();
    this.#isAwaited = false;
    if (this.#failure !== undefined) throw this.#failure.error;
    const { changes, bytes } = this.#queued.shift()!;
    this.#room.release(bytes);
    // Each generator between here and the consumer keeps its last value while it waits, and no budget counts that memory. Empty
    // changes take the place of large ones in all of them.
    if (this.#queued.length === 0 && !changes.compacted && exceeds(changes.events, this.#room.keptBytesMax))
      this.#queued.push({ changes: { ...changes, events: [] }, bytes: 0 });
    this.#readAhead();
    return changes;
  }

  /**
   * Waits until the queue has received all changes up to a log id, and returns the queued events without removing them. Returns
   * undefined if changes were lost, or exceed the memory budget.
   */
  async through(logId: LogId): Promise<WatchEvent[] | undefined> {
    while (this.#cursor.logId < logId && !this.#isEnded) {
      const cursor = this.#cursor;
      const changes = await this.#poll(cursor, true);
      if (!changes.compacted && !this.#add(changes)) return undefined;
      // If the immediate request made no progress, wait for the open request. It needs no history, because it receives changes as
      // they happen.
      if (this.#cursor.logId === cursor.logId) await this.#request();
    }
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#isEnded) return undefined;
    return this.#queued.flatMap(({ changes }) => (changes.compacted ? [] : changes.events));
  }

  /** Drops the queued changes and returns their memory to the budget. The caller must cancel the open request. */
  close(): void {
    this.#isEnded = true;
    for (const { bytes } of this.#queued.splice(0)) this.#room.release(bytes);
  }

  #readAhead(): void {
    if (!this.#isEnded && this.#room.take(0)) void this.#request();
  }

  #request(): Promise<void> {
    this.#polling ??= this.#poll(this.#cursor, false).then(
      (changes) => {
        this.#polling = undefined;
        if (this.#add(changes)) this.#readAhead();
      },
      (error: unknown) => {
        this.#failure = { error };
        this.close();
      },
    );
    return this.#polling;
  }

  /**
   * Queues received changes, and advances the cursor. Returns false if they are dropped, because the queue has ended or they do
   * not fit.
   */
  #add(received: WatchChanges): boolean {
    if (this.#isEnded) return false;
    const changes = changesAfter(received, this.#cursor.logId);
    const isTaken = this.#isAwaited && this.#queued.length === 0;
    const bytes = isTaken || changes.compacted ? 0 : changes.events.reduce((sum, event) => sum + eventBytes(event), 0);
    if (bytes > 0 && !this.#room.take(bytes)) return false;
    const last = this.#queued.at(-1)?.changes;
    if (last?.compacted === false && last.events.length === 0) this.#queued.pop();
    this.#queued.push({ changes, bytes });
    this.#cursor = { logId: changes.logId, cluster: changes.cluster };
    this.#isEnded = changes.compacted;
    return true;
  }
}

/**
 * Keeps only the events after the log id `from`. A reply can contain earlier events if its request started at an earlier log id.
 */
export function changesAfter(changes: WatchChanges, from: LogId): WatchChanges {
  if (changes.compacted || (changes.events[0]?.logId ?? changes.logId) > from) return changes;
  const events = changes.events.filter(({ logId }) => logId > from);
  return { ...changes, events, logId: Math.max(from, changes.logId) };
}

/** Length of the value and the message of a record. */
export function contentChars(record: Pick<KvRecord, "value" | "message"> | null | undefined): number {
  return record ? record.value.length + (record.message?.length ?? 0) : 0;
}

function exceeds(events: readonly WatchEvent[], bytesMax: number | undefined): boolean {
  if (bytesMax === undefined) return false;
  let bytes = 0;
  for (const event of events) {
    bytes += eventBytes(event);
    if (bytes > bytesMax) return true;
  }
  return false;
}

function eventBytes(event: WatchEvent): number {
  if (!("key" in event)) return valueBytes(event);
  // Estimate without walking the object, because one write can produce thousands of key events for hundreds of watches.
  const valueChars = (event.type === "put" ? contentChars(event) : 0) + contentChars(event.previous);
  return KEY_EVENT_BYTES + event.key.length + valueChars;
}

/** Estimated memory of a value of JSON. */
export function valueBytes(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return 0;
  return Object.values(value).reduce((sum: number, field) => sum + FIELD_BYTES + valueBytes(field), 0);
}
