/** Weight of the newest measurement. After ten more checks, the weight of all earlier ones is a tenth. */
const NEWEST_WEIGHT = 0.2;

/**
 * Moving average of the response time of a target, for balancing by latency. Only successful checks count, because the
 * duration of a failure does not show how fast a target is.
 */
export class LatencyAverage {
  #ms: number | undefined;

  /** Milliseconds; undefined before the first success. */
  get ms(): number | undefined {
    return this.#ms;
  }

  /** @param latencyMs - 0 or more; the first value is used as is. */
  observe(latencyMs: number): void {
    this.#ms = this.#ms === undefined ? latencyMs : this.#ms + NEWEST_WEIGHT * (latencyMs - this.#ms);
  }
}
