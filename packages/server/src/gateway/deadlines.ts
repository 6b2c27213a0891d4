import { type Clock, DisterError, type Timer } from "@dister/types";

interface Open {
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly reject: (error: DisterError) => void;
}

/**
 * Limits the time of many operations with one timer, because most of them end long before their deadlines. Until `stop`, the timer
 * also outlasts the last operation, so that a single caller does not set a new one for each request.
 */
export class Deadlines {
  readonly #clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly #open = new Set<Open>();
  #timer: Timer | undefined;
  #dueMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  constructor(clock: Pick<Clock, "nowMs" | "setTimer">) {
    this.#clock = clock;
  }

  /**
   * Waits for `work` with a time limit, and returns its result.
   * @throws DisterError `DISTER_ERR_TIMEOUT` if the work has not ended when the clock reaches `deadlineMs`.
   */
  within<T>(work: Promise<T>, deadlineMs: number): Promise<T> {
    return new Promise((resolve, reject) => {
      const timeoutMs = Math.max(1, Math.ceil(deadlineMs - this.#clock.nowMs()));
      const open = { deadlineMs, timeoutMs, reject };
      this.#open.add(open);
      if (deadlineMs < this.#dueMs) this.#schedule(deadlineMs);
      work.then(
        (value) => {
          this.#settle(open);
          resolve(value);
        },
        (error: unknown) => {
          this.#settle(open);
          reject(error);
        },
      );
    });
  }

  /** From now on, there is a timer only while an operation is open. */
  stop(): void {
    this.#isStopped = true;
    this.#dropUnusedTimer();
  }

  #settle(open: Open): void {
    this.#open.delete(open);
    this.#dropUnusedTimer();
  }

  #dropUnusedTimer(): void {
    if (this.#isStopped && this.#open.size === 0) this.#schedule(Number.POSITIVE_INFINITY);
  }

  #schedule(dueMs: number): void {
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    this.#timer =
      dueMs === Number.POSITIVE_INFINITY
        ? undefined
        : this.#clock.setTimer(Math.max(1, Math.ceil(dueMs - this.#clock.nowMs())), () => this.#check());
  }

  #check(): void {
    const nowMs = this.#clock.nowMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const open of this.#open) {
      if (open.deadlineMs > nowMs) {
        nextMs = Math.min(nextMs, open.deadlineMs);
        continue;
      }
      this.#open.delete(open);
      open.reject(new DisterError("DISTER_ERR_TIMEOUT", { what: "the cluster", timeoutMs: open.timeoutMs }));
    }
    this.#schedule(nextMs);
  }
}
