import {
  DisterError,
  ENTRY_KIND,
  type EntryKind,
  LIMITS,
  type LogPosition,
  type Membership,
  type NodeId,
} from "@dister/types";
import { encodeMembership } from "@dister/types/internal";
import { membershipObjection } from "./configurations.ts";
import { addProgress, campaign } from "./election.ts";
import { sendHeartbeats } from "./heartbeat.ts";
import { isHeldBackByTerm } from "./log-repair.ts";
import { quorumSize } from "./quorum.ts";
import { dropRemoved, probeIdlePeers, recordMembership, sendTimeoutNow } from "./replication.ts";
import { becomeFollower } from "./role.ts";
import type { ChangeReason, CoreState } from "./state.ts";

/**
 * How many election timeouts a leader waits for its own disk, or for a majority, before it steps down. The wait is long because
 * mere slowness does not justify a new leader.
 */
const STALL_TIMEOUTS = 3;
/**
 * For how many election timeouts a leader that stalled does not campaign. Each consecutive stall adds the first value, up to the
 * second.
 */
const BACK_OFF_TIMEOUTS = 4;
const BACK_OFF_TIMEOUTS_MAX = 12;

/** Appends a proposal to the leader's log. If this throws, the proposal is not appended. */
export function propose(s: CoreState, payload: Uint8Array): LogPosition {
  requireLeader(s);
  const bytes = payload.length;
  if (bytes > LIMITS.entryPayloadBytesMax) {
    throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "payload", bytes, allowed: LIMITS.entryPayloadBytesMax });
  }
  if (s.uncommitted.total + bytes > s.options.uncommittedBytesMax && s.uncommitted.total > 0) {
    throw new DisterError("DISTER_ERR_BUSY", { what: "uncommitted bytes", limit: s.options.uncommittedBytesMax });
  }
  return appendOwn(s, ENTRY_KIND.command, payload);
}

function requireLeader(s: CoreState): void {
  if (s.role !== "leader") {
    if (s.leader === null) throw new DisterError("DISTER_ERR_NO_LEADER");
    throw new DisterError("DISTER_ERR_NOT_LEADER", { leader: s.leader });
  }
  if (s.transfer !== null) throw new DisterError("DISTER_ERR_TRANSFERRING");
}

function appendOwn(s: CoreState, kind: EntryKind, payload: Uint8Array): LogPosition {
  const entry = { index: s.log.lastIndex + 1, term: s.term, r: s.drawNonce(), kind, payload };
  s.log.append([entry]);
  s.uncommitted.add(entry.index, payload.length);
  recordMembership(s, entry);
  s.replicate = true;
  return { index: entry.index, term: entry.term };
}

/**
 * Changes the membership by at most one voter (dissertation §4.1). Rejected until an entry of this term is committed:
 * otherwise two leaders could change the same membership (scenario M2).
 */
export function changeMembership(s: CoreState, to: Membership): LogPosition {
  requireLeader(s);
  if (s.commit < s.termStart || s.configurations.index > s.commit) {
    throw new DisterError("DISTER_ERR_MEMBERSHIP_PENDING");
  }
  const reason = membershipObjection(s.configurations.current, to);
  if (reason !== undefined) throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
  const position = appendOwn(s, ENTRY_KIND.membership, encodeMembership(to));
  const ids = new Set(to.members.map((member) => member.id));
  for (const [id, progress] of s.progress) progress.leaving = id !== s.id && !ids.has(id);
  for (const id of ids) if (!s.progress.has(id)) addProgress(s, id);
  return position;
}

/**
 * Starts a leadership transfer to `to`, or to the voter with the most entries (dissertation §3.10). Proposals are
 * rejected during the transfer, which lasts at most one election timeout.
 */
export function transferLeadership(s: CoreState, to: NodeId | undefined): NodeId {
  requireLeader(s);
  const target = to ?? bestTransferTarget(s);
  const reject = (reason: string): never => {
    const details = { field: "to", got: target ?? "none", allowed: "a voter other than the leader" };
    throw new DisterError("DISTER_ERR_INVALID", details, { message: `cannot transfer leadership: ${reason}` });
  };
  if (target === undefined) return reject("the leader is the only voter");
  if (target === s.id) return reject(`${target} is already the leader`);
  if (!s.configurations.isVoter(target)) return reject(`${target} is not a voter of this cluster`);
  s.transfer = { to: target, deadlineMs: s.nowMs + s.options.electionTimeoutMs };
  s.replicate = true;
  sendTimeoutNow(s);
  return target;
}

