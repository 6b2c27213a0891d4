import { DisterError, ENTRY_KIND, LIMITS, type LogEntry, type NodeId } from "@dister/types";
import {
  type AppendReply,
  type AppendRequest,
  decodeMembership,
  type Heartbeat,
  type HeartbeatReply,
  LOG_START,
} from "@dister/types/internal";
import { comparedIndex, noteMatched, replyDamaged } from "./log-repair.ts";
import { assertMemberships, assertMessage } from "./message-check.ts";
import type { Progress } from "./progress.ts";
import { reachedByMajority } from "./quorum.ts";
import { finishReadRounds, startReadRound } from "./reads.ts";
import { becomeFollower, onLeaderContact } from "./role.ts";
import type { CoreState } from "./state.ts";

/** Heartbeat intervals without progress after which the leader assumes that messages were lost. */
const SILENT_HEARTBEATS = 4;

// ---- follower ------------------------------------------------------------------------------------------------------

/** Handles AppendEntries from the leader of the current term (Raft §5.3). */
export function onAppend(s: CoreState, from: NodeId, request: AppendRequest): void {
  onLeaderContact(s, from);
  if (s.installing) return; // The snapshot replaces the log; the leader sends the entries again.
  const { prev, entries } = request;
  if (prev.index < s.log.base.index) {
    // Entries before the base are committed and therefore match.
    return replyAppend(s, from, Math.max(s.commit, s.log.base.index), request.commit);
  }
  if (!s.log.matches(prev)) {
    const hint = s.log.lastIndexOfTermAtMost(prev.index, prev.term);
    if (s.repair !== null) return replyDamaged(s, from, hint);
    s.sendAfterWrite(from, { type: "appendReply", term: s.term, ok: false, index: prev.index, hint });
    return;
  }
  const last = prev.index + entries.length;
  const fresh = entries.findIndex((entry) => s.log.termAt(entry.index) !== entry.term);
  // Only a conflict truncates the log: a delayed or duplicate request must not.
  if (fresh >= 0) appendEntries(s, entries.slice(fresh));
  const { commit } = s;
  advanceCommit(s, Math.min(request.commit, last));
  // A message that only announces a new commit index for this leader's entries needs no reply. The entries were acknowledged when
  // they arrived, and if that reply was lost, the leader sends them again.
  const isNotice = entries.length === 0 && prev.term === s.term && s.commit > commit && s.repair === null;
  if (!isNotice) replyAppend(s, from, last, request.commit);
}

function appendEntries(s: CoreState, entries: readonly LogEntry[]): void {
  const from = entries[0]!.index;
  assertMessage(from > s.commit, `entry ${from} would replace a committed one, commit is ${s.commit}`);
  assertMemberships(entries);
  s.configurations.truncateFrom(from);
  s.log.append(entries);
  for (const entry of entries) recordMembership(s, entry);
}

function replyAppend(s: CoreState, to: NodeId, index: number, leaderCommit: number): void {
  if (s.repair !== null) {
    noteMatched(s, index, leaderCommit);
    return replyDamaged(s, to, LOG_START);
  }
  s.sendAfterWrite(to, { type: "appendReply", term: s.term, ok: true, index, hint: LOG_START });
}

/** Records a membership entry, which takes effect when it is appended. */
export function recordMembership(s: CoreState, entry: LogEntry): void {
  if (entry.kind !== ENTRY_KIND.membership) return;
  s.configurations.append(entry.index, decodeMembership(entry.payload));
  s.stateChanged = true;
}

export function onHeartbeat(s: CoreState, from: NodeId, heartbeat: Heartbeat): void {
  onLeaderContact(s, from);
  s.knownCommit = Math.max(s.knownCommit, heartbeat.leaderCommit);
  if (!s.installing) {
    // A commit index beyond the end of the log is expected if the log is damaged. If the log is intact, the data directory must
    // be an old copy. The node has then lost its votes as well, and can only return as a new member.
    if (heartbeat.commit > s.log.lastIndex && s.repair === null) {
      const reason = `this node has acknowledged log entry ${heartbeat.commit}, but its log ends at ${s.log.lastIndex}`;
      throw new DisterError("DISTER_ERR_OUTDATED", { reason });
    }
    advanceCommit(s, Math.min(heartbeat.commit, comparedIndex(s)));
  }
  if (s.repair !== null) return replyDamaged(s, from, s.log.last);
  s.sendAfterVote(from, { type: "heartbeatReply", term: s.term, round: heartbeat.round });
}

function advanceCommit(s: CoreState, commit: number): void {
  if (commit > s.commit) s.commit = commit;
}

