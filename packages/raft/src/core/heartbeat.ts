import type { CoreState } from "./state.ts";

/**
 * Sends a heartbeat to every peer. It carries the index up to which that peer can commit, and the number of the current read
 * round, which the peer confirms by replying.
 */
export function sendHeartbeats(s: CoreState): void {
  const { term, commit: leaderCommit, readRound: round } = s;
  for (const [id, { match }] of s.progress) {
    if (id === s.id) continue;
    s.send(id, { type: "heartbeat", term, commit: Math.min(leaderCommit, match), leaderCommit, round });
  }
}
