import type { NodeId } from "../base/ids.ts";
import type { LogEntry, LogPosition } from "./log-entry.ts";
import type { Membership } from "./membership.ts";

interface WithTerm {
  /** Term of the sender; 0 only where the comment of a message allows it. */
  readonly term: number;
}

/** RequestVote (Raft §5.2) or, with `pre`, a pre-vote (dissertation §9.6). */
export interface VoteRequest extends WithTerm {
  readonly type: "vote";
  /** With `pre`, `term` is the term of the possible election; the sender has not adopted it. */
  readonly pre: boolean;
  readonly last: LogPosition;
  /** True for a campaign at the request of the old leader: voters then grant votes although a leader is active. */
  readonly transfer: boolean;
}

/** Reply to a vote request. */
export interface VoteReply extends WithTerm {
  readonly type: "voteReply";
  readonly pre: boolean;
  readonly granted: boolean;
  /** Term of the request; replies to earlier rounds are ignored. */
  readonly asked: number;
}

/** AppendEntries (Raft §5.3). */
export interface AppendRequest extends WithTerm {
  readonly type: "append";
  /** Position before the first of `entries`. */
  readonly prev: LogPosition;
  /** Consecutive from `prev.index + 1`; empty to send the commit index or to probe. */
  readonly entries: readonly LogEntry[];
  readonly commit: number;
}

/** Reply to AppendEntries. */
export interface AppendReply extends WithTerm {
  readonly type: "appendReply";
  readonly ok: boolean;
  /**
   * If `ok`, the highest index that matches the leader's log and is durable at the receiver. Otherwise `prev.index` of the
   * rejected request.
   */
  readonly index: number;
  /**
   * If the follower has rejected the entries, where the leader should continue: the last position in the follower's log whose
   * term is not above `prev.term` of the rejected request. `{index: 0, term: 0}` if `ok` is true.
   */
  readonly hint: LogPosition;
}

/** Heartbeat of a leader; also confirms reads. */
export interface Heartbeat extends WithTerm {
  readonly type: "heartbeat";
  /**
   * The commit index, capped at the receiver's match index, so that the receiver never commits entries that differ from the
   * leader's.
   */
  readonly commit: number;
  /** The commit index of the leader, by which the receiver detects that it lacks entries. */
  readonly leaderCommit: number;
  /**
   * The leader confirms linearizable reads in batches, each with one round of heartbeats. This is the number of that round, which
   * is unique within a term; 0 if the heartbeat confirms no reads.
   */
  readonly round: number;
}

/** Reply to a heartbeat. */
export interface HeartbeatReply extends WithTerm {
  readonly type: "heartbeatReply";
  readonly round: number;
}

/**
 * The reply to appends and heartbeats from a node whose log has lost entries that it had acknowledged. It revokes all earlier
 * acknowledgments, and the node does not count towards a majority until it sends normal replies again.
 */
export interface DamagedReply extends WithTerm {
  readonly type: "damagedReply";
  /** Highest index that matches the log of the leader of this term, 0 for none. */
  readonly matched: number;
  /**
   * If `matched` is 0: the log position from which the leader can continue to send entries, as in {@link AppendReply}. Otherwise
   * `{index: 0, term: 0}`.
   */
  readonly hint: LogPosition;
}

/** A request of a follower for a read index (dissertation §6.4). */
export interface ReadIndexRequest extends WithTerm {
  readonly type: "readIndex";
  /** Unique among the requests of the sender since its start. */
  readonly id: number;
}

/**
 * The leader's reply to a follower that asks up to which index it must apply the log before a linearizable read. An `index` of -1
 * means that no such index is available now.
 */
export interface ReadIndexReply extends WithTerm {
  readonly type: "readIndexReply";
  readonly id: number;
  readonly index: number;
}

/** Requests an immediate election campaign of the receiver (dissertation §3.10). */
export interface TimeoutNow extends WithTerm {
  readonly type: "timeoutNow";
}

/**
 * Asks a peer for its log position and its connection score, in the comparison round that picks the best candidate. `term` has no
 * effect on the receiver.
 */
export interface CompareRequest extends WithTerm {
  readonly type: "compare";
  /** Numbers the sender's attempts to find the best candidate for an election. The sender ignores replies to earlier attempts. */
  readonly round: number;
}

/**
 * The reply to a {@link CompareRequest}. It tells how up to date and how well connected the sender is, so that the best candidate
 * for an election can be found. `term` has no effect on the receiver.
 */
export interface CompareReply extends WithTerm {
  readonly type: "compareReply";
  readonly round: number;
  readonly last: LogPosition;
  /**
   * Number of peers that replied in the sender's last comparison round, and the sum of their response times in
   * microseconds.
   */
  readonly scoreCount: number;
  readonly score: number;
  /** True if the sender has a leader and does not suspect it. */
  readonly leaderAlive: boolean;
}

/**
 * Asks the receiver to campaign first, because it is the best connected of the most up-to-date members. The receiver runs a
 * normal pre-vote, unless its own term is higher. It does not adopt `term`.
 */
export interface CampaignRequest extends WithTerm {
  readonly type: "stand";
}

/** All messages between Raft cores. The union is closed: a codec supports exactly these. */
export type RaftMessage =
  | VoteRequest
  | VoteReply
  | AppendRequest
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | DamagedReply
  | ReadIndexRequest
  | ReadIndexReply
  | TimeoutNow
  | CompareRequest
  | CompareReply
  | CampaignRequest;

export type RaftMessageType = RaftMessage["type"];

/**
 * Returns the port on which a message is sent. Heartbeats, votes, and replies with a read index use `raft`, so that they never
 * queue behind log entries. A request for a read index uses `repl`, like forwarded writes, so a follower that can read can also
 * write.
 */
export function messagePort({ type }: RaftMessage): "raft" | "repl" {
  return type === "append" || type === "appendReply" || type === "readIndex" ? "repl" : "raft";
}

/** Header of a snapshot, sent before its chunks (InstallSnapshot, Raft §7). */
export interface SnapshotHeader {
  readonly term: number;
  /** Last entry in the snapshot. */
  readonly position: LogPosition;
  /** Membership as of `position`. */
  readonly membership: Membership;
}

/** Offer of a snapshot, sent before its chunks: the header and the identity of the content. */
export interface SnapshotOffer extends SnapshotHeader {
  readonly content: SnapshotContent;
}

/**
 * The reply of a node that was sent a snapshot. The node replies once it has stored the snapshot durably and uses it, or has
 * rejected it.
 */
export interface SnapshotReply {
  readonly term: number;
  readonly ok: boolean;
  /** The highest index at which the log of the snapshot's receiver matches the leader's log. */
  readonly index: number;
}

/** A message with its receiver. */
export interface Envelope {
  readonly to: NodeId;
  readonly message: RaftMessage;
}

/** Identifies the content of a snapshot before its chunks are read. */
export interface SnapshotContent {
  /** SHA-256 of the content, 64 lowercase hexadecimal digits; equal on every node for the same position. */
  readonly digest: string;
  /** Number of chunks, 1 or more. */
  readonly chunkCount: number;
  /** Total size of all chunks. */
  readonly byteCount: number;
}
