import type { HardState, LogPosition, Membership, NodeId, RaftMessage, Rng, SnapshotReply } from "@dister/types";
import { invariant, LOG_START, type SnapshotHeader } from "@dister/types/internal";
import { campaignOnSilence, endRound, measureScore, measureSoon, onCompare, onCompareReply } from "./comparison.ts";
import { Configurations } from "./configurations.ts";
import { becomeCandidate, campaign, isVoteIgnored, onVoteReply, onVoteRequest } from "./election.ts";
import { changeMembership, leaderTick, propose, transferLeadership } from "./leadership.ts";
import { logRepairOf, noteMatched, onDamagedReply, requestMarkRepaired } from "./log-repair.ts";
import { assertMessage, isTermPlausible } from "./message-check.ts";
import type { RaftOptions } from "./options.ts";
import { type LogReader, RaftLog } from "./raft-log.ts";
import { onReadIndex, onReadIndexReply, startRead } from "./reads.ts";
import type { Ready } from "./ready.ts";
import {
  maybeCommit,
  onAppend,
  onAppendReply,
  onHeartbeat,
  onHeartbeatReply,
  onPeerLost,
  recordMembership,
  replicate,
  sendTimeoutNow,
} from "./replication.ts";
import { becomeFollower, onLeaderContact, resetElectionDeadline } from "./role.ts";
import { CoreState } from "./state.ts";
import { type CoreStatus, statusOf } from "./status.ts";

/** Initial state of a core. */
export interface CoreStart {
  readonly id: NodeId;
  readonly options: RaftOptions;
  readonly rng: Rng;
  readonly log: LogReader;
  readonly hardState: HardState;
  /** Last entry that the state machine has applied. */
  readonly applied: LogPosition;
  /** Membership as of `applied`. */
  readonly membership: Membership;
  /** Highest position that a damaged log may have lost, from `LogStore.repairPoint`; by default, the log is intact. */
  readonly repairPoint?: LogPosition;
  readonly nowMs: number;
}

/**
 * Raft as a pure state machine, without I/O, timers, promises, clocks, or random numbers of its own. Every input has a
 * time and is valid in every state. Stale and unknown inputs are ignored; broken invariants throw.
 *
 * Pass inputs, then take Readys and execute them until {@link RaftCore.hasReady} is false.
 */
export class RaftCore {
  readonly #s: CoreState;

  constructor(start: CoreStart) {
    const { applied, membership } = start;
    const log = new RaftLog(start.log);
    invariant(applied.index <= log.lastIndex, `the state is at ${applied.index}, the log ends at ${log.lastIndex}`);
    const repair = logRepairOf(start.repairPoint ?? LOG_START);
    const { commit } = start.hardState;
    invariant(repair !== null || commit <= log.lastIndex, `commit ${commit}, log ends at ${log.lastIndex}`);
    // With a damaged log, only applied entries count as committed, because the later entries may differ from the committed ones.
    const hardState = { ...start.hardState, commit: repair === null ? commit : applied.index };
    const configurations = new Configurations(applied.index, membership);
    const s = new CoreState({ ...start, hardState, log, configurations, applied: applied.index });
    this.#s = s;
    s.repair = repair;
    s.nowMs = start.nowMs;
    s.roleSinceMs = start.nowMs;
    this.#findMemberships(applied.index);
    // This node may have confirmed a leader just before its restart, so it refuses votes for one election timeout (scenario E9).
    if (s.term > 0) s.leaderContactMs = start.nowMs;
    s.measureDeadlineMs = start.nowMs + s.options.measureMs * s.rng.next();
    resetElectionDeadline(s);
    if (s.voters.length === 1 && s.configurations.isVoter(s.id)) campaign(s, "only voter");
  }

