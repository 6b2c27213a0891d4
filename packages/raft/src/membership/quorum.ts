import { DisterError, type NodeId } from "@dister/types";
import type { CoreStatus } from "../core/status.ts";

/**
 * A voting member counts as active if its last message arrived within this many milliseconds. An open connection is not enough,
 * because a connection can stay open during a network partition.
 */
export const ACTIVE_WITHIN_MS = 1_000;

/** Tells whether the reachable voters form a majority. */
export interface Quorum {
  readonly reached: readonly NodeId[];
  /** Size of a majority of all voters. */
  readonly needed: number;
  /** True if the reachable voters are a majority. */
  readonly isMajority: boolean;
}

/**
 * Counts the reachable voters.
 * @param isReached - must be true for this node itself.
 */
export function quorumOf(voters: readonly NodeId[], isReached: (id: NodeId) => boolean): Quorum {
  const reached = voters.filter(isReached);
  const needed = Math.floor(voters.length / 2) + 1;
  return { reached, needed, isMajority: reached.length >= needed };
}

/** Rejects a removal after which no majority of the remaining voters is reachable: no further change would be possible. */
export function assertQuorum(voters: readonly NodeId[], isReached: (id: NodeId) => boolean): void {
  const { reached, needed, isMajority } = quorumOf(voters, isReached);
  if (voters.length === 0)
    throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason: "the last voter cannot be removed" });
  if (isMajority) return;
  const reason = `only ${reached.length} of the ${voters.length} remaining voters would be reachable, and a majority needs ${needed}`;
  throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
}

/**
 * Returns a test for whether the leader can count on a member for its next commit. That holds for the leader itself, and for
 * connected members that have recently sent a message and have an intact log. The leader checks this before it removes a voter,
 * because without a majority no further change would be possible.
 */
export function answering(
  { id: self, progress }: Pick<CoreStatus, "id" | "progress">,
  isUp: (id: NodeId) => boolean,
): (id: NodeId) => boolean {
  const intact = progress.filter((peer) => peer.silentMs < ACTIVE_WITHIN_MS && !peer.damaged && !peer.lostData);
  const answer = new Set(intact.map(({ id }) => id).filter(isUp)).add(self);
  return (id) => answer.has(id);
}
