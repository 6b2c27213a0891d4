import { decodeEntry, olderStateError, type Store } from "@dister/store";
import { ENTRY_KIND, LIMITS, type LogStore, type Membership } from "@dister/types";

/**
 * Refuses a data folder whose state is older than this release supports. Call it before any entry is applied, because the rules
 * of this release would give those entries another meaning.
 * @throws DisterError `DISTER_ERR_STATE_VERSION`.
 */
export function assertNotOlder(folder: string, log: LogStore, store: Store): void {
  let membership: Membership | undefined;
  if (store.applied().index > 0) {
    membership = store.membership();
  } else {
    // A node without a first entry is new, or gets its state from a snapshot.
    if (log.firstIndex() > 1 || log.lastIndex() === 0) return;
    // The first entry of a cluster is its founding membership, except at state version 1.
    const first = log.read(1, 1, LIMITS.appendBytesMax)[0]!;
    if (first.kind === ENTRY_KIND.membership) membership = decodeEntry(first).membership;
  }
  const error = olderStateError(`the data in ${folder}`, membership);
  if (error !== undefined) throw error;
}
