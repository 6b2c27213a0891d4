import type { Clock } from "../contracts/clock.ts";

/** The clock of the process. */
export const systemClock: Clock = Object.freeze({
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  setTimer(delayMs: number, fire: () => void) {
    // Node.js rounds down, and a timer that is early needs a second one.
    const timer = setTimeout(fire, Math.ceil(delayMs));
    return { cancel: () => clearTimeout(timer) };
  },
});
