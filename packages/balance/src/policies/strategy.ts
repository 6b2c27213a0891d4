/** An eligible candidate. */
export interface Entry<T> {
  readonly candidate: T;
  /** Its index in the list. */
  readonly position: number;
  /** Identifies it across updates. */
  readonly id: string;
  /** The effective weight, above 0: the candidate's weight times `slowStartShare`. */
  readonly weight: number;
  /** Above 0, at most 1; 1 without slow start. */
  readonly slowStartShare: number;
}

/** By position; undefined where the candidate is not eligible or was removed. */
export type Entries<T> = readonly (Entry<T> | undefined)[];

/** One of several draws of a choice, with callbacks for an explanation. */
export interface Draw {
  /** Positions chosen by earlier draws, not to be chosen again. */
  readonly taken: ReadonlySet<number>;
  /** Receives the reason for the choice. */
  readonly explain?: ((reason: string) => void) | undefined;
  /** Called for each candidate over its load bound, with load and limit as text. */
  readonly overloaded?: ((position: number, load: string) => void) | undefined;
}

/** The algorithm of a policy, over eligible candidates only. */
export interface Strategy<T> {
  /**
   * Starts a new list, followed by `changed` for each position.
   * @param entries - changed in place until the next reset, up to a length of `capacity`.
   */
  reset(entries: Entries<T>, capacity: number): void;
  /** Reads the entry at a position again. */
  changed(position: number): void;
  /** Chooses one without an allocation; undefined when the list is empty. */
  next(key: string | undefined): Entry<T> | undefined;
  /** Chooses one that is not taken; the first draw has the same result as `next`. It can be left out until `changed`. */
  nextOf(draw: Draw, key: string | undefined): Entry<T> | undefined;
}

/** With at most four decimals. */
export function formatNumber(value: number): string {
  return String(Number(value.toFixed(4)));
}
