import type { Clock, Timer } from "@dister/types/internal";
import { systemClock } from "@dister/types/internal/system";

/** Interval between samples of the time. */
const SAMPLE_MS = 10;
/** Maximum time that passes between two samples. */
const GAP_MS_MAX = 40;

let seenMs = performance.now();
let steadyMs = 0;

/** Returns the time since this module was loaded, without stalls. */
function sample(): number {
  const realMs = performance.now();
  steadyMs += Math.min(realMs - seenMs, GAP_MS_MAX);
  seenMs = realMs;
  return steadyMs;
}

// All clocks share one interval, because nothing ends a clock, and a worker runs many files.
setInterval(sample, SAMPLE_MS).unref();

/**
 * Real time without stalls of the process. On a busy machine, all nodes of a test would miss heartbeats at the same time,
 * unlike separate processes.
 */
export class SteadyClock implements Clock {
  readonly #startWallMs = systemClock.wallMs();
  readonly #startMs = sample();

  nowMs(): number {
    return sample() - this.#startMs;
  }

  wallMs(): number {
    return this.#startWallMs + Math.floor(this.nowMs());
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const dueMs = this.nowMs() + delayMs;
    let timer = setTimeout(check, delayMs);
    const nowMs = (): number => this.nowMs();
    function check(): void {
      const leftMs = dueMs - nowMs();
      if (leftMs <= 0) fire();
      else timer = setTimeout(check, leftMs);
    }
    return { cancel: () => clearTimeout(timer) };
  }
}
