import type { ClusterId, LogId, WatchBatch, WatchChanges, WatchEvent, WatchQuery, WatchState } from "@dister/types";
import { compareText } from "./compare-text.ts";

/** Source of watches. Both methods can be continued at any node. */
export interface Watches {
  /**
   * Returns the changes after a log id: at once if there are any, otherwise with the next change or after `waitMs`.
   * @throws DisterError `DISTER_ERR_NO_LEADER` if this node may have missed changes, `DISTER_ERR_STOPPED`.
   */
  changes(query: WatchQuery, from: LogId, waitMs: number): Promise<WatchChanges>;
  /** @param after - `next` of the previous part; undefined for the first, which includes every acknowledged write. */
  state(query: WatchQuery, after?: string): Promise<WatchState>;
}

/** Where a watch continues. */
interface Cursor {
  readonly logid: LogId;
  readonly cluster: ClusterId | undefined;
}

/** Interval of `progress` events without other events, in milliseconds: proxies close connections after a minute. */
const PROGRESS_MS = 10_000;

/** Wait for a node that is behind the others, in milliseconds. */
const BEHIND_MS = 100;

/**
 * Follows a target: first its current state unless `from` is given, then every change once and in order. Ends only by an error,
 * or with its consumer, which can take any time: a slow one gets the current state instead of missed changes, and so does one
 * whose cluster was replaced.
 */
export async function* follow(
  watches: Watches,
  query: WatchQuery,
  from: LogId | undefined,
): AsyncGenerator<WatchBatch, never> {
  let cursor: Cursor | undefined = from === undefined ? undefined : { logid: from, cluster: query.cluster };
  for (;;) {
    cursor ??= yield* currentState(watches, query);
    const changes: WatchChanges = await watches.changes(
      { ...query, cluster: cursor.cluster },
      cursor.logid,
      PROGRESS_MS,
    );
    if (changes.compacted) {
      yield { events: [{ type: "compacted", logid: changes.logid }] };
      cursor = undefined;
      continue;
    }
    const { events, logid, cluster } = changes;
    yield { events: events.length > 0 ? events : [{ type: "progress", logid }], logid, cluster };
    cursor = { logid, cluster };
  }
}

/** Returns the state, and the log id from which changes continue it. */
async function* currentState(watches: Watches, query: WatchQuery): AsyncGenerator<WatchBatch, Cursor> {
  const parts: Pick<WatchState, "logid" | "next" | "cluster">[] = [];
  let after: string | undefined;
  do {
    const { events, logid, next, cluster } = await watches.state(query, after);
    if (events.length > 0) yield { events };
    parts.push({ logid, next, cluster });
    after = next ?? undefined;
  } while (after !== undefined);

  // The parts have different log ids, so the changes between them are missing in some. A later part can be the older one, if it
  // comes from another node.
  const endLogId = Math.max(...parts.map(({ logid }) => logid));
  let cursor = Math.min(...parts.map(({ logid }) => logid));
  // If the cluster was replaced between two parts, the new one answers `compacted` for the first.
  const { cluster } = parts[0]!;
  let waitMs = 0;
  while (cursor < endLogId) {
    const changes = await watches.changes({ ...query, cluster }, cursor, waitMs);
    if (changes.compacted) {
      yield { events: [{ type: "compacted", logid: changes.logid }] };
      return yield* currentState(watches, query);
    }
    const isMissing = (event: WatchEvent): boolean => {
      const key = "key" in event ? event.key : "name" in event ? event.name : "";
      const part = parts.find(({ next }) => next === null || compareText(key, next) <= 0);
      return event.logid > part!.logid;
    };
    const events = changes.events.filter(isMissing);
    if (events.length > 0) yield { events };
    waitMs = changes.logid === cursor ? BEHIND_MS : 0;
    cursor = changes.logid;
  }
  yield { events: [{ type: "progress", logid: cursor }], logid: cursor, cluster };
  return { logid: cursor, cluster };
}
