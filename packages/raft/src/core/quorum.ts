import type { NodeId } from "@dister/types";

/** Returns the majority of `voters` configured voters: floor(n/2)+1, whether they are reachable or not. */
export function quorumSize(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Returns the highest value that a majority of the voters has reached, 0 without voters. For the indexes that are durable
 * on the voters, this is the commit index (Raft §5.3, §5.4).
 */
export function reachedByMajority(voters: readonly NodeId[], valueAt: (voter: NodeId) => number): number {
  if (voters.length === 0) return 0;
  const sorted = voters.map(valueAt).sort((a, b) => b - a);
  return sorted[quorumSize(voters.length) - 1]!;
}

export type VoteResult = "won" | "lost" | "pending";

/** Returns the result of an election so far. Only votes of voters count. */
export function voteResult(voters: readonly NodeId[], votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  const needed = quorumSize(voters.length);
  let granted = 0;
  let refused = 0;
  for (const voter of voters) {
    const vote = votes.get(voter);
    if (vote === true) granted++;
    if (vote === false) refused++;
  }
  if (voters.length > 0 && granted >= needed) return "won";
  return voters.length - refused < needed ? "lost" : "pending";
}