// ---- leader --------------------------------------------------------------------------------------------------------

/**
 * Sends every peer the entries that it lacks, as far as the limit on unacknowledged messages allows. It runs once for each output
 * of the core (`Ready`), so entries that were proposed together are sent together.
 */
export function replicate(s: CoreState): void {
  for (const [id, progress] of s.progress) if (id !== s.id) sendAppends(s, id, progress);
}

function sendAppends(s: CoreState, to: NodeId, progress: Progress): void {
  // A probe can be empty: a peer may lack entries although there are no new ones.
  const isIncomplete = (): boolean =>
    progress.next <= s.log.lastIndex || (progress.state === "probe" && progress.match < s.log.lastIndex);
  const { probed } = progress;
  if (progress.isCaughtUp && (s.log.lastIndex > probed.lastIndex || s.commit > probed.commit)) progress.resume();
  while (progress.canSend(s.options.inflightAppendsMax) && isIncomplete()) {
    if (!sendAppend(s, to, progress)) return;
    if (progress.state === "probe") return;
    if (progress.next <= s.log.lastIndex && progress.next < s.log.pendingFrom) {
      // Older entries follow with the next Ready: reading a whole window from the disk would delay heartbeats and clients.
      s.replicate = true;
      return;
    }
  }
  // Without new entries the commit index is sent alone, so that reads on a follower do not wait for a heartbeat.
  const peerCommit = Math.min(s.commit, progress.match);
  if (progress.state === "replicate" && peerCommit > progress.sentCommit && progress.next > s.log.lastIndex) {
    sendAppend(s, to, progress);
  }
}

/**
 * Sends an empty append to the peers that have all entries. Heartbeats use another connection, so an idle leader would not
 * detect that entries, forwarded writes, and reads no longer get through.
 */
export function probeIdlePeers(s: CoreState): void {
  for (const [id, progress] of s.progress) {
    if (id === s.id || progress.match < s.log.lastIndex) continue;
    progress.awaitedMs = Math.min(progress.awaitedMs, s.nowMs);
    s.send(id, { type: "append", term: s.term, prev: s.log.last, entries: [], commit: progress.sentCommit });
  }
}

function sendAppend(s: CoreState, to: NodeId, progress: Progress): boolean {
  const prevIndex = progress.next - 1;
  const prevTerm = s.log.termAt(prevIndex);
  // Start waiting for a reply, unless the peer has all entries: a message that only announces a commit index gets no reply.
  if (progress.match < s.log.lastIndex) progress.awaitedMs = Math.min(progress.awaitedMs, s.nowMs);
  if (prevTerm === undefined || prevIndex < s.log.base.index) {
    progress.becomeSnapshot();
    s.snapshotsWanted.push(to);
    return false;
  }
  const next = s.log.slice(progress.next, s.log.lastIndex, s.options.appendBytesMax);
  // A probe leaves out a large entry. Probes are repeated with every heartbeat, and the copies would fill a slow link for
  // minutes. A peer with a damaged log is the exception, because it receives entries only through probes.
  const isLarge = (next[0]?.payload.length ?? 0) > LIMITS.appendBytesMax;
  const entries = isLarge && progress.state === "probe" && !progress.damaged ? [] : next;
  s.send(to, {
    type: "append",
    term: s.term,
    prev: { index: prevIndex, term: prevTerm },
    entries,
    commit: s.commit,
  });
  progress.sentCommit = Math.min(s.commit, prevIndex + entries.length);
  if (entries.length > 0 || progress.state === "probe") {
    if (progress.inflight.length === 0) progress.progressMs = s.nowMs;
    if (progress.state === "probe") progress.probed = { ms: s.nowMs, lastIndex: s.log.lastIndex, commit: s.commit };
    progress.sent(prevIndex + entries.length);
  }
  return true;
}

export function onAppendReply(s: CoreState, from: NodeId, reply: AppendReply): void {
  const progress = s.progress.get(from);
  if (s.role !== "leader" || progress === undefined) return;
  if (reply.ok) onAcknowledged(s, from, progress, reply.index);
  else onRejected(s, progress, reply);
}

function onAcknowledged(s: CoreState, from: NodeId, progress: Progress, index: number): void {
  assertMessage(index <= s.log.lastIndex, `${from} acknowledged ${index}, the log ends at ${s.log.lastIndex}`);
  const hasAdvanced = progress.acknowledged(index, s.nowMs);
  if (progress.match === s.log.lastIndex) progress.awaitedMs = Number.POSITIVE_INFINITY;
  else if (hasAdvanced) progress.awaitedMs = s.nowMs;
  if (progress.state === "probe" && progress.match >= progress.next - 1) progress.becomeReplicate(s.nowMs);
  // A follower that can continue from the log needs no snapshot (scenario S4).
  if (progress.state === "snapshot" && progress.match >= s.log.base.index) progress.becomeReplicate(s.nowMs);
  if (hasAdvanced) maybeCommit(s);
  s.replicate = true;
  if (s.transfer?.to === from) sendTimeoutNow(s);
}

