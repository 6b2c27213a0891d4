import {
  type Envelope,
  type HardState,
  invariant,
  LOG_ID_RANDOM_SIZE,
  type LogEntry,
  type NodeId,
  type RaftMessage,
  type Rng,
} from "@dister/types";
import { ByteWindow } from "./byte-window.ts";
import type { ComparisonResult } from "./comparison-result.ts";
import type { Configurations } from "./configurations.ts";
import type { LogRepair } from "./log-repair.ts";
import type { RaftOptions } from "./options.ts";
import type { Progress } from "./progress.ts";
import type { RaftLog } from "./raft-log.ts";
import type { ReadState } from "./ready.ts";

export type CoreRole = "follower" | "preCandidate" | "candidate" | "leader";

/** Reason of the last change of role or leader, for status output. */
export type ChangeReason =
  | "start"
  | "no leader"
  | "silence of the leader"
  | "connection to the leader closed"
  | "campaign requested by a peer"
  | "leadership was handed over"
  | "only voter"
  | "higher term"
  | "lost touch with a majority"
  | "removed from the membership"
  | "local disk stalled"
  | "replication stalled"
  | "leader announced itself";

/** Messages that are sent after a write is durable. */
interface HeldMessages {
  readonly seq: number;
  readonly envelopes: Envelope[];
}

/**
 * The complete state of a core, with the operations that all its parts share. The parts (election, replication, reads,
 * comparison) are functions of this state.
 */
export class CoreState {
  readonly id: NodeId;
  readonly options: RaftOptions;
  readonly rng: Rng;
  readonly log: RaftLog;
  readonly configurations: Configurations;

  term: number;
  /** Term at the start of the current period, see `isTermPlausible`. */
  termRise: { from: number; sinceMs: number };
  vote: NodeId | null;
  commit: number;
  /** Highest commit index that a leader has sent. It can be beyond the log of this node. */
  knownCommit = 0;
  /** Last entry passed to the state machine; `applied <= applying <= commit`. */
  applying: number;
  applied: number;

  role: CoreRole = "follower";
  leader: NodeId | null = null;
  reason: ChangeReason = "start";
  roleSinceMs = 0;
  nowMs = 0;

  /**
   * Time of the last message from the leader. A restart sets it as well, so that this node rejects votes for one
   * election timeout.
   */
  leaderContactMs = Number.NEGATIVE_INFINITY;
  /** The connection to the leader is closed, so the election starts early. */
  leaderConnectionLost = false;
  electionDeadlineMs = Number.POSITIVE_INFINITY;
  /**
   * The candidate of the last comparison did not win: the next timeout starts an election without another comparison.
   */
  compareFailed = false;
  votes = new Map<NodeId, boolean>();
  /** After a leadership that could not commit: how many in a row ended so, and the time until which others go first. */
  stalls = { count: 0, backOffUntilMs: Number.NEGATIVE_INFINITY };

  comparison: {
    round: number;
    startedMs: number;
    deadlineMs: number;
    /** True if the round selects a candidate, false if it only measures the score. */
    decides: boolean;
    answers: Map<NodeId, { term: number; index: number; scoreCount: number; score: number; leaderAlive: boolean }>;
    responseUs: Map<NodeId, number>;
  } | null = null;
  comparisonRound = 0;
  /** Result of the last round, for status output only. */
  lastComparison: ComparisonResult | null = null;
  measureDeadlineMs = Number.POSITIVE_INFINITY;
  scoreCount = 0;
  score = 0;

  /** A snapshot is being received: this node neither campaigns nor appends. */
  installing = false;
  /** Repair of a damaged log, during which this node neither campaigns nor votes; null if the log is intact. */
  repair: LogRepair | null = null;

  // Leader state.
  progress = new Map<NodeId, Progress>();
  termStart = 0;
  heartbeatDeadlineMs = Number.POSITIVE_INFINITY;
  quorumDeadlineMs = Number.POSITIVE_INFINITY;
  readonly uncommitted = new ByteWindow();
  transfer: { to: NodeId; deadlineMs: number } | null = null;

  // Reads: rounds of the leader, requests of a follower.
  readRound = 0;
  /** Unconfirmed rounds, oldest first. */
  readRounds: { round: number; index: number; reads: { from: NodeId; id: number }[] }[] = [];
  readsWaiting: { from: NodeId; id: number }[] = [];
  readsAsked = new Set<number>();

  // Output for the next Ready.
  outbox: Envelope[] = [];
  readsDone: ReadState[] = [];
  snapshotsWanted: NodeId[] = [];
  stateChanged = true;
  replicate = false;
  markRepairedPending = false;
  hardStateChanged = false;
  /** The commit index is written even without entries, see {@link CoreState.commitWriteMs}. */
  commitWriteWanted = false;
  #writtenCommit: number;
  #lastWriteMs: number;
  #afterNextWrite: Envelope[] = [];
  #heldBack: HeldMessages[] = [];
  #writeSeq = 0;
  #storedSeq = 0;
  #hardStateSeq = 0;
  /** Start times of the writes in progress, oldest first. */
  readonly #writeStartsMs: number[] = [];

