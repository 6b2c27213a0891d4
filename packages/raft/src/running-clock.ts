import type { Clock, Timer } from "@dister/types";
import type { CoreStatus } from "./core/status.ts";

/** If a timer fires more than this many milliseconds late, the process counts as stalled. */
const STALL_MS = 10;

/**
 * The shortest timer delay. It exceeds floating-point rounding errors, which could make a timer fire before `atMs` again and
 * again.
 */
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
  #setAtMs = 0;
  #dueMs = Number.POSITIVE_INFINITY;
  /** Total duration of all stalls, by which this clock lags behind the system clock. */
  #stalledMs = 0;

  /**
   * @param timerMaxMs - the longest delay of the timer that `wakeAt` sets. A stall of the process is detected only when that
   * timer is late, so up to this much of a stall goes unnoticed.
   */
  constructor(clock: Clock, timerMaxMs: number) {
    this.#clock = clock;
    this.#timerMaxMs = timerMaxMs;
  }

  /** Returns monotonic milliseconds. The time stands still while the timer of `wakeAt` is overdue, which indicates a stall. */
  nowMs(): number {
    const nowMs = this.#clock.nowMs() - this.#stalledMs;
    if (nowMs <= this.#dueMs + STALL_MS) return nowMs;
    const latestMs = this.#dueMs + STALL_MS;
    this.#stalledMs += nowMs - latestMs;
    return latestMs;
  }

  /** Converts the times in a status to the system clock. A stall after such a time makes it appear later than it was. */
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
    // Keep an earlier timer if it is only a little early or has only just been set, because a busy node moves its deadline back
    // and forth thousands of times per second.
    const earlyMs = nowMs + delayMs - this.#dueMs;
    const isInTime = this.#dueMs > nowMs && earlyMs > -DELAY_MS_MIN;
    if (isInTime && Math.min(earlyMs, nowMs - this.#setAtMs) < delayMs / 4) return;
    this.#timer?.cancel();
    this.#setAtMs = nowMs;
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
