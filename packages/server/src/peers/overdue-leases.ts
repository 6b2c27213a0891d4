// How long a leader waits for machines that are still reconnecting. Other nodes derive from it when the leader has judged them all.

/** A TTL ends at most this many milliseconds after it has run out, or after the last return of a machine that was silent by then. */
export const AFTER_RETURN_MS_MAX = 60_000;
/** A new leader says that it waits for a TTL of up to this many milliseconds. A longer silence says little about a program. */
export const AWAITED_TTL_MS_MAX = 300_000;
/** The whole wait is enough to connect again, and a little more for each machine. */
const RECONNECT_MS = 5_000;
const OVERDUE_MS_PER_MACHINE = 1_100;

/** Returns the longest time by which the end of a TTL is postponed in a fleet of this size, in milliseconds. */
export function overdueMsMax(machineCount: number): number {
  return RECONNECT_MS + machineCount * OVERDUE_MS_PER_MACHINE;
}
