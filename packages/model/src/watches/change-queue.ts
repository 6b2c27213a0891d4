import type { ClusterId, KvRecord, LogId, WatchChanges, WatchEvent } from "@dister/types";

/** Where a watch continues. */
export interface Cursor {
  readonly logid: LogId;
  readonly cluster: ClusterId | undefined;
}

/** Memory for changes whose consumers are busy, in estimated bytes. Watches can share it. */
export interface QueueRoom {
  /** Returns false, and takes nothing, if the bytes do not fit. */
  take(bytes: number): boolean;
  release(bytes: number): void;
}

/** A room of its own for one watch. */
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

/** Estimated memory of the event of a key without its texts, and of a field of other events. */
const KEY_EVENT_BYTES = 200;
const FIELD_BYTES = 24;

/**
 * The changes of a target that its consumer has not taken yet. It requests more while the consumer is busy, so its cursor stays
 * in the history of the nodes, however many other changes pass. Without room, it continues when the consumer has caught up.
 */
export class ChangeQueue {
  readonly #poll: Poll;
  readonly #room: QueueRoom;
  #cursor: Cursor;
  readonly #queued: { readonly changes: WatchChanges; readonly bytes: number }[] = [];
  #polling: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;
  #isAwaited = false;
  #isEnded = false;

  constructor(poll: Poll, cursor: Cursor, room: QueueRoom) {
    this.#poll = poll;
    this.#cursor = cursor;
    this.#room = room;
    this.#readAhead();
  }

  /** @throws the error of a request, before any queued changes: it can be a revocation. */
  async next(): Promise<WatchChanges> {
    this.#isAwaited = true;
    while (this.#queued.length === 0 && this.#failure === undefined) await this.#request();
    this.#isAwaited = false;
    if (this.#failure !== undefined) throw this.#failure.error;
    const { changes, bytes } = this.#queued.shift()!;
    this.#room.release(bytes);
    this.#readAhead();
    return changes;
  }

  /** Returns all events up to at least a log id, and leaves them queued; undefined if they are lost or do not fit. */
  async through(logid: LogId): Promise<WatchEvent[] | undefined> {
    while (this.#cursor.logid < logid && !this.#isEnded) {
      const cursor = this.#cursor;
      const changes = await this.#poll(cursor, true);
      if (!changes.compacted && !this.#add(changes)) return undefined;
      // The waiting request needs no history: it follows the changes as they pass.
      if (this.#cursor.logid === cursor.logid) await this.#request();
    }
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#isEnded) return undefined;
    return this.#queued.flatMap(({ changes }) => (changes.compacted ? [] : changes.events));
  }

  /** Releases the room. The caller ends the open request. */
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

  /** Returns false if the changes are dropped. */
  #add(received: WatchChanges): boolean {
    if (this.#isEnded) return false;
    const changes = changesAfter(received, this.#cursor.logid);
    const isTaken = this.#isAwaited && this.#queued.length === 0;
    const bytes = isTaken || changes.compacted ? 0 : changes.events.reduce((sum, event) => sum + eventBytes(event), 0);
    if (bytes > 0 && !this.#room.take(bytes)) return false;
    const last = this.#queued.at(-1)?.changes;
    if (last?.compacted === false && last.events.length === 0) this.#queued.pop();
    this.#queued.push({ changes, bytes });
    this.#cursor = { logid: changes.logid, cluster: changes.cluster };
    this.#isEnded = changes.compacted;
    return true;
  }
}

/** Removes what a request from an earlier position has returned in addition. */
export function changesAfter(changes: WatchChanges, from: LogId): WatchChanges {
  if (changes.compacted || (changes.events[0]?.logid ?? changes.logid) > from) return changes;
  const events = changes.events.filter(({ logid }) => logid > from);
  return { ...changes, events, logid: Math.max(from, changes.logid) };
}

/** Length of the value and the message of a record. */
export function contentChars(record: Pick<KvRecord, "value" | "message"> | null | undefined): number {
  return record ? record.value.length + (record.message?.length ?? 0) : 0;
}

function eventBytes(event: WatchEvent): number {
  if (!("key" in event)) return valueBytes(event);
  // One write can have thousands of these, for hundreds of watches.
  const valueChars = (event.type === "put" ? contentChars(event) : 0) + contentChars(event.previous);
  return KEY_EVENT_BYTES + event.key.length + valueChars;
}

/** Estimated memory of a value of JSON. */
export function valueBytes(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return 0;
  return Object.values(value).reduce((sum: number, field) => sum + FIELD_BYTES + valueBytes(field), 0);
}
