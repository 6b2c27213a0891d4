import type { HardState, LogEntry, LogPosition } from "../cluster/log-entry.ts";

/** Data that becomes durable together. */
export interface LogWrite {
  /**
   * Consecutive entries, at most `LIMITS.appendEntriesMax`; can be empty. If the first index is not above the last
   * index of the log, the entries replace everything from there on.
   */
  readonly entries: readonly LogEntry[];
  /** The new hard state; absent if unchanged. */
  readonly hardState?: HardState;
}

/** Result of opening the log. */
export interface LogRecovery {
  readonly entryCount: number;
  /** Discarded bytes of a last batch that a crash interrupted before it was acknowledged. */
  readonly tornBytes: number;
  /** Number of index items rebuilt from the records. */
  readonly itemsRebuilt: number;
  /** Description of damage, for operators; the log then ends before the damage, see {@link LogStore.repairPoint}. */
  readonly damage?: string;
}

/** Result of verifying a part of the log. */
export type LogCheck =
  /** All entries before `next` are intact; after the last entry `next` is `lastIndex() + 1`. */
  | { readonly damaged: false; readonly next: number }
  /** The log file that holds the entries `from` to `to` (inclusive) contains a damaged entry. */
  | { readonly damaged: true; readonly from: number; readonly to: number; readonly reason: string };

/**
 * Durable storage for the log and the hard state of one node.
 *
 * Duties:
 * 1. Appended data is readable at once, and durable when the promise of `append` resolves.
 * 2. Promises of `append` resolve in the order of the calls. Many calls can share one sync.
 * 3. Entries are consecutive, in memory and after any crash. After a crash the log has all acknowledged entries,
 *    possibly followed by some unacknowledged ones, in order.
 * 4. Entries and hard state of one call become durable together. A crash can separate them only if the call was never
 *    acknowledged.
 * 5. A failed write or sync is final: the promise and every later call reject, and nothing is retried (a later fsync
 *    can report success for lost data).
 * 6. Every read verifies the checksum; damage is `DISTER_ERR_LOG_CORRUPT`, never a wrong entry.
 * 7. Payloads may be shared with the caller in both directions, because Raft never modifies them. `@dister/log` copies them.
 * 8. An acknowledged hard state survives damage at any one place on the disk, or opening fails: a node must never
 *    forget a vote and continue.
 * 9. If acknowledged entries become unreadable, the log has a durable repair point until `markRepaired`. Their bytes
 *    are backed up for operators. If the indexes of the damaged entries are unknown, opening fails with
 *    `DISTER_ERR_LOG_CORRUPT`.
 *
 * Promises of the caller: one owner; no `append` after a rejected one; entries up to the commit index are never
 * replaced.
 */
export interface LogStore {
  readonly recovery: LogRecovery;
  /** Index of the first entry; `lastIndex() + 1` for an empty log. */
  firstIndex(): number;
  /** Index of the last appended entry, durable or not; `base().index` for an empty log. */
  lastIndex(): number;
  /** Position before the first entry: the end of the compacted part, or `{0, 0}`. */
  base(): LogPosition;
  /** The last appended hard state, durable or not. */
  hardState(): HardState;
  /** Term of the entry at `index` or at `base()`; undefined for all other indexes. */
  termAt(index: number): number | undefined;
  /**
   * Returns the entries `from` to `to` (inclusive), up to `bytesMax` of payload but at least one.
   * @throws DisterError `DISTER_ERR_LOG_COMPACTED`, `DISTER_ERR_LOG_CORRUPT`.
   */
  read(from: number, to: number, bytesMax: number): LogEntry[];
  /**
   * Returns how far the log must be replicated again after damage; `{0, 0}` for an intact log. `index` is the highest index that
   * this node may have acknowledged, and `term` the term of the hard state when the damage was detected. The node neither votes
   * nor campaigns until a leader has replicated all entries again. The point survives restarts, crashes, `append`, and `reset`;
   * `markRepaired` clears it.
   */
  repairPoint(): LogPosition;
  /**
   * Records that the damaged log is complete again, which clears {@link LogStore.repairPoint}. The change is durable when the
   * promise resolves. Call it when the log has all entries up to that point again.
   */
  markRepaired(): Promise<void>;
  /**
   * Reads about `bytesMax` of entries from `from` on, directly from the disk without caches, and verifies them. Covers
   * complete files only: the last file is verified whenever the log is opened. Blocks during the read, so callers
   * verify in small steps.
   */
  verify(from: number, bytesMax: number): LogCheck;
  /**
   * Appends entries, replaces a suffix, or changes the hard state.
   * @throws DisterError `DISTER_ERR_LOG_GAP` (nothing has changed), `DISTER_ERR_TOO_LARGE` (nothing has changed),
   *   `DISTER_ERR_DISK` (final, also for a full disk).
   */
  append(write: LogWrite): Promise<void>;
  /**
   * Permits the removal of entries up to `index`; only complete files are removed. Reads of the remaining entries
   * continue.
   */
  compact(index: number): Promise<void>;
  /** Completes the last file, so that `compact` can remove every entry that the log has now. Only a log with files needs this. */
  startFile?(): Promise<void>;
  /**
   * Removes all entries and continues after `base`, durably; keeps the hard state. For a snapshot beyond the end of the
   * log.
   */
  reset(base: LogPosition): Promise<void>;
  /** Completes pending appends and closes the log; later calls reject. */
  close(): Promise<void>;
}
