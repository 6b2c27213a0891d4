// How long a leader waits for machines that are still reconnecting. Other nodes derive from it when the leader has judged them all.

/** The longest time by which the end of a TTL is postponed, in milliseconds. */
export const OVERDUE_MS_MAX = 60_000;
/** That time is shorter in a small fleet, which is soon back: enough to connect again, and a little more for each machine. */
const RECONNECT_MS = 5_000;
const OVERDUE_MS_PER_MACHINE = 1_100;

/** Returns the longest time by which the end of a TTL is postponed in a fleet of this size, in milliseconds. */
export function overdueMsMax(machineCount: number): number {
  return Math.min(OVERDUE_MS_MAX, RECONNECT_MS + machineCount * OVERDUE_MS_PER_MACHINE);
}
