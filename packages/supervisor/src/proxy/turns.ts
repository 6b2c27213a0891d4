/** The most pieces of put-off work that one turn of the event loop does. */
const STEPS_PER_TURN = 16;

/**
 * Does the put-off work of all connections in turn, a little in each turn of the event loop. Node.js accepts only one connection
 * in a turn, so long turns would keep new callers out.
 */
export class Turns {
  readonly #queue = new Set<{ advance(): void }>();
  #isPlanned = false;

  /** Calls `advance` once, after the connections that are already waiting. */
  add(connection: { advance(): void }): void {
    this.#queue.add(connection);
    this.#plan();
  }

  #plan(): void {
    if (this.#isPlanned || this.#queue.size === 0) return;
    this.#isPlanned = true;
    setImmediate(() => this.#run());
  }

  #run(): void {
    let stepCount = 0;
    for (const connection of this.#queue) {
      this.#queue.delete(connection);
      connection.advance();
      if (++stepCount === STEPS_PER_TURN) break;
    }
    this.#isPlanned = false;
    this.#plan();
  }
}
