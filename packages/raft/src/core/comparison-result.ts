import type { LogPosition, NodeId } from "@dister/types";

/** The reply of one peer in a comparison round, in which a node polls the other voters to find the best candidate for leader. */
export interface PeerScore {
  readonly id: NodeId;
  /** Response time in microseconds; null if the peer did not reply in time. */
  readonly responseUs: number | null;
  /** Position of the peer's last log entry. It is index 0 if the peer refuses to campaign, and null if the peer did not reply. */
  readonly last: LogPosition | null;
  /** Number of peers that replied in the peer's own last round, and the sum of their response times in microseconds. */
  readonly scoreCount: number | null;
  readonly score: number | null;
}

/** Result of a comparison round. */
export interface ComparisonResult {
  readonly round: number;
  /** When the round ended, in milliseconds on the core's clock. */
  readonly endedMs: number;
  /** True if the round selects a candidate after a suspected leader failure; false if it only measures response times. */
  readonly decides: boolean;
  /** The result for each of the other voters. */
  readonly peers: readonly PeerScore[];
}
