import { type Clock, LIMITS } from "@dister/types";

const PERIOD_MS = 3_600_000;
/**
 * At most this many milliseconds are charged between two calls of `use`. A waiting drain asks several times per second, so a
 * longer gap means that no drain was waiting.
 */
const GAP_MS_MAX = 1_000;

/**
 * A drain takes an instance out of use, and waits until the programs that watch its service (the subscribers) have acknowledged
 * that. This class limits how long subscribers can make drains wait, unless they report open requests to a specific instance.
 *
 * The time is counted per token name, because any reader of a service can subscribe under any number of names. Per hour, each
 * token can cause as much delay as one drain waits for one stalled subscriber. Delays that overlap in time count once.
 */
export class DelayAllowances {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #byToken = new Map<string, { readonly usedMs: number; readonly lastMs: number }>();
  #periodEndMs = 0;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /**
   * Records that the drain of an instance is still waiting for an acknowledgment from a subscriber with this token. Returns false
   * if the token has already caused as much delay as it is allowed in this hour.
   */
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
