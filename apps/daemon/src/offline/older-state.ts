import type { Store } from "@dister/store";
import { decodeEntry, olderStateError } from "@dister/store/internal";
import { LIMITS, type LogStore } from "@dister/types/internal";

/**
 * Refuses a data directory whose state is older than this release supports. Call it before any entry is applied, because the rules
 * of this release would give those entries another meaning.
 * @throws DisterError `DISTER_ERR_STATE_VERSION`.
 */
export function assertNotOlder(directory: string, log: LogStore, store: Store): void {
  const { index } = store.applied();
  const next = index + 1;
  const startsAfterState = log.firstIndex() === next && log.lastIndex() >= next;
  // A node with neither a state nor the first entry is new, or gets its state from a snapshot.
  if (index === 0 && !startsAfterState) return;
  let membership = store.membership();
  if (startsAfterState && (membership?.members.length ?? 0) === 0) {
    // The log of a bootstrapped or recovered cluster starts with its membership, except at state version 1.
    membership = decodeEntry(log.read(next, next, LIMITS.appendBytesMax)[0]!).membership;
  }
  const error = olderStateError(`the data in ${directory}`, membership);
  if (error !== undefined) throw error;
}
