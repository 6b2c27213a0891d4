import { DisterError, type LogId, logIdIndex, logIdOf } from "@dister/types";
import { checkInteger, checkNumber, checkObject } from "@dister/types/internal/arguments";
import { setAccess } from "../access/table.ts";
import { getAccess } from "../core/access-row.ts";
import { rangeOf } from "../keys/key-range.ts";
import type { State } from "../state.ts";
import { handOverToNewMembers, recordBackupPosition } from "./restored-instances.ts";

// A cluster that starts from old data must use log indexes above all that were used since: by the old cluster, or by clusters
// restored from this or any other backup. These clusters share only the wall clock, so the first index is derived from it.
//
//   index │                 ·  the clock: one index per millisecond
//         │           ·  ┌──── third cluster
//         │     ·  ┌─────┘     second cluster
//         │────────┘           first cluster                                            docs/guides/backup.md
//         └─────────────────── time

const EPOCH_MS = Date.UTC(2025, 0, 1);
/** Added to the start index if the data is ahead of the clock, because the clock is then no upper bound for earlier indexes. */
const MARGIN = 1e9;
/**
 * The highest start index, which the clock reaches in 2050. It leaves 10^11 entries up to `LIMITS.indexMax`, where log ids reach
 * 2^53.
 */
const START_INDEX_MAX = 8e11;
/** The range of a `Date`. */
const DATE_MS_MAX = 8.64e15;

/** What is known about the log indexes that earlier clusters have used. Times are wall-clock milliseconds since 1970. */
export interface OldNumbers {
  /** Last log index of the old data from which the new cluster starts. */
  readonly index: number;
  /** When the data from which the new cluster starts was current, for example the time at which the backup was made. */
  readonly dataMs: number;
  readonly nowMs: number;
  /** A log id that the operator has seen in the old cluster. The new cluster starts above it. */
  readonly above?: LogId | undefined;
}

/**
 * Returns the log index at which a cluster from old data starts. It is above every index of every earlier cluster that has
 * written fewer than 1,000 entries per second on average, and above `index` and `above` in any case.
 * @throws DisterError `DISTER_ERR_CONFIG` if `above` lies before the old data, or too few log ids would remain.
 */
export function startIndex(old: OldNumbers): number {
  checkObject("old", old);
  const { index, dataMs, nowMs, above } = old;
  checkInteger("index", index);
  checkNumber("dataMs", dataMs, -DATE_MS_MAX, DATE_MS_MAX);
  checkNumber("nowMs", nowMs, -DATE_MS_MAX, DATE_MS_MAX);
  if (above !== undefined) checkInteger("above", above);
  // Such a number would have no effect, although the operator relies on it. It is probably an index.
  if (above !== undefined && logIdIndex(above) < index) {
    const allowed = `a log id from ${logIdOf(index, 0)} on, which the data has reached. An index is no log id. If you have seen no such log id, omit the option`;
    throw new DisterError("DISTER_ERR_CONFIG", { key: "--above", got: above, allowed });
  }
  const lead = Math.max(0, index - (dataMs - EPOCH_MS));
  const margin = lead > 0 || dataMs > nowMs ? MARGIN : 0;
  const byClock = Math.ceil(Math.max(dataMs, nowMs) - EPOCH_MS + lead + margin);
  const known = Math.max(index, logIdIndex(above ?? 0)) + 1;
  // If the clock is too far ahead to give a usable index, rely on the log id that the operator has given.
  const start = byClock > START_INDEX_MAX && above !== undefined ? known : Math.max(known, byClock);
  if (start <= START_INDEX_MAX) return start;
  const [now, data] = [nowMs, dataMs].map((ms) => new Date(ms).toISOString());
  throw new DisterError("DISTER_ERR_CONFIG", {
    key: "--above",
    got: above ?? `nothing, and the time ${now} with data of ${data} gives no usable log id`,
    allowed: `the highest log id of the old cluster, below ${logIdOf(START_INDEX_MAX, 0)}`,
  });
}

/**
 * Moves a state to a later log index, as if one entry at that index had rewritten every record. No record keeps its old index,
 * because clients may have seen a higher one for that record in the old cluster.
 */
export function renumber(state: State, index: number): void {
  const { keys, services, machines, leases, locks } = state;
  const logId = logIdOf(index, 0);
  recordBackupPosition(state);
  state.applied = { index, term: state.applied.term };
  state.appliedLogId = logId;
  state.serviceLogId = logId;
  state.history.clear(logId);
  // The old data lacks the tokens that were added since, so client nodes must verify their callers again.
  if (state.access.size > 0) setAccess(state, { ...getAccess(state), rulesLogId: logId });
  for (const key of keys.keys(rangeOf("", ""))) keys.set({ ...keys.get(key)!, modifyIndex: index });
  for (const { record } of services.values())
    services.setRecord({ ...record, definedIndex: index, modifyIndex: index });
  for (const stored of services.instanceRows.frozen()) {
    services.setInstance({ ...stored, instance: { ...stored.instance, definedIndex: index } });
  }
  handOverToNewMembers(state);
  for (const machine of machines.values()) machines.replace(machine.name, { ...machine, modifyIndex: index });
  // A lock holder in the old data may have lost its lock since. So its fencing token is made obsolete, and its lease can no
  // longer be renewed. The holder may also have renewed the lease since, so the lease gets its full TTL once more.
  for (const { endsAtMs: _endsAtMs, ...lease } of [...leases.values()])
    leases.set(lease.id, { ...lease, isInherited: true });
  locks.replaceTokens(logId);
}
