import type { CoreState } from "./state.ts";

/** Sends every peer a heartbeat with the commit index for its log and the read round that a reply confirms. */
export function sendHeartbeats(s: CoreState): void {
  const { term, commit: leaderCommit, readRound: round } = s;
  for (const [id, { match }] of s.progress) {
    if (id === s.id) continue;
    s.send(id, { type: "heartbeat", term, commit: Math.min(leaderCommit, match), leaderCommit, round });
  }
}
