import type { LogId } from "@dister/types";
import type { RecordEvent, WatchBatch, WatchChanges, WatchEvent, WatchQuery, WatchState } from "@dister/types/internal";
import { compareText } from "../collections/compare-text.ts";
import { ChangeQueue, type Cursor, type QueueRoom } from "./change-queue.ts";

/** Where a watch gets its data. A sequence of calls can be continued at any node. */
export interface Watches {
  /**
   * Returns the changes after a log id: at once if there are any, otherwise with the next change or after `waitMs`.
   * @throws DisterError `DISTER_ERR_NO_LEADER` if this node may have missed changes, `DISTER_ERR_STOPPED`.
   */
  changes(query: WatchQuery, from: LogId, waitMs: number): Promise<WatchChanges>;
  /**
   * Returns one page of the current state of what the query watches. Each page reflects all writes that were acknowledged before
   * the call.
   * @param after - `next` of the previous page; undefined for the first page.
   */
  state(query: WatchQuery, after?: string): Promise<WatchState>;
}

export interface FollowOptions {
  /** Only changes after this log id; default: first the current state. */
  readonly from?: LogId | undefined;
  readonly room: QueueRoom;
  /** Returns how long the next request waits for a change, in milliseconds; default: `PROGRESS_MS`. */
  readonly waitMs?: () => number;
  /** Passed on to the source. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A watch without changes sends a `progress` event at this interval, in milliseconds, because proxies close connections that are
 * idle for a minute.
 */
export const PROGRESS_MS = 10_000;

/**
 * Milliseconds that a request for changes waits while the initial state is being sent. It is short because the next page of the
 * state may need its reply.
 */
const STATE_WAIT_MS = 1_000;

/**
 * Watches a target, such as a key or a service. It yields the state at one log id, unless `from` is given, and then every change
 * once and in order. It ends only with an error, or when the consumer stops.
 *
 * The consumer can take any time. If it falls so far behind that neither the watch's queue nor the nodes' history holds its
 * changes, it gets a `compacted` event and the current state again. The same happens if the cluster was replaced.
 * @param open - returns the object from which the watch reads the state and the changes. That object's pending calls must end
 * when the signal passed to `open` aborts.
 */
export async function* follow(
  open: (signal: AbortSignal) => Watches,
  query: WatchQuery,
  { from, room, waitMs = () => PROGRESS_MS, signal }: FollowOptions,
): AsyncGenerator<WatchBatch, never> {
  for (let start = from; ; start = undefined) {
    const ended = new AbortController();
    const end = (): void => ended.abort(signal?.reason);
    if (signal?.aborted) end();
    signal?.addEventListener("abort", end);
    const run = new WatchRun(open(ended.signal), query, room, waitMs);
    let logId: LogId;
    try {
      logId = yield* run.batches(start);
    } finally {
      signal?.removeEventListener("abort", end);
      run.close();
      end();
    }
    yield { events: [{ type: "compacted", logId }] };
  }
}

/**
 * One uninterrupted run of a watch: the initial state, and then changes. It ends when changes are lost, and `follow` starts a new
 * run.
 */
class WatchRun {
  readonly #watches: Watches;
  readonly #query: WatchQuery;
  readonly #room: QueueRoom;
  readonly #waitMs: () => number;
  #queue: ChangeQueue | undefined;
  /** True while pages of the watch's initial state remain to be read. */
  #isPaging = false;

  constructor(watches: Watches, query: WatchQuery, room: QueueRoom, waitMs: () => number) {
    this.#watches = watches;
    this.#query = query;
    this.#room = room;
    this.#waitMs = waitMs;
  }

