import type { Clock, Scheduler } from "@dister/types";

/** Time for slices in one turn. Heartbeats and small requests wait for this long, and for the slice that exceeds it. */
const BUDGET_MS = 4;
/** Tasks that can continue in one turn. */
const TASKS_MAX = 64;

/** The {@link Scheduler} of a process. */
export class TurnScheduler implements Scheduler {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #defer: (run: () => void) => void;
  /** The tasks of each owner, in the order in which the owners continue. */
  readonly #waiting = new Map<unknown, Set<() => void>>();
  #waitingCount = 0;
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

  next(owner?: unknown): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.set(owner, (this.#waiting.get(owner) ?? new Set<() => void>()).add(resolve));
      this.#waitingCount++;
      this.#schedule();
    });
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#defer(() => this.#startTurn());
    // A task does its slice between two of these callbacks.
    for (let task = 1; task < Math.min(this.#waitingCount, TASKS_MAX); task++) {
      this.#defer(() => {
        if (!this.isBusy) this.#take()?.();
      });
    }
  }

  #startTurn(): void {
    this.#isScheduled = false;
    this.#endMs = undefined;
    const first = this.#take();
    if (first === undefined) return;
    this.#endMs = this.#clock.nowMs() + BUDGET_MS;
    this.#schedule();
    first();
  }

  #take(): (() => void) | undefined {
    for (const [owner, tasks] of this.#waiting) {
      const [task] = tasks;
      tasks.delete(task!);
      this.#waitingCount--;
      this.#waiting.delete(owner);
      if (tasks.size > 0) this.#waiting.set(owner, tasks);
      return task;
    }
    return undefined;
  }
}
