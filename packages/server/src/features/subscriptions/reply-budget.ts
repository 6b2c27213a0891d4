/** In the long run, a subscription gets one reply a second, as many as its heartbeats. The fixed part keeps a small fleet from waiting. */
const PER_SECOND = { subscription: 1, server: 100 };
/** An unused budget is saved for this many seconds. So several changes in a row reach all machines at once. */
const SAVED_SECONDS = 4;

/**
 * Bounds how many waiting calls a server answers. When hundreds of machines boot or die, each of their changes concerns many others,
 * and a reply for each would crowd out the renewals of leases. A subscription that must wait gets its changes merged, within a second.
 */
export class ReplyBudget {
  /** The replies that the budget has not regained yet. */
  #spent = 0;
  #atMs = 0;

  /** Returns how many replies can be sent now. */
  available(nowMs: number, subscriptionCount: number): number {
    const perSecond = PER_SECOND.server + PER_SECOND.subscription * subscriptionCount;
    const savedMax = SAVED_SECONDS * perSecond;
    // Subscriptions that have ended leave no debt to the others.
    this.#spent = Math.max(0, Math.min(this.#spent, savedMax) - (perSecond * (nowMs - this.#atMs)) / 1_000);
    this.#atMs = nowMs;
    return Math.floor(savedMax - this.#spent);
  }

  spend(): void {
    this.#spent++;
  }
}
