import type { Clock, Timer } from "@dister/types";
import { untilTick } from "@dister/types/internal/timers";

const TICK_MS = 250;
/** A gap of this length between two readings of the clock is a pause. */
const PAUSE_MS = 1_000;

/**
 * The clock for TTLs, which stands still while this process is paused. A paused leader receives no renewals. If it keeps its
 * term, as a sole server does, it would otherwise end all leases when it continues.
 *
 * Each reading of the clock detects a pause itself, so the order of overdue timers does not matter. The clock is never ahead of
 * real time, and keeps up with real time only while one of its timers is pending.
 */
export class UnpausedClock implements Clock {
  readonly #clock: Clock;
  readonly #pending = new Set<Timer>();
  #tick: Timer | undefined;
  #readMs: number;
  /** Sum of all pauses. */
  #pausedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#readMs = clock.nowMs();
  }

  nowMs(): number {
    const realMs = this.#clock.nowMs();
    if (realMs - this.#readMs >= PAUSE_MS) this.#pausedMs += realMs - this.#readMs;
    this.#readMs = realMs;
    return realMs - this.#pausedMs;
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const dueMs = this.nowMs() + delayMs;
    const wait = (ms: number): Timer => {
      const pausedMs = this.#pausedMs;
      return this.#clock.setTimer(ms, () => {
        const leftMs = dueMs - this.nowMs();
        if (this.#pausedMs > pausedMs && leftMs > 0) real = wait(leftMs);
        else {
          timer.cancel();
          fire();
        }
      });
    };
    let real = wait(delayMs);
    const timer = {
      cancel: (): void => {
        real.cancel();
        this.#pending.delete(timer);
        if (this.#pending.size === 0) this.#tick?.cancel();
      },
    };
    if (this.#pending.size === 0) this.#keepReading();
    this.#pending.add(timer);
    return timer;
  }

  #keepReading(): void {
    this.#tick = this.#clock.setTimer(untilTick(this.#clock, TICK_MS), () => {
      this.nowMs();
      this.#keepReading();
    });
  }
}
