import { DisterError, isDisterError } from "../base/errors.ts";
import { type LogId, logIdOf } from "../base/ids.ts";

/** Kinds of payloads. */
export const ENTRY_KIND = Object.freeze({
  /** A command of the state machine, opaque to Raft. */
  command: 0,
  /** No payload: the first entry of a new leader (Raft §5.4.2, §8). */
  empty: 1,
  /** A complete membership, as JSON in UTF-8. */
  membership: 2,
} as const);
/** A value of {@link ENTRY_KIND}: 0 for a command, 1 for an empty entry, and 2 for a membership. */
export type EntryKind = (typeof ENTRY_KIND)[keyof typeof ENTRY_KIND];

/** An entry of the replicated log. */
export interface LogEntry {
  /** Position in the log, 1 or more, without gaps. */
  readonly index: number;
  /** Term of the leader that created the entry, 1 or more. */
  readonly term: number;
  /** A random number from 0 to 9999, chosen by the leader that created the entry. It forms the last four digits of the log id. */
  readonly r: number;
  readonly kind: EntryKind;
  /** At most `LIMITS.entryPayloadBytesMax` bytes; must not be modified. */
  readonly payload: Uint8Array;
}

/**
 * A position in the log: an index and the term of its entry. `{index: 0, term: 0}` is the position before the first
 * entry.
 */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** The position before the first entry. */
export const LOG_START: LogPosition = Object.freeze({ index: 0, term: 0 });

/** Returns `entry.index * 10000 + entry.r`, the number by which the HTTP API names the entry as `logId`. */
export function entryLogId(entry: LogEntry): LogId {
  return logIdOf(entry.index, entry.r);
}

/** State that a node must never forget (Raft figure 2, "persistent state"), and a hint for the commit index. */
export interface HardState {
  readonly term: number;
  /** The id of the candidate that this node has voted for in `term`; null if it has not voted. */
  readonly vote: string | null;
  /** Highest known committed index at the time of the write; can be too low, never too high. */
  readonly commit: number;
}

/** Hard state of a new node. */
export const HARD_STATE_START: HardState = Object.freeze({ term: 0, vote: null, commit: 0 });

/**
 * Decodes the payload of a committed entry with the given function.
 * @throws DisterError `DISTER_ERR_ENTRY` if `decode` throws `DISTER_ERR_COMMAND`.
 */
export function readEntry<T>({ index, payload }: LogEntry, decode: (payload: Uint8Array) => T): T {
  try {
    return decode(payload);
  } catch (cause) {
    if (!isDisterError(cause, "DISTER_ERR_COMMAND")) throw cause;
    throw new DisterError("DISTER_ERR_ENTRY", { index, reason: String(cause.details["reason"]) }, { cause });
  }
}
