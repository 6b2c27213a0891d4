import { type Clock, LIMITS } from "@dister/types";

const PERIOD_MS = 3_600_000;
/** A drain asks several times per second, so a longer gap between two questions is not time in which a drain has waited. */
const GAP_MS_MAX = 1_000;

/**
 * Limits how long the followers of each token can hold up drains without naming a request that is still running. Any reader of a
 * service can become a follower, under any number of names, so the time is counted by the name of its token. The allowance
 * per hour is as long as drains wait for one stalled process. Drains and followers that overlap in time count once.
 */
export class DelayAllowances {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #byToken = new Map<string, { readonly usedMs: number; readonly lastMs: number }>();
  #periodEndMs = 0;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** Records that a drain is waiting for a follower of this token. Returns false if the allowance of the token is used up. */
  use(token: string): boolean {
    const nowMs = this.#clock.nowMs();
    if (nowMs >= this.#periodEndMs) {
      this.#byToken.clear();
      this.#periodEndMs = nowMs + PERIOD_MS;
    }
    const { usedMs, lastMs } = this.#byToken.get(token) ?? { usedMs: 0, lastMs: nowMs };
    this.#byToken.set(token, { usedMs: usedMs + Math.min(nowMs - lastMs, GAP_MS_MAX), lastMs: nowMs });
    return usedMs < LIMITS.propagationWaitMsMax;
  }
}
