import type { Clock } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";

/**
 * A throttle that releases its waiting callers together, at most once per interval. A caller after a quiet interval does not
 * wait.
 */
export class Gathering {
  readonly #clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly #intervalMs: number;
  #lastMs = Number.NEGATIVE_INFINITY;
  #next: Promise<void> | undefined;

  constructor(clock: Pick<Clock, "nowMs" | "setTimer">, intervalMs: number) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
  }

  join(): Promise<void> | undefined {
    if (this.#next !== undefined) return this.#next;
    const nowMs = this.#clock.nowMs();
    this.#lastMs = Math.max(nowMs, this.#lastMs + this.#intervalMs);
    if (this.#lastMs === nowMs) return undefined;
    this.#next = sleep(this.#clock, this.#lastMs - nowMs).then(() => {
      this.#next = undefined;
    });
    return this.#next;
  }
}
