import type { Clock } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";

/** The pause after a run, as a multiple of its duration. Short runs then take at most a tenth of the time. */
const PAUSE_FACTOR = 9;
/** The longest pause, in milliseconds. It leaves time for the run within the 300 ms of `node.problems`. */
export const PAUSE_MS_MAX = 150;

/**
 * Runs synchronous work whose cost grows with the cluster, for any number of callers. A pause follows each run, and all callers that
 * arrive during the pause share the next run. So no result is older than its call. Unlike in a `Gathering`, the pause follows the
 * cost, so that the callers of a small cluster do not wait.
 */
export class Paced<T> {
  readonly #clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly #work: () => T;
  #pauseEndMs = Number.NEGATIVE_INFINITY;
  #next: Promise<T> | undefined;

  constructor(clock: Pick<Clock, "nowMs" | "setTimer">, work: () => T) {
    this.#clock = clock;
    this.#work = work;
  }

  /** Returns the result of the next run. Callers share it, and must not change it. */
  async next(): Promise<T> {
    const leftMs = this.#pauseEndMs - this.#clock.nowMs();
    if (this.#next === undefined && leftMs <= 0) return this.#run();
    this.#next ??= sleep(this.#clock, leftMs).then(() => this.#run());
    return this.#next;
  }

  #run(): T {
    this.#next = undefined;
    const startMs = this.#clock.nowMs();
    const result = this.#work();
    const endMs = this.#clock.nowMs();
    this.#pauseEndMs = endMs + Math.min(PAUSE_FACTOR * (endMs - startMs), PAUSE_MS_MAX);
    return result;
  }
}
