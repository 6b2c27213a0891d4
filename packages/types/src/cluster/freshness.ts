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
  /** True if the age is above two election timeouts, or if the member has no leader. */
  readonly isStale: boolean;
  /** True if the age is above two election timeouts, and a leader has reported commits that are not applied here. */
  readonly isBehind: boolean;
}
