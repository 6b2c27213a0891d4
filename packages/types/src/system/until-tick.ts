import type { Clock } from "../contracts/clock.ts";

/**
 * Returns the delay of a periodic timer: 0.5 to 1.5 periods, up to a multiple of the period on the clock. Such timers fire
 * together, and waking an idle process costs more than their work.
 */
export function untilTick(clock: Pick<Clock, "nowMs">, periodMs: number): number {
  const nowMs = clock.nowMs();
  return (Math.round(nowMs / periodMs) + 1) * periodMs - nowMs;
}