  /** Records the membership entries that follow the applied index. They are in effect even if they are not committed. */
  #findMemberships(applied: number): void {
    const { log } = this.#s;
    for (let from = Math.max(applied + 1, log.firstIndex); from <= log.lastIndex;) {
      const entries = log.slice(from, log.lastIndex, this.#s.options.appendBytesMax);
      for (const entry of entries) recordMembership(this.#s, entry);
      from += entries.length;
    }
  }

  // ---- inputs ------------------------------------------------------------------------------------------------------

  /**
   * Handles a message from a peer.
   * @throws DisterError `DISTER_ERR_MESSAGE` for a message that no correct member sends; it has no effect.
   */
  step(from: NodeId, message: RaftMessage, nowMs: number): void {
    this.#s.nowMs = nowMs;
    if (this.#passesTerm(from, message)) this.#dispatch(from, message);
  }

  /** Compares terms (Raft §5.1). Returns false if the message needs no further handling. */
  #passesTerm(from: NodeId, message: RaftMessage): boolean {
    const s = this.#s;
    const { type, term } = message;
    if (type === "compare" || type === "compareReply" || type === "stand") return true;
    if (type === "vote" && message.pre) return true;
    if (type === "vote" && isVoteIgnored(s, message)) return false;
    if (term > s.term) {
      assertMessage(isTermPlausible(s, term), `term ${term} is too far above ${s.term}`);
      const leads = type === "append" || type === "heartbeat" || type === "timeoutNow";
      becomeFollower(s, term, leads ? from : null, "higher term");
    }
    if (term === s.term) return true;
    // The reply has the current term, so that an outdated leader steps down.
    if (type === "append") {
      const { index } = message.prev;
      s.sendAfterVote(from, { type: "appendReply", term: s.term, ok: false, index, hint: LOG_START });
    }
    if (type === "heartbeat") s.sendAfterVote(from, { type: "heartbeatReply", term: s.term, round: 0 });
    if (type === "vote") onVoteRequest(s, from, message);
    if (type === "readIndex") rejectReadIndex(s, from, message.id);
    return type === "voteReply" && message.pre;
  }

  #dispatch(from: NodeId, message: RaftMessage): void {
    const s = this.#s;
    switch (message.type) {
      case "vote":
        return onVoteRequest(s, from, message);
      case "voteReply":
        return onVoteReply(s, from, message);
      case "append":
        this.#refuseSecondLeader(from);
        return onAppend(s, from, message);
      case "appendReply":
        return onAppendReply(s, from, message);
      case "heartbeat":
        this.#refuseSecondLeader(from);
        return onHeartbeat(s, from, message);
      case "heartbeatReply":
        return onHeartbeatReply(s, from, message);
      case "damagedReply":
        return onDamagedReply(s, from, message);
      case "readIndex":
        return onReadIndex(s, from, message.id);
      case "readIndexReply":
        return onReadIndexReply(s, from, message);
      case "timeoutNow":
        if (s.leader === from) becomeCandidate(s, "leadership was handed over", true);
        return;
      case "compare":
        return onCompare(s, from, message.round);
      case "compareReply":
        return onCompareReply(s, from, message);
      case "stand":
        // A request from an earlier term was sent without knowing of an election that may still be running.
        if (s.role === "follower" && message.term >= s.term) campaign(s, "campaign requested by a peer");
        return;
    }
  }

