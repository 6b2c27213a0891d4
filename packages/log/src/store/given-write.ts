import {
  DisterError,
  type GivenEntry,
  type HardState,
  LIMITS,
  type LogEntry,
  type LogStore,
  type LogWrite,
} from "@dister/types";
import { checkObject, completeEntries, invalidArgument } from "@dister/types/internal/arguments";
import { checkedHardState } from "../format/hard-state.ts";
import { ITEM_R_MAX } from "../format/item.ts";

/** A `LogWrite` as a caller gives it: with entries, a hard state, or both. */
export interface GivenWrite {
  /** Entries with consecutive indexes. If the first index exists and is not committed, they replace the log from there on. */
  readonly entries?: readonly GivenEntry[];
  /** The term, vote, and commit index of Raft. Default: unchanged. */
  readonly hardState?: HardState;
}

type LogView = Pick<LogStore, "firstIndex" | "lastIndex" | "termAt" | "repairPoint">;

/**
 * Checks a write against the log, and returns a copy with the defaults. The writer encodes the entries later, and must not see
 * what the caller does with its objects and bytes meanwhile.
 * @param commit - entries up to this index cannot be replaced.
 * @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_LOG_GAP`, `DISTER_ERR_TOO_LARGE`.
 */
export function checkedWrite(write: GivenWrite, log: LogView, commit: number): LogWrite {
  checkObject("write", write);
  const { entries: given = [], hardState } = write;
  if (write.entries === undefined && hardState === undefined) {
    throw invalidArgument("entries", undefined, "an array of entries, unless there is a hardState");
  }
  const entries = completeEntries(given, { rMax: ITEM_R_MAX, termBefore: (index) => log.termAt(index - 1) ?? 0 });
  if (entries.length > LIMITS.appendEntriesMax) {
    throw invalidArgument("entries", entries, `at most ${LIMITS.appendEntriesMax} entries in one call`);
  }
  if (entries.length > 0) checkSequence(entries, log, commit);
  const copies = entries.map(copyOf);
  return hardState === undefined ? { entries: copies } : { entries: copies, hardState: checkedHardState(hardState) };
}

/** Copies an entry with its payload. The log shares no bytes with its caller, in either direction. */
export function copyOf({ index, term, r, kind, payload }: LogEntry): LogEntry & { readonly payload: Buffer } {
  const copy = Buffer.allocUnsafe(payload.length);
  copy.set(payload);
  return { index, term, r, kind, payload: copy };
}

function checkSequence(entries: readonly LogEntry[], log: LogView, commit: number): void {
  const first = entries[0]!.index;
  const lastIndex = log.lastIndex();
  if (first > lastIndex + 1 || first < log.firstIndex()) {
    throw new DisterError("DISTER_ERR_LOG_GAP", { lastIndex, index: first });
  }
  // The next start would take replaced committed entries for lost ones. Only a damaged log may contain outdated entries there.
  const committed = Math.min(commit, lastIndex);
  if (first <= committed && log.repairPoint().index === 0) {
    throw invalidArgument(
      "entries[0].index",
      first,
      `an index above ${committed}, because earlier entries are committed`,
    );
  }
  let next = first;
  let termBefore = log.termAt(first - 1)!;
  for (const { index, term, payload } of entries) {
    if (index !== next) throw new DisterError("DISTER_ERR_LOG_GAP", { lastIndex: next - 1, index });
    if (payload.length > LIMITS.entryPayloadBytesMax) {
      const allowed = LIMITS.entryPayloadBytesMax;
      throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "payload", bytes: payload.length, allowed });
    }
    if (term < termBefore) {
      throw invalidArgument(
        `entries[${index - first}].term`,
        term,
        `at least ${termBefore}, the term of the previous entry`,
      );
    }
    termBefore = term;
    next++;
  }
}
