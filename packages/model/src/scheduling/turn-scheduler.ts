import type { Clock, Scheduler } from "@dister/types";

/**
 * Milliseconds for slices of long work in one turn of the event loop. Heartbeats and small requests may wait this long, plus the
 * slice that overruns it.
 */
const BUDGET_MS = 4;
/** Tasks that can continue in one turn. */
const TASKS_MAX = 64;
/**
 * After a turn that has overrun its budget by at least `overrunMsMin`, up to `turnsMax` turns handle only input. Node.js accepts one
 * connection in each turn, so each new connection would otherwise wait for one long slice for every connection before it.
 */
const REST = { overrunMsMin: 8, turnsMax: 64 };

/** The {@link Scheduler} of a process. */
export class TurnScheduler implements Scheduler {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #defer: (run: () => void) => void;
  /** The waiting tasks of each owner. Owners are served in the order of the map, and move to its end when served. */
  readonly #waiting = new Map<unknown, Set<() => void>>();
  #waitingCount = 0;
  /**
   * The time at which long work must stop in the current turn of the event loop. Undefined until such work has run in this turn.
   */
  #endMs: number | undefined;
  #isScheduled = false;
  /** Present during a rest, which never takes longer than the overrun that has caused it. */
  #rest: { turnsLeft: number; readonly endMs: number } | undefined;

  /**
   * @param defer - schedules a function to run after this turn's I/O. The promise callbacks that it triggers must run before the
   * next deferred function.
   */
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
    if (this.#rest !== undefined) return;
    // Defer one callback for each further task. Each task runs its slice before the next callback checks the budget.
    for (let task = 1; task < Math.min(this.#waitingCount, TASKS_MAX); task++) {
      this.#defer(() => {
        if (!this.isBusy) this.#take()?.();
      });
    }
  }

  #startTurn(): void {
    this.#isScheduled = false;
    if (this.#rests()) {
      this.#endMs = this.#clock.nowMs();
      return this.#schedule();
    }
    this.#endMs = undefined;
    const first = this.#take();
    if (first === undefined) return;
    this.#endMs = this.#clock.nowMs() + BUDGET_MS;
    this.#schedule();
    first();
  }

  /** Decides whether the turn that begins belongs to a rest. */
  #rests(): boolean {
    const nowMs = this.#clock.nowMs();
    const overrunMs = nowMs - (this.#endMs ?? nowMs);
    if (this.#rest === undefined && overrunMs >= REST.overrunMsMin)
      this.#rest = { turnsLeft: REST.turnsMax, endMs: nowMs + overrunMs };
    if (this.#rest !== undefined && (this.#rest.turnsLeft-- === 0 || nowMs >= this.#rest.endMs)) this.#rest = undefined;
    return this.#rest !== undefined;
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
