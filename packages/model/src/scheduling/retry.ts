// Delays between the attempts of something that has failed. They grow, and are partly random, so that the many clients and agents
// that lose a server together do not all come back at the same moment.

import type { Clock, Rng } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";

/**
 * The bounds of a growing retry delay, in milliseconds. The delay is at most `firstMs` after the first failure, and never more
 * than `maxMs`.
 */
export interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

export interface RetryOptions {
  readonly clock: Pick<Clock, "setTimer">;
  readonly rng: Pick<Rng, "next">;
  readonly signal: AbortSignal;
  /** Called with each error. Returns whether another attempt follows; default: always. */
  readonly isRepeated?: (error: unknown) => boolean;
}

const DEFAULT_BACKOFF: Backoff = { firstMs: 50, maxMs: 1_000 };

/**
 * Repeats an attempt until it succeeds, with the delays of {@link backoffMs}.
 * @throws the reason of the signal, or an error that is not repeated.
 */
export async function retry<T>(
  attempt: () => Promise<T>,
  { clock, rng, signal, isRepeated }: RetryOptions,
): Promise<T> {
  for (let failures = 0; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      signal.throwIfAborted();
      if (isRepeated?.(error) === false) throw error;
    }
    await sleep(clock, backoffMs(failures, rng), signal);
    signal.throwIfAborted();
  }
}

/**
 * Returns the delay before the next attempt, for loops that cannot use {@link retry}. It doubles with each failure, by default
 * from 50 ms to 1 s, and has jitter.
 * @param earlierFailures - 0 after the first failure in a row.
 */
export function backoffMs(earlierFailures: number, rng: Pick<Rng, "next">, backoff = DEFAULT_BACKOFF): number {
  return withJitter(Math.min(backoff.firstMs * 2 ** earlierFailures, backoff.maxMs), rng);
}

/** Returns a random delay between half of `delayMs` and all of it. */
export function withJitter(delayMs: number, rng: Pick<Rng, "next">): number {
  return delayMs * (0.5 + rng.next() * 0.5);
}
