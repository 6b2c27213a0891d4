import type { ChangeEvent } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { constant } from "../codec/codec.ts";
import type { StateHead } from "../core/state-head.ts";
import type { RowChange, Table } from "../core/table.ts";
import type { ChangeHistory, UnsavedHistory } from "./change-history.ts";

/** The part of the state from which watches continue. */
export interface HistoryState {
  readonly history: ChangeHistory;
}

const NAME = "history";
/** Key of the row with the log id after which the history is complete. Those of the events are their numbers. */
const OLDEST_KEY = -1;

/**
 * The only table that is in the database alone. Snapshots and digests have none of its rows: members start their histories at
 * different snapshots, and a backup must not have the secrets of checks in its events.
 */
export const HISTORY_TABLE: Table<HistoryState & StateHead, true> = {
  name: NAME,
  tag: 20,
  codec: constant(true),
  sqlTables: [NAME],
  count: () => 0,
  sorted: () => [],
  checksums: () => [],
  takeChanges: ({ history }) => historyRows(history.takeUnsaved()),
  allRows: ({ history }) => historyRows(history.all()),
  load({ history, appliedLogId }, read) {
    const [oldest, ...events] = read(NAME);
    if (oldest === undefined) return;
    const added = events.map(([, cell]) => JSON.parse(String(cell)) as ChangeEvent);
    history.restore({ oldest: Number(oldest[1]), added, addedFrom: Number(events[0]?.[0] ?? 0) }, appliedLogId);
  },
  restore() {
    throw new BytesError("a snapshot has no history");
  },
  restored({ history, appliedLogId }) {
    if (history.newest !== appliedLogId) history.clear(appliedLogId);
  },
};

function* historyRows({ oldest, removed, added, addedFrom }: UnsavedHistory): Generator<RowChange> {
  yield [NAME, OLDEST_KEY, String(oldest)];
  for (let key = removed.from; key < removed.to; key++) yield [NAME, key, null];
  for (const [at, event] of added.entries()) yield [NAME, addedFrom + at, JSON.stringify(event)];
}
