import type { Clock, Timer } from "@dister/types";
import type { Simulation } from "./simulation.ts";

/** Shortest delay that still advances the simulated time: above its rounding errors, and far below all timeouts. */
const MIN_DELAY_MS = 1e-9;

/** Runs an action in a process: after a pause, and never after its end. */
export type RunInProcess = (run: () => void) => void;

/** Monotonic clock and wall clock of a machine. Both can run fast or slow, and the wall clock can jump. */
export class MachineClock {
  readonly #simulation: Simulation;
  readonly name: string;
  /** Local time per simulated time, and both times when the rate was last set. */
  #rate = 1;
  #baseSimulatedMs = 0;
  #baseLocalMs: number;
  #wallOffsetMs = 1_700_000_000_000;

  constructor(simulation: Simulation, name: string, startMs: number) {
    this.#simulation = simulation;
    this.name = name;
    this.#baseLocalMs = startMs;
  }

  get nowMs(): number {
    return this.#baseLocalMs + (this.#simulation.nowMs - this.#baseSimulatedMs) * this.#rate;
  }

  get wallMs(): number {
    return Math.floor(this.nowMs + this.#wallOffsetMs);
  }

  setRate(rate: number): void {
    this.#baseLocalMs = this.nowMs;
    this.#baseSimulatedMs = this.#simulation.nowMs;
    this.#rate = rate;
  }

  jumpWall(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  /** Clock for one process. Its timers never fire early, and fire late if the process is paused. */
  forProcess(run: RunInProcess): Clock {
    return {
      nowMs: () => this.nowMs,
      wallMs: () => this.wallMs,
      setTimer: (delayMs, fire) => this.#timer(this.nowMs + Math.max(0, delayMs), fire, run),
    };
  }

  /**
   * Simulated time until a local time. Never so short that rounding would repeat the timer endlessly at the same time.
   */
  #simulatedMsUntil(dueMs: number): number {
    const delayMs = (dueMs - this.nowMs) / this.#rate;
    const { nowMs } = this.#simulation;
    return delayMs > 0 && nowMs + delayMs === nowMs ? MIN_DELAY_MS : delayMs;
  }

  #timer(dueMs: number, fire: () => void, run: RunInProcess): Timer {
    let cancelled = false;
    const schedule = (): { cancelled: boolean } =>
      this.#simulation.after(this.#simulatedMsUntil(dueMs), `${this.name} timer`, () =>
        run(() => {
          if (cancelled) return;
          // The rate may have changed since. Rounding errors are ignored.
          if (dueMs - this.nowMs > 1e-6) event = schedule();
          else fire();
        }),
      );
    let event = schedule();
    return {
      cancel: () => {
        cancelled = true;
        event.cancelled = true;
      },
    };
  }
}
