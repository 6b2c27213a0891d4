import { performance } from "node:perf_hooks";
import { setInterval } from "node:timers";
import type { Clock, Timer } from "@dister/types";
import { systemClock } from "@dister/types/system";

/** Interval between samples of the time. */
const SAMPLE_MS = 10;
/** Maximum time that passes between two samples. */
const GAP_MS_MAX = 40;

let seen = { realMs: 0, ownMs: 0 };
let steadyMs = 0;
/** All clocks share one interval, because nothing ends a clock, and a worker runs many files. */
let isSampling = false;

/** Returns the time for which this process has computed or has had nothing to do, without stalls. */
function sample(): number {
  if (!isSampling) setInterval(sample, SAMPLE_MS).unref();
  isSampling = true;
  const { user, system } = process.cpuUsage();
  const now = { realMs: performance.now(), ownMs: (user + system) / 1_000 + performance.nodeTiming.idleTime };
  steadyMs += Math.min(now.realMs - seen.realMs, now.ownMs - seen.ownMs, GAP_MS_MAX);
  seen = now;
  return steadyMs;
}

/**
 * Real time without the stalls of this process, and without its waits for a CPU. The nodes of a test therefore get about as much
 * done within a timeout on a busy machine as on an idle one.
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