  constructor(parts: {
    id: NodeId;
    options: RaftOptions;
    rng: Rng;
    log: RaftLog;
    configurations: Configurations;
    hardState: HardState;
    applied: number;
    nowMs: number;
  }) {
    this.id = parts.id;
    this.options = parts.options;
    this.rng = parts.rng;
    this.log = parts.log;
    this.configurations = parts.configurations;
    this.term = parts.hardState.term;
    this.termRise = { from: this.term, sinceMs: parts.nowMs };
    this.vote = parts.hardState.vote;
    this.commit = Math.max(parts.hardState.commit, parts.applied);
    this.#writtenCommit = this.commit;
    this.#lastWriteMs = parts.nowMs;
    this.applying = parts.applied;
    this.applied = parts.applied;
  }

  get voters(): readonly NodeId[] {
    return this.configurations.voters;
  }

  get otherVoters(): NodeId[] {
    return this.voters.filter((voter) => voter !== this.id);
  }

  drawNonce(): number {
    return Math.floor(this.rng.next() * LOG_ID_RANDOM_SIZE);
  }

  /** Sends a message with the next Ready. */
  send(to: NodeId, message: RaftMessage): void {
    this.outbox.push({ to, message });
  }

  /** Sends a message when all changes so far are durable. */
  sendAfterWrite(to: NodeId, message: RaftMessage): void {
    this.#afterNextWrite.push({ to, message });
  }

  /** Sends a message when term and vote are durable, without waiting for entries. */
  sendAfterVote(to: NodeId, message: RaftMessage): void {
    if (this.hardStateChanged || this.#hardStateSeq > this.#storedSeq) this.sendAfterWrite(to, message);
    else this.send(to, message);
  }

  /** Returns the next write, and holds dependent messages until it is durable. */
  takeWrite(): { seq: number; entries: readonly LogEntry[]; hardState?: HardState } | undefined {
    if (!this.hardStateChanged && !this.log.hasPending && !this.commitWriteWanted) {
      this.#holdUntilWritten();
      return undefined;
    }
    const seq = ++this.#writeSeq;
    const entries = this.log.takePending(seq);
    // The remaining entries follow with the next write, and the held messages may depend on them.
    if (!this.log.hasPending) this.#holdUntilWritten();
    this.#writeStartsMs.push(this.nowMs);
    // The stored commit index must not include entries that are not written yet.
    const commit = Math.min(this.commit, this.log.pendingFrom - 1);
    const isChanged = this.hardStateChanged || commit > this.#writtenCommit;
    if (this.hardStateChanged) this.#hardStateSeq = seq;
    this.hardStateChanged = false;
    this.commitWriteWanted = false;
    this.#writtenCommit = commit;
    this.#lastWriteMs = this.nowMs;
    return isChanged ? { seq, entries, hardState: { term: this.term, vote: this.vote, commit } } : { seq, entries };
  }

  /**
   * Time at which the commit index gets a write of its own; infinity if it needs none. It is part of every write, so that a
   * restarted node applies what it had applied before, without a leader.
   */
  get commitWriteMs(): number {
    const isNeeded = this.commit > this.#writtenCommit && !this.commitWriteWanted && !this.installing;
    return isNeeded ? this.#lastWriteMs + this.options.heartbeatMs : Number.POSITIVE_INFINITY;
  }

  /** Holds messages until the newest write is durable. */
  #holdUntilWritten(): void {
    const envelopes = this.#afterNextWrite;
    if (envelopes.length === 0) return;
    this.#afterNextWrite = [];
    if (this.#storedSeq === this.#writeSeq) {
      const own = this.#release(envelopes);
      invariant(own.length === 0, "this node's own vote needs a write");
    } else this.#heldBack.push({ seq: this.#writeSeq, envelopes });
  }

  /** Start time of the oldest write in progress; infinity if there is none. */
  get oldestWriteMs(): number {
    return this.#writeStartsMs[0] ?? Number.POSITIVE_INFINITY;
  }

  get writeNeeded(): boolean {
    return this.hardStateChanged || this.commitWriteWanted || this.log.hasPending || this.#afterNextWrite.length > 0;
  }

  /** Marks a write as durable and releases the messages that depend on it. Returns those to this node. */
  writeStored(seq: number): Envelope[] {
    this.log.stored(seq);
    this.#storedSeq = seq;
    this.#writeStartsMs.shift();
    const own: Envelope[] = [];
    while (this.#heldBack.length > 0 && this.#heldBack[0]!.seq <= seq) {
      own.push(...this.#release(this.#heldBack.shift()!.envelopes));
    }
    return own;
  }

  /** Adds messages to the outbox. Returns those to this node, which the core handles itself. */
  #release(envelopes: readonly Envelope[]): Envelope[] {
    const own: Envelope[] = [];
    for (const envelope of envelopes) {
      const { type, term } = envelope.message;
      // Messages of an earlier term are dropped: this node has joined a later term since.
      if (
        (type === "appendReply" || type === "damagedReply" || type === "voteReply" || type === "vote") &&
        term < this.term
      )
        continue;
      if (envelope.to === this.id) own.push(envelope);
      else this.outbox.push(envelope);
    }
    return own;
  }
}
