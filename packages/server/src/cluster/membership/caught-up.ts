import type { CoreStatus } from "@dister/raft";

/** Maximum replication lag, in entries, of a peer that can get a vote or the leadership without delaying commits. */
const LAG_ENTRIES_MAX = 64;

export function hasCaughtUp(
  { match, state }: Pick<CoreStatus["progress"][number], "match" | "state">,
  lastIndex: number,
): boolean {
  return state === "replicate" && match + LAG_ENTRIES_MAX >= lastIndex;
}
