import type { PeerProgress } from "@dister/raft/internal";

/**
 * Whether the leader knows how much of the log a peer has. A new leader assumes that each peer has nothing until the peer
 * answers, so a dead peer would seem to lack the whole log.
 */
export function isLagKnown({ match, state, damaged }: PeerProgress): boolean {
  return match > 0 || state !== "probe" || damaged;
}
