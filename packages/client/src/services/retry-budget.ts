/** The budget holds at most this many retries. Each request adds `RETRIES_PER_REQUEST` to it. */
const RETRIES_MAX = 100;
const RETRIES_PER_REQUEST = 0.2;

/** Limits the load that retries add to a service which is failing. */
export class RetryBudget {
  #retries = RETRIES_MAX;

  requested(): void {
    this.#retries = Math.min(RETRIES_MAX, this.#retries + RETRIES_PER_REQUEST);
  }

  /** Returns whether a retry is allowed, and counts it. */
  take(): boolean {
    if (this.#retries < 1) return false;
    this.#retries--;
    return true;
  }
}