function onRejected(s: CoreState, progress: Progress, reply: AppendReply): void {
  // A peer that rejects an acknowledged index has lost entries. Probes continue at the pace of heartbeats.
  const stale = reply.index <= progress.match || (progress.state === "probe" && reply.index !== progress.next - 1);
  const isAnswer = progress.state === "probe" && progress.paused && !progress.isRejected;
  if (stale && isAnswer && reply.index === progress.match && reply.index > 0) {
    progress.isRejected = true;
    progress.lossRejections++;
    if (progress.lostData) s.stateChanged = true;
  }
  if (stale || progress.state === "snapshot") return;
  // Leader and follower both skip complete terms: the follower returns its last entry with at most the rejected term,
  // and the leader continues from there. A conflict costs one round trip per term, not per entry (Raft §5.3).
  const agreed = s.log.lastIndexOfTermAtMost(reply.hint.index, reply.hint.term);
  progress.awaitedMs = s.nowMs;
  progress.becomeProbe(s.nowMs);
  // If even the base of the leader's log conflicts, no entry can match, and the peer needs a snapshot.
  const conflicts = agreed.term > reply.hint.term;
  progress.next = Math.max(progress.match + 1, conflicts ? agreed.index : agreed.index + 1);
  s.replicate = true;
}

/** Commits entries of the current term that are durable on a majority of the voters (Raft §5.4.2). */
export function maybeCommit(s: CoreState): void {
  const index = reachedByMajority(s.voters, (voter) => s.progress.get(voter)?.counted ?? 0);
  if (index <= s.commit || s.log.termAt(index) !== s.term) return;
  const from = s.commit;
  s.commit = index;
  s.stalls.count = 0;
  s.uncommitted.release(index);
  s.replicate = true;
  startReadRound(s);
  if (s.configurations.index > from && s.configurations.index <= index) onMembershipCommitted(s);
}

function onMembershipCommitted(s: CoreState): void {
  s.stateChanged = true;
  finishReadRounds(s);
  if (s.configurations.isVoter(s.id)) return;
  // A removed leader leads until its removal is committed (dissertation §4.2.2). It sends the commit index before it
  // steps down, because the others may have no leader afterwards.
  replicate(s);
  becomeFollower(s, s.term, null, "removed from the membership");
}

export function onHeartbeatReply(s: CoreState, from: NodeId, reply: HeartbeatReply): void {
  const progress = s.progress.get(from);
  if (s.role !== "leader" || progress === undefined) return;
  progress.activeMs = s.nowMs;
  if (progress.state === "probe") progress.paused = false;
  const silentMs = s.nowMs - progress.progressMs;
  if (progress.inflight.length > 0 && silentMs > SILENT_HEARTBEATS * s.options.heartbeatMs) {
    progress.becomeProbe(s.nowMs);
  }
  s.replicate = true;
  // Ignore a round number that this leader has not started yet.
  if (reply.round <= s.readRound) progress.readRound = Math.max(progress.readRound, reply.round);
  finishReadRounds(s);
}

/** Handles a closed connection, which may have lost messages. */
export function onPeerLost(s: CoreState, peer: NodeId): void {
  const progress = s.progress.get(peer);
  if (progress?.state === "replicate" && progress.match < s.log.lastIndex) progress.becomeProbe(s.nowMs);
}

/** Stops replication to each removed member that has been sent the news that its removal is committed, or that is unreachable. */
export function dropRemoved(s: CoreState): void {
  for (const [id, progress] of s.progress) {
    if (!progress.leaving || s.commit < s.configurations.index) continue;
    const isNotified = progress.sentCommit >= s.configurations.index;
    const isUnreachable = s.nowMs - progress.activeMs > s.options.electionTimeoutMs;
    if (isNotified || isUnreachable) s.progress.delete(id);
  }
}

/**
 * During a leadership transfer, tells the chosen successor to start an election at once, provided that it has all entries
 * (Ongaro's dissertation on Raft, §3.10).
 */
export function sendTimeoutNow(s: CoreState): void {
  const to = s.transfer!.to;
  if (s.progress.get(to)?.match !== s.log.lastIndex) return;
  s.send(to, { type: "timeoutNow", term: s.term });
}
