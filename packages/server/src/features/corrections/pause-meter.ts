import type { Clock } from "@dister/types";

const TICK_MS = 20;

/** Starts to watch this process. The returned function ends that, and returns the longest time in which no timer could run, in milliseconds. */
export function measurePauses(clock: Clock): () => number {
  let tickedMs = clock.nowMs();
  let longestMs = 0;
  const note = (): void => {
    longestMs = Math.max(longestMs, clock.nowMs() - tickedMs);
    tickedMs = clock.nowMs();
  };
  const tick = (): void => {
    note();
    timer = clock.setTimer(TICK_MS, tick);
  };
  let timer = clock.setTimer(TICK_MS, tick);
  return () => {
    timer.cancel();
    note();
    return longestMs;
  };
}
