import type { Clock, Timer } from "@dister/types";
import { systemClock } from "@dister/types/system";

/** Interval between samples of the time. */
const SAMPLE_MS = 10;
/** Maximum time that passes between two samples. */
const GAP_MS_MAX = 40;

/**
 * Real time without stalls of the process. On a busy machine, all nodes of a test would miss heartbeats at the same time,
 * unlike separate processes.
 */
export class SteadyClock implements Clock {
  readonly #startWallMs = systemClock.wallMs();
  #seenMs = performance.now();
  #nowMs = 0;

  constructor() {
    setInterval(() => this.nowMs(), SAMPLE_MS).unref();
  }

  nowMs(): number {
    const realMs = performance.now();
    this.#nowMs += Math.min(realMs - this.#seenMs, GAP_MS_MAX);
    this.#seenMs = realMs;
    return this.#nowMs;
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
