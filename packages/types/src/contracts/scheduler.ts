/**
 * Shares the event loop among all long work of a node: listings, large bodies, snapshots. Such work runs in slices of a few
 * milliseconds, with `if (scheduler.isBusy) await scheduler.next()` before each.
 *
 * Duties:
 * 1. All slices of one turn of the event loop have one budget, however many tasks there are.
 * 2. The owners of waiting tasks take turns, each with its tasks in order. At least one task continues in each turn, apart
 *    from a short rest after a slice that was far too long.
 */
export interface Scheduler {
  /**
   * True if long work has used up its time budget for the current turn of the event loop. The budget starts when this property is
   * first read in a turn.
   */
  readonly isBusy: boolean;
  /**
   * Pauses a long task. Resolves once pending input and timers have been handled, and the event loop has time for another piece
   * of the task.
   * @param owner - any value that identifies whom the task works for, so that different owners take turns. Default: the node
   * itself.
   */
  next(owner?: unknown): Promise<void>;
}
