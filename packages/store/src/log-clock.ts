import type { Clock, StateReader } from "@dister/types";

/**
 * Log time, in milliseconds since founding: the time of the newest command that this node has applied, continued by its
 * monotonic clock. It never depends on wall clocks, which can be wrong by years.
 */
export class LogClock {
  readonly #state: Pick<StateReader, "logTimeMs">;
  readonly #clock: Pick<Clock, "nowMs">;
  /** Log time when the monotonic clock was zero. */
  #originMs = Number.NEGATIVE_INFINITY;

  constructor(parts: { state: Pick<StateReader, "logTimeMs" | "onChange">; clock: Pick<Clock, "nowMs"> }) {
    this.#state = parts.state;
    this.#clock = parts.clock;
    this.nowMs();
    let appliedMs = 0;
    parts.state.onChange(() => {
      // Once for all changes of a batch.
      if (appliedMs !== this.#state.logTimeMs()) this.nowMs();
      appliedMs = this.#state.logTimeMs();
    });
  }

  nowMs(): number {
    const nowMs = this.#clock.nowMs();
    // A restored or received state can only be newer.
    this.#originMs = Math.max(this.#originMs, this.#state.logTimeMs() - nowMs);
    // From 1, because 0 means never.
    return Math.max(1, Math.floor(nowMs + this.#originMs));
  }
}
