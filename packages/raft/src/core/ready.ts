import type { HardState, LogEntry, NodeId, RaftMessage } from "@dister/types";
import type { Envelope } from "@dister/types/internal";

/** One write for the log store. */
export interface Write {
  /**
   * The sequence number of this write to the log. Pass it to {@link RaftCore.stored} when the write is durable. Writes become
   * durable in order.
   */
  readonly seq: number;
  readonly entries: readonly LogEntry[];
  readonly hardState?: HardState;
}

/** Result of {@link RaftCore.readIndex}: `index` is -1 if the read was not confirmed. */
export interface ReadState {
  readonly id: number;
  readonly index: number;
}

/**
 * The output of the Raft core, which its caller must execute. The parts can run concurrently, but `write` must be passed to the
 * log store before the next call to the core. Messages that depend on a write come with a later Ready, after the write is
 * durable.
 */
export interface Ready {
  readonly write?: Write;
  /** Messages to send, in order per peer. */
  readonly messages: readonly Envelope[];
  /** Consecutive entries to apply; report them with {@link RaftCore.applied}. At most one batch is in progress. */
  readonly committed: readonly LogEntry[];
  readonly reads: readonly ReadState[];
  /** Peers that need a snapshot; report the result with {@link RaftCore.snapshotSent}. */
  readonly snapshots: readonly NodeId[];
  /**
   * True when a damaged log again contains all entries that this node may have acknowledged. Call `LogStore.markRepaired`, and
   * then {@link RaftCore.repaired}.
   */
  readonly markRepaired: boolean;
  /** True if the role, term, leader, or membership has changed since the Raft core's previous output (`Ready`). */
  readonly stateChanged: boolean;
}

/** Groups messages by their receivers, in order. */
export function byPeer(envelopes: readonly Envelope[]): Map<NodeId, RaftMessage[]> {
  const grouped = new Map<NodeId, RaftMessage[]>();
  for (const { to, message } of envelopes) grouped.getOrInsertComputed(to, () => []).push(message);
  return grouped;
}
