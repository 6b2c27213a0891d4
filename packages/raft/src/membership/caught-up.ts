import { type Member, ROLE } from "@dister/types/internal";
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

/** Returns the learners that can get a vote now, because they answer and have nearly the whole log (Raft dissertation §4.2.1). */
export function learnersCaughtUp({
  membership,
  progress,
  lastIndex,
}: Pick<CoreStatus, "membership" | "progress" | "lastIndex">): Member[] {
  return membership.members.filter(({ id, voter, role }) => {
    const peer = progress.find((one) => one.id === id);
    if (peer === undefined || voter || role !== ROLE.server) return false;
    return hasCaughtUp(peer, lastIndex) && peer.silentMs < ACTIVE_WITHIN_MS;
  });
}