function bestTransferTarget(s: CoreState): NodeId | undefined {
  let best: NodeId | undefined;
  for (const voter of s.otherVoters) {
    const progress = s.progress.get(voter)!;
    const known = best === undefined ? undefined : s.progress.get(best)!;
    if (known === undefined || progress.match > known.match) best = voter;
    else if (progress.match === known.match && progress.activeMs > known.activeMs) best = voter;
  }
  return best;
}

/** Runs the periodic work of a leader. */
export function leaderTick(s: CoreState): void {
  if (s.transfer !== null && s.nowMs >= s.transfer.deadlineMs) s.transfer = null; // The transfer failed.
  const stall = stallOf(s);
  if (stall !== undefined) return stepDown(s, stall);
  if (s.nowMs >= s.quorumDeadlineMs) {
    s.quorumDeadlineMs = s.nowMs + s.options.electionTimeoutMs;
    if (!hasQuorum(s)) return becomeFollower(s, s.term, null, "lost touch with a majority");
    if (isHeldBackByTerm(s)) startNewTerm(s);
    if (s.role !== "leader") return;
    probeIdlePeers(s);
  }
  if (s.nowMs < s.heartbeatDeadlineMs) return;
  s.heartbeatDeadlineMs = s.nowMs + s.options.heartbeatMs;
  dropRemoved(s);
  sendHeartbeats(s);
}

/** Returns the reason why this leader is unable to commit. Returns undefined if it is not stalled, or if it is the only voter. */
function stallOf(s: CoreState): ChangeReason | undefined {
  if (s.otherVoters.length === 0) return undefined;
  const sinceMs = s.nowMs - STALL_TIMEOUTS * s.options.electionTimeoutMs;
  if (s.oldestWriteMs < sinceMs) return "local disk stalled";
  const moving = s.voters.filter((voter) => s.progress.get(voter)!.awaitedMs >= sinceMs);
  return moving.length < quorumSize(s.voters.length) ? "replication stalled" : undefined;
}

/**
 * Makes a stalled leader step down, because its heartbeats would prevent the election of a working leader. The node has the
 * longest log and would win again, so it does not campaign for a while.
 */
function stepDown(s: CoreState, reason: ChangeReason): void {
  // Ask the best voter to campaign now, which saves an election timeout. That voter wins only if a majority finds its log up to
  // date.
  s.send(bestTransferTarget(s)!, { type: "timeoutNow", term: s.term });
  const timeouts = Math.min(++s.stalls.count * BACK_OFF_TIMEOUTS, BACK_OFF_TIMEOUTS_MAX);
  s.stalls.backOffUntilMs = s.nowMs + timeouts * s.options.electionTimeoutMs;
  becomeFollower(s, s.term, null, reason);
}

/**
 * Starts a new term, because the repair of a peer's damaged log needs an entry of a later term. A leadership transfer does that
 * without an outage. If this node is the only voter, it holds an election instead, but only once all its entries are committed,
 * so that no proposal is lost.
 */
function startNewTerm(s: CoreState): void {
  const isBusy = s.transfer !== null || s.configurations.index > s.commit || s.commit < s.termStart;
  if (isBusy) return;
  if (s.otherVoters.length > 0) {
    transferLeadership(s, undefined);
    return;
  }
  if (s.commit < s.log.lastIndex) return;
  becomeFollower(s, s.term, null, "only voter");
  campaign(s, "only voter");
}

/** Check quorum (dissertation §6.2): returns true if a majority replied to a heartbeat within the last election timeout. */
function hasQuorum(s: CoreState): boolean {
  const since = s.nowMs - s.options.electionTimeoutMs;
  const active = s.voters.filter((voter) => voter === s.id || (s.progress.get(voter)?.activeMs ?? 0) >= since);
  return active.length >= quorumSize(s.voters.length);
}
