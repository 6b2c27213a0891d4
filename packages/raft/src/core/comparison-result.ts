import type { LogPosition, NodeId } from "@dister/types";

/** The reply of one peer in a comparison round, in which a node polls the other voters to find the best candidate for leader. */
export interface PeerScore {
  readonly id: NodeId;
  /** Response time in microseconds; null if the peer did not reply in time. */
  readonly responseUs: number | null;
  /** Position of the peer's last log entry. It is index 0 if the peer refuses to campaign, and null if the peer did not reply. */
  readonly last: LogPosition | null;
  /**
   * How many voters replied when this peer itself last polled the other voters. `score` is the sum of their response times, in
   * microseconds.
   */
  readonly scoreCount: number | null;
  readonly score: number | null;
}

/** Result of a comparison round. */
export interface ComparisonResult {
  readonly round: number;
  /** When this poll of the other voters ended, in milliseconds on the clock that is passed to the Raft core. */
  readonly endedMs: number;
  /** True if the round selects a candidate after a suspected leader failure; false if it only measures response times. */
  readonly decides: boolean;
  /** The result for each of the other voters. */
  readonly peers: readonly PeerScore[];
}
