import { type Membership, type NodeId, RAFT_ROLE, type RaftRole } from "@dister/types";
import type { ComparisonResult } from "./comparison-result.ts";
import type { Progress } from "./progress.ts";
import type { ChangeReason, CoreRole, CoreState } from "./state.ts";

/** Replication progress of a peer. */
export interface PeerProgress {
  readonly id: NodeId;
  readonly match: number;
  readonly next: number;
  readonly state: "probe" | "replicate" | "snapshot";
  readonly silentMs: number;
  /** The log of the peer is damaged and under repair: the peer does not count towards a majority. */
  readonly damaged: boolean;
  /** The peer lost acknowledged entries without detecting it (scenario R13): remove it and let it join again. */
  readonly lostData: boolean;
}

/** What one member knows about consensus at one moment, without asking the others (Raft figure 2). */
export interface CoreStatus {
  readonly id: NodeId;
  readonly role: CoreRole;
  readonly raftRole: RaftRole;
  readonly term: number;
  /** Null while no leader is known. */
  readonly leader: NodeId | null;
  /**
   * Reason of the last change of role or leader.
   * @internal
   */
  readonly reason: ChangeReason;
  /** @internal */
  readonly roleSinceMs: number;
  /** The highest log index that this member knows to be committed (Raft §5.3). */
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** The log is on this member's disk up to this index. */
  readonly durableIndex: number;
  readonly firstIndex: number;
  readonly membership: Membership;
  /** Index of the entry with the current membership. */
  readonly membershipIndex: number;
  /** The number of response times in `score`. */
  readonly scoreCount: number;
  /** The sum of the voters' response times in this node's last poll (a comparison round), in microseconds. */
  readonly score: number;
  /**
   * The result of this node's last poll of the other voters for their log positions and response times; null before the first.
   * @internal
   */
  readonly comparison: ComparisonResult | null;
  /** Milliseconds since the last message from the leader; 0 on the leader, null without a leader. */
  readonly leaderSilentMs: number | null;
  /**
   * For how many milliseconds the oldest unfinished log write has been running; 0 if no write is in progress.
   * @internal
   */
  readonly writingMs: number;
  /**
   * The replication progress of each peer. The list is empty unless this node is the leader.
   * @internal
   */
  readonly progress: readonly PeerProgress[];
  /** True while this leader hands its leadership over (Raft dissertation §3.10). */
  readonly transferring: boolean;
  /** The log of this node is damaged: the node does not vote until a leader has repaired it. */
  readonly damaged: boolean;
}

export function statusOf(s: CoreState, nowMs: number): CoreStatus {
  const raftRole =
    s.role === "leader" ? RAFT_ROLE.leader : s.role === "follower" ? RAFT_ROLE.follower : RAFT_ROLE.candidate;
  return {
    id: s.id,
    role: s.role,
    raftRole,
    term: s.term,
    leader: s.leader,
    reason: s.reason,
    roleSinceMs: s.roleSinceMs,
    commitIndex: s.commit,
    appliedIndex: s.applied,
    lastIndex: s.log.lastIndex,
    durableIndex: s.log.durableIndex,
    firstIndex: s.log.firstIndex,
    membership: s.configurations.current,
    membershipIndex: s.configurations.index,
    scoreCount: s.scoreCount,
    score: s.score,
    comparison: s.lastComparison,
    leaderSilentMs: s.role === "leader" ? 0 : s.leader === null ? null : leaderSilentMs(s, nowMs),
    writingMs: Math.max(0, nowMs - s.oldestWriteMs),
    progress: [...s.progress].filter(([id]) => id !== s.id).map(([id, known]) => progressOf(id, known, nowMs)),
    transferring: s.transfer !== null,
    damaged: s.repair !== null,
  };
}

/** Returns the milliseconds since the leader's last message. If the connection has closed, they count from the last role change. */
function leaderSilentMs(s: CoreState, nowMs: number): number {
  return nowMs - (Number.isFinite(s.leaderContactMs) ? s.leaderContactMs : s.roleSinceMs);
}

function progressOf(id: NodeId, progress: Progress, nowMs: number): PeerProgress {
  const { match, next, state, activeMs, damaged, lostData } = progress;
  return { id, match, next, state, silentMs: nowMs - activeMs, damaged, lostData };
}
