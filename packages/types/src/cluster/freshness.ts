/**
 * How current the applied state of a member is. It decides whether the member is ready, and whether its replies are marked as
 * stale.
 */
export interface Freshness {
  /**
   * The state includes every write that was acknowledged, on any node, more than this many milliseconds ago. Infinity
   * until a leader has confirmed the state after the start.
   */
  readonly ageMs: number;
  /** True if the member's state may be outdated: `ageMs` is above two election timeouts, or the member has no leader. */
  readonly isStale: boolean;
  /**
   * True if the member is known to lag: `ageMs` is above two election timeouts, and a leader has reported commits that the member
   * has not applied.
   */
  readonly isBehind: boolean;
}
