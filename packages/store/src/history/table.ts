import type { ChangeEvent, LogId } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { constant } from "../codec/codec.ts";
import type { StateHead } from "../core/state-head.ts";
import type { RowChange, Table } from "../core/table.ts";
import type { ChangeHistory } from "./change-history.ts";

/** The part of the state that contains the recent change events, from which an interrupted watch can resume. */
export interface HistoryState {
  readonly history: ChangeHistory;
}

const NAME = "history";
/** Key of the row with the log id after which the history is complete. The parts are numbered from 0. */
const OLDEST_KEY = -1;

/**
 * The table of the change history. Unlike all other tables, it is saved only in the database, and is left out of snapshots and
 * digests. Members start their histories at different snapshots, and a backup must not contain the secrets of checks that appear
 * in events.
 */
export const HISTORY_TABLE: Table<HistoryState & StateHead, true> = {
  name: NAME,
  tag: 20,
  codec: constant(true),
  sqlTables: [NAME],
  count: () => 0,
  sorted: () => [],
  checksums: () => [],
  // Each checkpoint rewrites the whole history, because it has usually been replaced completely since the previous checkpoint.
  takeChanges({ history }) {
    const parts = history.parts();
    const oldCount = history.savedPartCount;
    history.savedPartCount = Math.max(oldCount, parts.length);
    return historyRows(history.oldest, parts, oldCount);
  },
  allRows: ({ history }) => historyRows(history.oldest, history.parts(), 0),
  load({ history, appliedLogId }, read) {
    const [oldest, ...parts] = read(NAME);
    if (oldest === undefined) return;
    history.savedPartCount = parts.length;
    history.clear(Number(oldest[1]));
    history.add(
      parts.flatMap(([, cell]) => JSON.parse(String(cell)) as ChangeEvent[]),
      appliedLogId,
    );
  },
  restore() {
    throw new BytesError("a snapshot has no history");
  },
  restored({ history, appliedLogId }) {
    if (history.newest !== appliedLogId) history.clear(appliedLogId);
  },
};

function* historyRows(oldest: LogId, parts: readonly ChangeEvent[][], oldCount: number): Generator<RowChange> {
  yield [NAME, OLDEST_KEY, String(oldest)];
  for (const [key, part] of parts.entries()) yield [NAME, key, JSON.stringify(part)];
  for (let key = parts.length; key < oldCount; key++) yield [NAME, key, null];
}
