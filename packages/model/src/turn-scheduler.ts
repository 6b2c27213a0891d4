import type { Clock, Scheduler } from "@dister/types";

/** Time for slices in one turn. Heartbeats and small requests wait for this long, and for the slice that exceeds it. */
const BUDGET_MS = 4;
/** Tasks that can continue in one turn. */
const TASKS_MAX = 64;

/** The {@link Scheduler} of a process. */
export class TurnScheduler implements Scheduler {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #defer: (run: () => void) => void;
  readonly #waiting: (() => void)[] = [];
  /** End of the budget; undefined in a turn without slices. */
  #endMs: number | undefined;
  #isScheduled = false;

  /** @param defer - runs a function after the input of this turn, and its promise callbacks before the next such function. */
  constructor(clock: Pick<Clock, "nowMs">, defer: (run: () => void) => void = (run) => void setImmediate(run)) {
    this.#clock = clock;
    this.#defer = defer;
  }

  get isBusy(): boolean {
    const nowMs = this.#clock.nowMs();
    this.#endMs ??= nowMs + BUDGET_MS;
    this.#schedule();
    return nowMs >= this.#endMs;
  }

  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#schedule();
    });
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#defer(() => this.#startTurn());
    // A task does its slice between two of these callbacks.
    for (let task = 1; task < Math.min(this.#waiting.length, TASKS_MAX); task++) {
      this.#defer(() => {
        if (!this.isBusy) this.#waiting.shift()?.();
      });
    }
  }

  #startTurn(): void {
    this.#isScheduled = false;
    this.#endMs = undefined;
    const first = this.#waiting.shift();
    if (first === undefined) return;
    this.#endMs = this.#clock.nowMs() + BUDGET_MS;
    this.#schedule();
    first();
  }
}
