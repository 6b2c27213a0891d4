import { ENTRY_KIND, type NodeId } from "@dister/types";
import { encodeMembership, invariant, stateVersionOf, type VoteReply, type VoteRequest } from "@dister/types/internal";
import { sendHeartbeats } from "./heartbeat.ts";
import { Progress } from "./progress.ts";
import { voteResult } from "./quorum.ts";
import { maybeCommit, recordMembership } from "./replication.ts";
import { becomeFollower, canCampaign, failReads, isLeaderAlive, resetElectionDeadline } from "./role.ts";
import type { ChangeReason, CoreState } from "./state.ts";

/** Starts a pre-vote, which does not change any term (dissertation §9.6). */
export function campaign(s: CoreState, reason: ChangeReason): void {
  if (!canCampaign(s) || s.role === "preCandidate" || s.role === "candidate") return;
  s.comparison = null;
  failReads(s);
  changeRole(s, "preCandidate", reason);
  s.votes = new Map([[s.id, true]]);
  // A pre-vote has no side effects, so an unanswered one is repeated soon.
  s.electionDeadlineMs = s.nowMs + s.options.compareMs * (2 + 2 * s.rng.next());
  if (voteResult(s.voters, s.votes) === "won") return becomeCandidate(s, reason, false);
  for (const voter of s.otherVoters) {
    s.send(voter, { type: "vote", pre: true, term: s.term + 1, last: s.log.last, transfer: false });
  }
}

/** Starts an election in a new term (Raft §5.2). Vote requests wait until the term and this node's vote are durable. */
export function becomeCandidate(s: CoreState, reason: ChangeReason, transfer: boolean): void {
  if (!canCampaign(s)) return;
  failReads(s);
  s.comparison = null;
  s.term++;
  s.vote = s.id;
  s.hardStateChanged = true;
  changeRole(s, "candidate", reason);
  s.votes = new Map();
  resetElectionDeadline(s);
  s.sendAfterWrite(s.id, { type: "voteReply", pre: false, term: s.term, granted: true, asked: s.term });
  for (const voter of s.otherVoters) {
    s.sendAfterWrite(voter, { type: "vote", pre: false, term: s.term, last: s.log.last, transfer });
  }
}

function changeRole(s: CoreState, role: CoreState["role"], reason: ChangeReason): void {
  s.role = role;
  s.leader = null;
  s.reason = reason;
  s.roleSinceMs = s.nowMs;
  s.stateChanged = true;
}

/** Handles a vote request for the current term, or a pre-vote request for any term. */
export function onVoteRequest(s: CoreState, from: NodeId, request: VoteRequest): void {
  if (request.pre) return onPreVoteRequest(s, from, request);
  const granted =
    s.repair === null &&
    request.term === s.term &&
    (s.vote === from || (s.vote === null && s.leader === null)) &&
    s.log.isUpToDate(request.last);
  if (granted && s.vote === null) {
    s.vote = from;
    s.hardStateChanged = true;
  }
  if (granted) {
    resetElectionDeadline(s);
    // The comparison would end in a campaign against the candidate that has this node's vote.
    if (s.comparison?.decides) s.comparison = null;
  }
  const reply: VoteReply = { type: "voteReply", pre: false, term: s.term, granted, asked: request.term };
  if (granted) s.sendAfterWrite(from, reply);
  else s.sendAfterVote(from, reply);
}

/** A pre-vote changes neither the term nor the vote of the receiver (scenario E6). */
function onPreVoteRequest(s: CoreState, from: NodeId, request: VoteRequest): void {
  const granted = s.repair === null && request.term > s.term && !isLeaderAlive(s) && s.log.isUpToDate(request.last);
  s.send(from, { type: "voteReply", pre: true, term: s.term, granted, asked: request.term });
}

/**
 * Returns true if a vote request must be ignored, because it has a higher term while the leader is still alive. Requests that are
 * part of a leadership transfer are never ignored.
 */
export function isVoteIgnored(s: CoreState, request: VoteRequest): boolean {
  return !request.pre && !request.transfer && request.term > s.term && isLeaderAlive(s);
}

/**
 * Counts a vote. Ignores replies from an earlier election, pre-vote replies during an election, and vote replies during a
 * pre-vote.
 */
export function onVoteReply(s: CoreState, from: NodeId, reply: VoteReply): void {
  const asked = reply.pre ? s.term + 1 : s.term;
  if (s.role !== (reply.pre ? "preCandidate" : "candidate") || reply.asked !== asked) return;
  if (!s.votes.has(from)) s.votes.set(from, reply.granted);
  const result = voteResult(s.voters, s.votes);
  if (result === "lost") becomeFollower(s, s.term, null, s.reason);
  if (result !== "won") {
    // After a rejection in its own term the vote may be split, so the next attempt does not wait for the full timeout.
    // The random delay prevents another split, and the pre-vote protects a working leader.
    const soonMs = s.nowMs + s.options.compareMs * (1 + 3 * s.rng.next());
    if (!reply.pre && !reply.granted) s.electionDeadlineMs = Math.min(s.electionDeadlineMs, soonMs);
    return;
  }
  if (reply.pre) becomeCandidate(s, s.reason, false);
  else becomeLeader(s);
}

function becomeLeader(s: CoreState): void {
  invariant(s.role === "candidate", `a ${s.role} cannot become leader`);
  const { heartbeatMs, electionTimeoutMs } = s.options;
  changeRole(s, "leader", s.reason);
  s.leader = s.id;
  s.compareFailed = false;
  s.comparison = null;
  s.progress.clear();
  for (const member of s.configurations.current.members) addProgress(s, member.id);
  const own = s.progress.get(s.id);
  if (own !== undefined) own.match = s.log.durableIndex;
  s.electionDeadlineMs = Number.POSITIVE_INFINITY;
  s.quorumDeadlineMs = s.nowMs + electionTimeoutMs;
  s.heartbeatDeadlineMs = s.nowMs + heartbeatMs;
  s.transfer = null;
  logBootstrapVersion(s);
  // A leader commits entries of earlier terms only through an entry of its own term (Raft §5.4.2), so it appends one.
  s.termStart = s.log.lastIndex + 1;
  s.log.append([
    { index: s.termStart, term: s.term, r: s.drawNonce(), kind: ENTRY_KIND.empty, payload: new Uint8Array(0) },
  ]);
  s.replicate = true;
  sendHeartbeats(s);
  maybeCommit(s);
}

/**
 * Writes the bootstrap membership as the first log entry if the cluster is bootstrapped with a state version above 1. The state machine
 * learns its state version only from log entries.
 */
function logBootstrapVersion(s: CoreState): void {
  const { current } = s.configurations;
  if (s.log.lastIndex > 0 || stateVersionOf(current) === 1) return;
  const payload = encodeMembership(current);
  const entry = { index: 1, term: s.term, r: s.drawNonce(), kind: ENTRY_KIND.membership, payload };
  s.log.append([entry]);
  recordMembership(s, entry);
}

/** Starts replication to a member. The leader first tests whether the member's log matches its own up to the last entry. */
export function addProgress(s: CoreState, id: NodeId): void {
  s.progress.set(id, new Progress(s.log.lastIndex + 1, s.nowMs));
}
