import type { Member } from "@dister/types";
import type { CoreStatus } from "../core/status.ts";
import { ACTIVE_WITHIN_MS } from "./quorum.ts";

/** Maximum replication lag, in entries, of a peer that can get a vote or the leadership without delaying commits. */
const LAG_ENTRIES_MAX = 64;

export function hasCaughtUp(
  { match, state }: Pick<CoreStatus["progress"][number], "match" | "state">,
  lastIndex: number,
): boolean {
  return state === "replicate" && match + LAG_ENTRIES_MAX >= lastIndex;
}

/**
 * Returns the members without a vote that answer, and have nearly all committed entries (Raft dissertation §4.2.1). Later entries
 * do not count, because under load even the voters lack many of them.
 */
export function learnersCaughtUp({
  membership,
  progress,
  commitIndex,
}: Pick<CoreStatus, "membership" | "progress" | "commitIndex">): Member[] {
  return membership.members.filter(({ id, voter }) => {
    const peer = progress.find((one) => one.id === id);
    if (peer === undefined || voter) return false;
    return hasCaughtUp(peer, commitIndex) && peer.silentMs < ACTIVE_WITHIN_MS;
  });
}
