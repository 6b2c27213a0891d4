import type { Clock } from "../contracts/clock.ts";

/** The clock of the process: `performance.now`, `Date.now`, and `setTimeout`. A pending timer keeps the process alive. */
export const systemClock: Clock = Object.freeze({
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  setTimer(delayMs: number, fire: () => void) {
    // Round up, because Node.js rounds down, and a timer that fires early would have to be set again.
    const timer = setTimeout(fire, Math.ceil(delayMs));
    return { cancel: () => clearTimeout(timer) };
  },
});
