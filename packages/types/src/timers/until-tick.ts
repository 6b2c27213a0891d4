import type { Clock } from "../contracts/clock.ts";

/**
 * Returns the delay until a periodic timer should fire next: 0.5 to 1.5 periods, aligned to a multiple of the period on the
 * clock. Aligned timers fire together, which saves CPU because waking an idle process costs more than their work.
 */
export function untilTick(clock: Pick<Clock, "nowMs">, periodMs: number): number {
  const nowMs = clock.nowMs();
  return (Math.round(nowMs / periodMs) + 1) * periodMs - nowMs;
}