  /** Rejects a second leader in one term (Raft §5.2), which is faulty or malicious (scenario E16). */
  #refuseSecondLeader(from: NodeId): void {
    const { leader, term } = this.#s;
    assertMessage(leader === null || leader === from, `term ${term} has two leaders: ${leader} and ${from}`);
  }

  /** Advances the time. Call it at {@link RaftCore.deadlineMs}; earlier calls are harmless. */
  tick(nowMs: number): void {
    const s = this.#s;
    s.nowMs = nowMs;
    if (s.comparison !== null && nowMs >= s.comparison.deadlineMs) endRound(s);
    if (nowMs >= s.measureDeadlineMs) measureScore(s);
    if (nowMs >= s.commitWriteMs) s.commitWriteWanted = true;
    if (s.role === "leader") leaderTick(s);
    else if (nowMs >= s.electionDeadlineMs) campaignOnSilence(s);
  }

  /** Time of the next tick. */
  get deadlineMs(): number {
    const s = this.#s;
    const role = s.role === "leader" ? Math.min(s.heartbeatDeadlineMs, s.quorumDeadlineMs) : s.electionDeadlineMs;
    const transfer = s.transfer?.deadlineMs ?? Number.POSITIVE_INFINITY;
    const comparison = s.comparison?.deadlineMs ?? Number.POSITIVE_INFINITY;
    return Math.min(role, s.measureDeadlineMs, comparison, transfer, s.commitWriteMs);
  }

  /** Reports that a part of a large message or of a snapshot has passed between this node and a peer. */
  peerProgress(peer: NodeId, nowMs: number): void {
    this.#s.nowMs = nowMs;
    this.#s.progress.get(peer)?.moved(nowMs);
  }

  /** Requests a write of the commit index, if it has changed. Call it before a planned stop. */
  writeCommit(): void {
    const s = this.#s;
    if (Number.isFinite(s.commitWriteMs)) s.commitWriteWanted = true;
  }

  /** Handles a new connection to a peer. */
  peerUp(nowMs: number): void {
    this.#s.nowMs = nowMs;
    measureSoon(this.#s);
  }

  /** Handles a closed connection. If the peer is the leader, the election starts early. */
  peerDown(peer: NodeId, nowMs: number): void {
    const s = this.#s;
    s.nowMs = nowMs;
    measureSoon(s);
    if (s.role === "leader") return onPeerLost(s, peer);
    if (s.leader !== peer || s.leaderConnectionLost) return;
    s.leaderConnectionLost = true;
    s.leaderContactMs = Number.NEGATIVE_INFINITY;
    // Wait a few milliseconds, so that the other nodes also notice that their connections to the leader have closed.
    s.electionDeadlineMs = Math.min(s.electionDeadlineMs, nowMs + 2 + 4 * s.rng.next());
  }

  /**
   * Proposes a command.
   * @throws DisterError if the command is not appended: `DISTER_ERR_NOT_LEADER`, `DISTER_ERR_NO_LEADER`,
   * `DISTER_ERR_TRANSFERRING`, `DISTER_ERR_BUSY`, `DISTER_ERR_TOO_LARGE`.
   */
  propose(payload: Uint8Array): LogPosition {
    return propose(this.#s, payload);
  }

  /** @throws DisterError as {@link RaftCore.propose}, and `DISTER_ERR_MEMBERSHIP`, `DISTER_ERR_MEMBERSHIP_PENDING`. */
  changeMembership(membership: Membership): LogPosition {
    return changeMembership(this.#s, membership);
  }

  /** @throws DisterError as {@link RaftCore.propose}, and `DISTER_ERR_INVALID` for a target that cannot lead. */
  transferLeadership(to: NodeId | undefined, nowMs: number): NodeId {
    this.#s.nowMs = nowMs;
    return transferLeadership(this.#s, to);
  }

  /** Requests a read index; the result comes as a {@link ReadState}. Each `id` is used once. */
  readIndex(id: number, nowMs: number): void {
    this.#s.nowMs = nowMs;
    startRead(this.#s, id);
  }

  /** Reports a {@link Write} as durable. */
  stored(seq: number, nowMs: number): void {
    const s = this.#s;
    s.nowMs = nowMs;
    const own = s.writeStored(seq);
    requestMarkRepaired(s);
    if (s.role === "leader") {
      // The leader counts its own entries only when they are durable (scenario R8).
      const progress = s.progress.get(s.id);
      if (progress?.acknowledged(s.log.durableIndex, nowMs)) maybeCommit(s);
    }
    for (const { message } of own) this.step(s.id, message, nowMs);
  }

  /** Reports that the log store has marked the log as repaired. From now on, this node votes again. */
  repaired(nowMs: number): void {
    const s = this.#s;
    s.nowMs = nowMs;
    s.repair = null;
    s.stateChanged = true;
  }

  /** Reports the entries up to `index` as applied. */
  applied(index: number): void {
    const s = this.#s;
    invariant(index === s.applying && index > s.applied, `applied ${index} while ${s.applied}..${s.applying}`);
    s.applied = index;
    s.configurations.applied(index);
  }

  /** Reports the result of sending a snapshot; null if the transfer failed. */
  snapshotSent(to: NodeId, reply: SnapshotReply | null, nowMs: number): void {
    const s = this.#s;
    s.nowMs = nowMs;
    if (reply !== null && reply.term > s.term && isTermPlausible(s, reply.term)) {
      return becomeFollower(s, reply.term, null, "higher term");
    }
    const progress = s.progress.get(to);
    if (s.role !== "leader" || progress?.state !== "snapshot") return;
    if (reply?.ok && reply.term === s.term) progress.acknowledged(Math.min(reply.index, s.log.lastIndex), nowMs);
    if (reply?.ok) progress.awaitedMs = Number.POSITIVE_INFINITY;
    progress.becomeProbe(nowMs);
    progress.paused = !reply?.ok; // After a failure, replication resumes with the next heartbeat reply.
    // A peer that has all entries leaves the probe state here. Otherwise, on an idle cluster, no append reply would end the
    // probe, and a learner would never become a voter.
    if (progress.match === s.log.lastIndex) progress.becomeReplicate(nowMs);
    s.replicate = true;
    if (s.transfer?.to === to) sendTimeoutNow(s); // On an idle cluster, no append reply would trigger this.
  }

  /**
   * Handles the offer of a snapshot.
   * @returns null to receive it (report with {@link RaftCore.snapshotInstalled} or {@link RaftCore.snapshotFailed}),
   *   otherwise the reply for the peer.
   * @throws DisterError as {@link RaftCore.step}.
   */
  offerSnapshot(from: NodeId, header: SnapshotHeader, nowMs: number): SnapshotReply | null {
    const s = this.#s;
    s.nowMs = nowMs;
    if (header.term < s.term) return { term: s.term, ok: false, index: 0 };
    if (header.term > s.term) {
      assertMessage(isTermPlausible(s, header.term), `term ${header.term} is too far above ${s.term}`);
      becomeFollower(s, header.term, from, "higher term");
    }
    this.#refuseSecondLeader(from);
    onLeaderContact(s, from);
    const { position } = header;
    if (s.installing) return { term: s.term, ok: false, index: 0 };
    if (position.index <= s.commit || s.log.matches(position)) {
      s.commit = Math.max(s.commit, position.index); // A snapshot contains only committed entries.
      return { term: s.term, ok: true, index: Math.min(s.commit, s.log.durableIndex) };
    }
    s.installing = true;
    return null;
  }

  /** Reports that the state machine and the log store have switched to the snapshot, and that both are durable. */
  snapshotInstalled(header: SnapshotHeader, nowMs: number): SnapshotReply {
    const s = this.#s;
    s.nowMs = nowMs;
    const { position, membership } = header;
    invariant(s.installing && position.index > s.commit, `snapshot at ${position.index}, commit is ${s.commit}`);
    s.installing = false;
    s.log.resetTo(position);
    s.configurations.reset(position.index, membership);
    s.commit = position.index;
    s.applying = position.index;
    s.applied = position.index;
    noteMatched(s, position.index, position.index);
    s.stateChanged = true;
    resetElectionDeadline(s);
    return { term: s.term, ok: true, index: position.index };
  }

  /** Reports that receiving a snapshot failed; the state is unchanged. */
  snapshotFailed(): SnapshotReply {
    this.#s.installing = false;
    return { term: this.#s.term, ok: false, index: 0 };
  }

  // ---- outputs -----------------------------------------------------------------------------------------------------

  /** Returns true if the core has output for its caller to execute, such as writes, messages, or entries to apply. */
  get hasReady(): boolean {
    const s = this.#s;
    return (
      s.writeNeeded ||
      s.replicate ||
      s.outbox.length > 0 ||
      s.readsDone.length > 0 ||
      s.snapshotsWanted.length > 0 ||
      s.stateChanged ||
      s.markRepairedPending ||
      (s.applying === s.applied && this.#applicable > s.applied)
    );
  }

  /**
   * The highest index that can be applied. Only durable entries are applied, so that the state machine is never ahead of the log
   * (scenario R7).
   */
  get #applicable(): number {
    const s = this.#s;
    return s.installing ? s.applied : Math.min(s.commit, s.log.durableIndex);
  }

  takeReady(): Ready {
    const s = this.#s;
    if (s.replicate) {
      s.replicate = false;
      replicate(s);
    }
    const write = s.takeWrite();
    const ready: Ready = {
      ...(write === undefined ? {} : { write }),
      messages: s.outbox,
      committed: this.#takeCommitted(),
      reads: s.readsDone,
      snapshots: s.snapshotsWanted,
      markRepaired: s.markRepairedPending,
      stateChanged: s.stateChanged,
    };
    s.outbox = [];
    s.readsDone = [];
    s.snapshotsWanted = [];
    s.markRepairedPending = false;
    s.stateChanged = false;
    return ready;
  }

  #takeCommitted(): Ready["committed"] {
    const s = this.#s;
    if (s.applying > s.applied || this.#applicable <= s.applied) return [];
    const entries = s.log.slice(s.applied + 1, this.#applicable, s.options.appendBytesMax);
    s.applying = entries.at(-1)!.index;
    return entries;
  }

  /** The known leader; cheaper than {@link RaftCore.status}. */
  get leader(): NodeId | null {
    return this.#s.leader;
  }

  /** The current term. */
  get term(): number {
    return this.#s.term;
  }

  /** The current membership, which is set by the newest membership entry in the log, even if that entry is not committed. */
  get membership(): Membership {
    return this.#s.configurations.current;
  }

  /** Returns true if Raft messages from this peer are accepted. See `Configurations.isKnown`. */
  isKnown(peer: NodeId): boolean {
    return this.#s.configurations.isKnown(peer);
  }

  /** Highest index known to be committed. */
  get commitIndex(): number {
    return this.#s.commit;
  }

  /** True if this node knows of committed entries that it has not applied yet, including entries that it has not received. */
  get lacksCommitted(): boolean {
    const s = this.#s;
    return Math.max(s.commit, s.knownCommit) > s.applied;
  }

  /** Last applied index. */
  get appliedIndex(): number {
    return this.#s.applied;
  }

  /** @param nowMs - the time up to which the durations in the status are measured; by default, the time of the last input. */
  status(nowMs: number = this.#s.nowMs): CoreStatus {
    return statusOf(this.#s, nowMs);
  }
}

function rejectReadIndex(s: CoreState, from: NodeId, id: number): void {
  s.send(from, { type: "readIndexReply", term: s.term, id, index: -1 });
}