  /** Yields the batches of this run. Returns the log id at which changes were found to be missing. */
  async *batches(from: LogId | undefined): AsyncGenerator<WatchBatch, LogId> {
    if (from !== undefined) this.#start({ logId: from, cluster: this.#query.cluster });
    const lostAt = from === undefined ? yield* this.#state() : undefined;
    if (lostAt !== undefined) return lostAt;
    for (;;) {
      const changes = await this.#queue!.next();
      if (changes.compacted) return changes.logId;
      const { logId, cluster } = changes;
      const events = this.#query.previous ? changes.events : withoutPrevious(changes.events);
      yield { events: events.length > 0 ? events : [{ type: "progress", logId }], logId, cluster };
    }
  }

  close(): void {
    this.#queue?.close();
  }

  /**
   * Yields the initial state of a watch in pages, which all show the state at the log id of the first page. Each later page is
   * read when the consumer is ready, at any node, and any changes made since the first page are undone in it. No node therefore
   * has to keep a snapshot.
   */
  async *#state(): AsyncGenerator<WatchBatch, LogId | undefined> {
    let { events, next, logId, cluster } = await this.#watches.state(this.#query);
    this.#isPaging = next !== null;
    const queue = this.#start({ logId, cluster });
    for (;;) {
      if (events.length > 0) yield { events };
      if (next === null) break;
      const part = await this.#watches.state(this.#query, next);
      const changes = part.cluster === cluster ? await queue.through(part.logId) : undefined;
      if (changes === undefined) return part.logId;
      events = rewind(part, next, changes).map((event) => ({ ...event, logId }));
      next = part.next;
      this.#isPaging = next !== null;
    }
    yield { events: [{ type: "progress", logId }], logId, cluster };
    return undefined;
  }

  #start(start: Cursor): ChangeQueue {
    const poll = ({ logId, cluster }: Cursor, isImmediate: boolean): Promise<WatchChanges> => {
      const query = { ...this.#query, cluster, previous: this.#query.previous || this.#isPaging };
      return this.#watches.changes(query, logId, isImmediate ? 0 : this.#isPaging ? STATE_WAIT_MS : this.#waitMs());
    };
    this.#queue = new ChangeQueue(poll, start, this.#room);
    return this.#queue;
  }
}

/** Returns the events of a part of the state as it was before some changes. */
function rewind({ events, next }: WatchState, after: string, changes: readonly WatchEvent[]): readonly WatchEvent[] {
  const isInPart = (name: string): boolean =>
    compareText(name, after) > 0 && (next === null || compareText(name, next) <= 0);
  const undone = changes.filter((change) => isInPart(sortName(change))).reverse();
  if (undone.length === 0) return events;
  const byIdentity = new Map<string, WatchEvent | null>(events.map((event) => [identity(event), event]));
  for (const change of undone) byIdentity.set(identity(change), stateBefore(change));
  const present = [...byIdentity.values()].filter((event) => event !== null);
  return present.sort((a, b) => compareText(sortName(a), sortName(b)));
}

function sortName(event: WatchEvent): string {
  return "key" in event ? event.key : "name" in event ? event.name : "";
}

function identity(event: WatchEvent): string {
  return "id" in event ? JSON.stringify([event.name, event.id]) : sortName(event);
}

/** Returns the event that described a key, service, or instance before a change; null if it did not exist then. */
function stateBefore(change: WatchEvent): WatchEvent | null {
  if (!("previous" in change) || !change.previous) return null;
  const { logId } = change;
  if (change.type === "settings") return { type: "settings", name: change.name, settings: change.previous, logId };
  if (change.type === "record") {
    const { previous, ...event } = change;
    return { ...event, record: previous } as RecordEvent;
  }
  if (change.type !== "instance") return { type: "put", ...change.previous, logId };
  return { type: "instance", name: change.name, id: change.id, instance: change.previous, logId };
}

/** Removes `previous` from events. It was requested only for {@link rewind}, and the consumer has not asked for it. */
function withoutPrevious(events: readonly WatchEvent[]): readonly WatchEvent[] {
  const first = events.find(({ type }) => type !== "machine");
  if (first === undefined || !("previous" in first)) return events;
  return events.map((event) => {
    if (!("previous" in event)) return event;
    const { previous: _previous, ...rest } = event;
    return rest;
  });
}
