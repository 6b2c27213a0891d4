/**
 * Shares the event loop among all long work of a node: listings, large bodies, snapshots. Such work runs in slices of a few
 * milliseconds, with `if (scheduler.isBusy) await scheduler.next()` before each.
 *
 * Duties:
 * 1. All slices of one turn of the event loop have one budget, however many tasks there are.
 * 2. Waiting tasks continue in order, and at least one in each turn.
 */
export interface Scheduler {
  /** True if the slices of this turn have used its budget. The first query of a turn starts the budget. */
  readonly isBusy: boolean;
  /** Resolves after pending input and timers have been handled, when the budget allows another slice. */
  next(): Promise<void>;
}
