import type { Clock, Timer } from "@dister/types";
import type { CoreStatus } from "./core/status.ts";

/** Delay of a timer after which the process counts as stalled. */
const STALL_MS = 10;

/** Above the rounding errors of times: a shorter timer could fire before `atMs` again and again. */
const DELAY_MS_MIN = 0.001;

/**
 * Clock of the core that excludes stalls of this process. A busy machine, a long garbage collection, or a suspended
 * machine delays this node's heartbeats and leaves those of its peers unread, so silence during a stall is no sign of a
 * failed peer.
 */
export class RunningClock {
  readonly #clock: Clock;
  readonly #timerMaxMs: number;
  #timer: Timer | null = null;
  #wake = (): void => {};
  #dueMs = Number.POSITIVE_INFINITY;
  /** Total excluded time. */
  #stalledMs = 0;

  /** @param timerMaxMs - maximum delay of the timer, and thereby the maximum part of a stall that counts. */
  constructor(clock: Clock, timerMaxMs: number) {
    this.#clock = clock;
    this.#timerMaxMs = timerMaxMs;
  }

  /** Returns monotonic milliseconds. The time does not advance while the timer is overdue. */
  nowMs(): number {
    const nowMs = this.#clock.nowMs() - this.#stalledMs;
    if (nowMs <= this.#dueMs + STALL_MS) return nowMs;
    const latestMs = this.#dueMs + STALL_MS;
    this.#stalledMs += nowMs - latestMs;
    return latestMs;
  }

  /** Converts the times in a status to the system clock. Later stalls shift them. */
  statusOf(status: CoreStatus): CoreStatus {
    const { comparison } = status;
    return {
      ...status,
      roleSinceMs: status.roleSinceMs + this.#stalledMs,
      comparison: comparison === null ? null : { ...comparison, endedMs: comparison.endedMs + this.#stalledMs },
    };
  }

  /** Calls `wake` at `atMs` or earlier. Replaces the previous call. */
  wakeAt(atMs: number, wake: () => void): void {
    this.#wake = wake;
    const nowMs = this.nowMs();
    const leftMs = atMs > nowMs ? Math.max(atMs - nowMs, DELAY_MS_MIN) : 0;
    const delayMs = Math.min(leftMs, this.#timerMaxMs);
    // A busy node moves its deadline thousands of times per second, so a timer that is a little early remains.
    const earlyMs = nowMs + delayMs - this.#dueMs;
    if (this.#dueMs > nowMs && earlyMs > -DELAY_MS_MIN && earlyMs < delayMs / 4) return;
    this.#timer?.cancel();
    this.#dueMs = nowMs + delayMs;
    this.#timer = this.#clock.setTimer(delayMs, () => {
      this.nowMs();
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#wake();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#dueMs = Number.POSITIVE_INFINITY;
  }
}
