import type { NodeId } from "@dister/types";
import type { ChangeReason, CoreState } from "./state.ts";

/** Sets a random election timeout, which makes simultaneous elections rare (Raft §5.2). */
export function resetElectionDeadline(s: CoreState): void {
  const { electionTimeoutMs } = s.options;
  s.electionDeadlineMs = s.nowMs + electionTimeoutMs + s.rng.next() * electionTimeoutMs;
}

/** Becomes a follower of `leader`, or without a leader, in `term`. A higher term clears the vote. */
export function becomeFollower(s: CoreState, term: number, leader: NodeId | null, reason: ChangeReason): void {
  const wasLeader = s.role === "leader";
  if (term > s.term) {
    s.term = term;
    s.vote = null;
    s.leaderContactMs = Number.NEGATIVE_INFINITY;
    s.hardStateChanged = true;
    s.stateChanged = true;
  }
  if (s.role !== "follower" || s.leader !== leader) {
    s.stateChanged = true;
    s.roleSinceMs = s.nowMs;
    s.reason = reason;
    failReads(s);
  }
  s.role = "follower";
  s.leader = leader;
  s.leaderConnectionLost = false;
  s.votes.clear();
  if (wasLeader) leaveLeadership(s);
  resetElectionDeadline(s);
}

function leaveLeadership(s: CoreState): void {
  s.progress.clear();
  s.transfer = null;
  s.uncommitted.clear();
  s.heartbeatDeadlineMs = Number.POSITIVE_INFINITY;
  s.quorumDeadlineMs = Number.POSITIVE_INFINITY;
  s.snapshotsWanted = [];
  s.replicate = false;
}

/** Fails all unconfirmed reads after a change of the leader. */
export function failReads(s: CoreState): void {
  for (const id of s.readsAsked) s.readsDone.push({ id, index: -1 });
  s.readsAsked.clear();
  for (const { from, id } of [...s.readsWaiting, ...s.readRounds.flatMap(({ reads }) => reads)]) {
    if (from === s.id) s.readsDone.push({ id, index: -1 });
    else s.send(from, { type: "readIndexReply", term: s.term, id, index: -1 });
  }
  s.readsWaiting = [];
  s.readRounds = [];
}

/**
 * Returns true if this node can campaign. Learners, removed nodes, nodes that are receiving a snapshot, and nodes with
 * a damaged log cannot (scenarios E13, E14, M5, R13). A node whose removal or demotion is not committed can: it may be
 * the only one with that entry and therefore the only one that can win (dissertation §4.2.2). Its own vote does not
 * count.
 */
export function canCampaign(s: CoreState): boolean {
  if (s.installing || s.repair !== null || s.role === "leader") return false;
  if (isBackingOff(s)) return false;
  return s.configurations.isVoterUnlessCommitted(s.id, s.commit);
}

/**
 * Returns true while this node does not campaign, because it recently gave up its leadership after failing to make progress. It
 * still votes.
 */
export function isBackingOff(s: CoreState): boolean {
  return s.nowMs < s.stalls.backOffUntilMs && s.otherVoters.length > 0;
}

/**
 * Returns true if this node had contact with its leader within the election timeout. It then rejects votes for other
 * candidates (dissertation §4.2.3).
 */
export function isLeaderAlive(s: CoreState): boolean {
  return s.role === "leader" || s.nowMs - s.leaderContactMs < s.options.electionTimeoutMs;
}

/** Handles any message from the leader. */
export function onLeaderContact(s: CoreState, leader: NodeId): void {
  if (s.role !== "follower" || s.leader !== leader) becomeFollower(s, s.term, leader, "leader announced itself");
  s.leaderContactMs = s.nowMs;
  s.leaderConnectionLost = false;
  s.compareFailed = false;
  if (s.comparison?.decides) s.comparison = null;
  resetElectionDeadline(s);
}
