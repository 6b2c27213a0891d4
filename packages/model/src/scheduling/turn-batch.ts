/**
 * Collects work until the input of this turn of the event loop has been read, and then runs all of it in order. Requests that are
 * handled together take less CPU time than between the system calls that receive them, which leave the processor's caches cold.
 */
export class TurnBatch {
  #waiting: (() => void)[] = [];

  /** @param work - must not throw. */
  add(work: () => void): void {
    if (this.#waiting.push(work) === 1) setImmediate(() => this.#run());
  }

  #run(): void {
    const batch = this.#waiting;
    this.#waiting = [];
    for (const work of batch) work();
  }
}
