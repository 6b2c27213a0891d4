/** An eligible candidate. */
export interface Entry<T> {
  readonly candidate: T;
  /** Its index in the list. */
  readonly position: number;
  /** Identifies it across updates. */
  readonly id: string;
  /**
   * The weight that the policy uses, above 0: the candidate's own weight times `slowStartShare`, which is below 1 while the
   * candidate is warming up.
   */
  readonly weight: number;
  /** The fraction of its weight that slow start allows: above 0 and at most 1. It is 1 without slow start. */
  readonly slowStartShare: number;
  /** The candidate's own weight. */
  readonly fullWeight: number;
  /** Undefined if the candidate has none, or the balancer prefers none. */
  readonly zone: string | undefined;
}

/**
 * The candidates that can be chosen, each at its index in the balancer's list. An element is undefined if the candidate at that
 * index cannot be chosen, or was removed.
 */
export type Entries<T> = readonly (Entry<T> | undefined)[];

/**
 * The input for choosing one candidate when a call chooses several: which candidates are already taken, and callbacks that
 * collect the reasons for `explain`.
 */
export interface Draw {
  /** The list positions of the candidates that this call has already chosen, and must not choose again. */
  readonly taken: ReadonlySet<number>;
  /** True: while choices stay in a zone, this one is made among the candidates of the other zones. */
  readonly leavesZone?: boolean | undefined;
  /** Receives the reason for the choice. */
  readonly explain?: ((reason: string) => void) | undefined;
  /** Called for each candidate over its load bound, with load and limit as text. */
  readonly overloaded?: ((position: number, load: string) => void) | undefined;
}

/** The algorithm of a policy, over eligible candidates only. */
export interface Strategy<T> {
  /**
   * Starts a new list. The caller then calls `changed` for each position.
   * @param entries - the caller changes this array in place until the next reset, and may grow it up to `capacity`.
   */
  reset(entries: Entries<T>, capacity: number): void;
  /** Tells the strategy that the entry at this position of the list has been added, changed, or removed. */
  changed(position: number): void;
  /** Chooses one candidate without allocating memory; undefined if the list is empty. */
  next(key: string | undefined): Entry<T> | undefined;
  /**
   * Chooses a candidate that is not in `draw.taken`; the first draw gives the same result as `next`. The strategy may leave the
   * chosen candidate out until `changed` is called for its position.
   */
  nextOf(draw: Draw, key: string | undefined): Entry<T> | undefined;
}

/** Formats a number with at most four decimals. */
export function formatNumber(value: number): string {
  return String(Number(value.toFixed(4)));
}
