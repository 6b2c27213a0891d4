import type { HardState, LogEntry, LogPosition, NodeId, RaftMessage, Rng } from "@dister/types";
import { type Envelope, invariant, LOG_ID_RANDOM_SIZE } from "@dister/types/internal";
import { ByteWindow } from "./byte-window.ts";
import type { ComparisonResult } from "./comparison-result.ts";
import type { Configurations } from "./configurations.ts";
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

/** Progress of the repair of a damaged log. */
export interface LogRepair {
  /**
   * The repair point. `index` is the highest index that this node may have acknowledged before the damage, and `term` is the
   * node's term when the damage was found.
   */
  readonly lost: LogPosition;
  /**
   * The log index at which this node's damaged log again contained every entry that it may have lost; 0 while entries are still
   * missing. `completeTerm` is the term of the leader that sent those entries.
   */
  completeIndex: number;
  completeTerm: number;
  /** The index up to which this node's log is known to match the log of the leader of the term `matchedTerm`. */
  matched: number;
  matchedTerm: number;
  isRequested: boolean;
}

/**
 * The complete state of a Raft core, with the operations that all parts of the core share. The parts (election, replication,
 * reads, comparison) are functions that work on this state.
 *
 * A node starts as a `follower`. It becomes a `preCandidate` when it asks for pre-votes, a `candidate` when a majority grants
 * them, and the `leader` when it wins the election. A higher term makes it a follower again. `applied <= applying <= commit`
 * always holds, and `term` never decreases. A message that depends on a write is held back until that write is durable.
 */
export class CoreState {
  readonly id: NodeId;
  readonly options: RaftOptions;
  readonly rng: Rng;
  readonly log: RaftLog;
  readonly configurations: Configurations;

  term: number;
  /**
   * The start of the current period in which `isTermPlausible` limits how far peers can raise the term: this node's term at that
   * moment, and the time.
   */
  termRise: { from: number; sinceMs: number };
  /** The node that this node voted for in the current term; null if it has not voted. */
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
   * True if the voters were polled for the best candidate, and that candidate did not win. The next timeout then starts an
   * election without another poll.
   */
  compareFailed = false;
  /** The replies in the current election or pre-vote: true if the voter granted its vote. */
  votes = new Map<NodeId, boolean>();
  /**
   * How many times in a row this node has given up its leadership after failing to make progress, and the time until which it
   * does not campaign.
   */
  stalls = { count: 0, backOffUntilMs: Number.NEGATIVE_INFINITY };

  /**
   * The running poll in which this node asks the other voters for their log positions and measures their response times; null if
   * there is none.
   */
  comparison: {
    round: number;
    startedMs: number;
    deadlineMs: number;
    /** True if this poll of the voters selects a candidate for leader, false if it only measures their response times. */
    decides: boolean;
    answers: Map<NodeId, { term: number; index: number; scoreCount: number; score: number; leaderAlive: boolean }>;
    responseUs: Map<NodeId, number>;
  } | null = null;
  comparisonRound = 0;
  /** The result of this node's last poll of the other voters (a comparison round), for status output only. */
  lastComparison: ComparisonResult | null = null;
  measureDeadlineMs = Number.POSITIVE_INFINITY;
  /** The number of voters that replied to this node's last poll (a comparison round). */
  scoreCount = 0;
  /** The sum of the voters' response times in this node's last poll (a comparison round), in microseconds. */
  score = 0;

  /** True while this node is receiving a snapshot. Meanwhile, it neither campaigns nor appends entries. */
  installing = false;
  /** Repair of a damaged log, during which this node neither campaigns nor votes; null if the log is intact. */
  repair: LogRepair | null = null;

  // Leader state.
  progress = new Map<NodeId, Progress>();
  /** Index of the empty entry that this leader appended at the start of its term. */
  termStart = 0;
  heartbeatDeadlineMs = Number.POSITIVE_INFINITY;
  /** When the leader next checks that it is still in contact with a majority. */
  quorumDeadlineMs = Number.POSITIVE_INFINITY;
  readonly uncommitted = new ByteWindow();
  /** The leadership transfer in progress; null if there is none. */
  transfer: { to: NodeId; deadlineMs: number } | null = null;

  // Linearizable reads.
  readRound = 0;
  /** Unconfirmed rounds, oldest first. */
  readRounds: { round: number; index: number; reads: { from: NodeId; id: number }[] }[] = [];
  /** On the leader: the linearizable reads that wait for the next round of heartbeats, which will confirm the leadership. */
  readsWaiting: { from: NodeId; id: number }[] = [];
  /** On a follower: the ids of the reads for which it has asked the leader and has no reply yet. */
  readsAsked = new Set<number>();

  // Output for the next Ready.
  outbox: Envelope[] = [];
  readsDone: ReadState[] = [];
  snapshotsWanted: NodeId[] = [];
  stateChanged = true;
  /** True if the core's next output (`Ready`) should include messages with the entries that the peers lack. */
  replicate = false;
  markRepairedPending = false;
  hardStateChanged = false;
  /**
   * True if the commit index should be written now, even though there are no entries to write; see
   * {@link CoreState.commitWriteMs}.
   */
  commitWriteWanted = false;
  #writtenCommit: number;
  #lastWriteMs: number;
  /** Outgoing messages that must wait until all changes so far are durable, but for which no log write has been started yet. */
  #afterNextWrite: Envelope[] = [];
  /** Messages that wait for a write in progress, oldest write first. */
  #heldBack: HeldMessages[] = [];
  /** Sequence number of the newest write. */
  #writeSeq = 0;
  /** Sequence number of the newest durable write. */
  #storedSeq = 0;
  /** The sequence number of the newest write to the log store that changed this node's Raft term or vote. */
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

  /** Queues a message for the core's next output (`Ready`), without waiting for any write to disk. */
  send(to: NodeId, message: RaftMessage): void {
    this.outbox.push({ to, message });
  }

  /** Sends a message when all changes so far are durable. */
  sendAfterWrite(to: NodeId, message: RaftMessage): void {
    this.#afterNextWrite.push({ to, message });
  }

  /**
   * Sends a message as soon as this node's term and vote are durable. If they already are, it does not wait for log entries that
   * are still being written.
   */
  sendAfterVote(to: NodeId, message: RaftMessage): void {
    if (this.hardStateChanged || this.#hardStateSeq > this.#storedSeq) this.sendAfterWrite(to, message);
    else this.send(to, message);
  }

  /**
   * Returns the entries and the hard state (term, vote, commit index) to write to the log store next; undefined if there is
   * nothing to write. Messages that depend on this write are held back until it is durable.
   */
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
   * When the commit index is due to be written without any entries; infinity if no such write is needed. Normally, it is saved
   * with the next write of entries. It is saved so that a restarted node can apply the same entries again without a leader.
   */
  get commitWriteMs(): number {
    const isNeeded = this.commit > this.#writtenCommit && !this.commitWriteWanted && !this.installing;
    return isNeeded ? this.#lastWriteMs + this.options.heartbeatMs : Number.POSITIVE_INFINITY;
  }

  /**
   * Makes the messages in `#afterNextWrite` wait for the newest write to the log store, or releases them if that write is already
   * durable.
   */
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

  /**
   * Marks a write as durable, and releases the messages that waited for it. Returns the released messages that are addressed to
   * this node.
   */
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

  /**
   * Adds messages to the outbox, except for messages addressed to this node. Those are returned, and the core handles them
   * itself.
   */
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
