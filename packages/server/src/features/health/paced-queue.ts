import type { Clock, Timer } from "@dister/types";

const STEP_MS = 20;

/** Passes keys to a function in the order of their arrival, at a bounded pace. A key that is already waiting is not added again. */
export class PacedQueue {
  readonly #clock: Pick<Clock, "setTimer">;
  readonly #perStep: number;
  readonly #start: (key: string) => boolean;
  readonly #keys = new Set<string>();
  readonly #urgent = new Set<string>();
  #timer: Timer | undefined;

  /** @param start - returns false if the key no longer needs any work. Such a key does not count toward the pace. */
  constructor(clock: Pick<Clock, "setTimer">, perSecond: number, start: (key: string) => boolean) {
    this.#clock = clock;
    this.#perStep = (perSecond * STEP_MS) / 1_000;
    this.#start = start;
  }

  add(key: string): void {
    if (!this.#urgent.has(key)) this.#keys.add(key);
    this.#plan();
  }

  /** Adds a key, or moves it, before all keys of {@link add}. */
  addUrgent(key: string): void {
    this.#keys.delete(key);
    this.#urgent.add(key);
    this.#plan();
  }

  clear(): void {
    this.#keys.clear();
    this.#urgent.clear();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #plan(): void {
    this.#timer ??= this.#clock.setTimer(STEP_MS, () => this.#step());
  }

  #step(): void {
    this.#timer = undefined;
    let startedCount = 0;
    for (const keys of [this.#urgent, this.#keys]) {
      for (const key of keys) {
        if (startedCount >= this.#perStep) return this.#plan();
        keys.delete(key);
        if (this.#start(key)) startedCount++;
      }
    }
  }
}
