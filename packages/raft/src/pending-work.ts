/** The asynchronous work for which a node waits when it stops. */
export class PendingWork {
  readonly #pending = new Set<Promise<unknown>>();
  readonly #fail: (error: unknown) => void;

  constructor(fail: (error: unknown) => void) {
    this.#fail = fail;
  }

  /** Adds work whose failure stops the node. */
  start(work: Promise<void>): void {
    void this.include(work.catch(this.#fail));
  }

  /** Adds work whose result the caller handles. */
  include<T>(work: Promise<T>): Promise<T> {
    const remove = (): boolean => this.#pending.delete(work);
    this.#pending.add(work);
    work.then(remove, remove);
    return work;
  }

  async idle(): Promise<void> {
    // A task can start another one: an installed snapshot resets the log.
    while (this.#pending.size > 0) await Promise.allSettled(this.#pending);
  }
}
