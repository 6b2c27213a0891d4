import type { Clock, Timer } from "@dister/types";

/**
 * A clock that a test moves. Timers fire in the order of their times, and in a tie in the order of their creation.
 * @example
 * ```js
 * const clock = new ManualClock();
 * clock.setTimer(500, () => console.log(clock.nowMs()));
 * clock.advance(1_000); // prints 500
 * ```
 */
export class ManualClock implements Clock {
  #now = 0;
  #wallOffset = 1_700_000_000_000;
  #made = 0;
  readonly #timers = new Map<number, { at: number; fire: () => void }>();

  nowMs(): number {
    return this.#now;
  }

  wallMs(): number {
    return Math.floor(this.#now) + this.#wallOffset;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const id = this.#made++;
    this.#timers.set(id, { at: this.#now + Math.max(0, delayMs), fire });
    return { cancel: () => this.#timers.delete(id) };
  }

  /** Changes only the wall clock, like an operator or a time service. */
  jumpWall(byMs: number): void {
    this.#wallOffset += byMs;
  }

  /** Number of pending timers. */
  get pending(): number {
    return this.#timers.size;
  }

  /** Advances the time and fires due timers, each at its own time. */
  advance(byMs: number): void {
    const end = this.#now + byMs;
    for (;;) {
      const next = this.#due(end);
      if (next === undefined) break;
      const timer = this.#timers.get(next)!;
      this.#timers.delete(next);
      this.#now = Math.max(this.#now, timer.at);
      timer.fire();
    }
    this.#now = end;
  }

  /** Advances the time as for a process that is paused: the timers that become due fire late, with the next `advance`. */
  pause(byMs: number): void {
    this.#now += byMs;
  }

  /** Like `advance`, in steps; promises settle after each step. */
  async pass(byMs: number, stepMs = 10): Promise<void> {
    for (let passedMs = 0; passedMs < byMs; passedMs += stepMs) {
      this.advance(stepMs);
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  #due(end: number): number | undefined {
    let found: number | undefined;
    let at = Number.POSITIVE_INFINITY;
    for (const [id, timer] of this.#timers) {
      if (timer.at <= end && timer.at < at) {
        found = id;
        at = timer.at;
      }
    }
    return found;
  }
}
