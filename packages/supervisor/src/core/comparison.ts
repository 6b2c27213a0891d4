// What a proxy counts while a canary and the old version share the requests. docs/internals/canary.md explains the test.

import { integer, list, object, when } from "@dister/model/shape";

/** Counts how the canary or the old version has answered its requests. Retries are not counted. */
export interface Tally {
  readonly requests: number;
  /** Requests with a status of 500 or more, a broken connection, or no reply in time. */
  readonly failures: number;
  /** Replies with a status from 400 to 499 that do not count as failures. */
  readonly clientErrors: number;
  /**
   * The number of replies whose body was still incomplete after several seconds, or whose caller left before the body ended. That
   * is normal for streams and downloads.
   */
  readonly unfinished: number;
  /** A histogram of the times until the headers of a reply, without failures. Read it with {@link latencyMs}. */
  readonly latencies: readonly number[];
}

/** The counts of one proxy since its canary began to get requests, or the sum of the counts of several proxies. */
export interface CanaryComparison {
  readonly canary: Tally;
  readonly old: Tally;
  /**
   * The state of the statistical test: one log-likelihood ratio for each hypothesis that the canary fails 2, 5, 20, or 1,000
   * times as often.
   */
  readonly sums: readonly number[];
  /** The number of GET and HEAD requests that failed at the canary, and were retried at a process of the old version. */
  readonly repeated: number;
  /** Requests that have been waiting at the canary for unusually long, and may still turn out to hang. */
  readonly overdue: number;
}

/** The alternatives to a harmless change: the canary fails this many times more often than the old version. */
const FACTORS = [2, 5, 20, 1_000];
/** The first bucket of the histogram ends at `firstMs`, and each further bucket is `growth` times as wide. */
const BUCKETS = { firstMs: 0.25, growth: 2 ** 0.25, count: 80 };

const NO_REQUESTS: Tally = { requests: 0, failures: 0, clientErrors: 0, unfinished: 0, latencies: [] };

const TALLY = object<Tally>({
  requests: integer(),
  failures: integer(),
  clientErrors: integer(),
  unfinished: integer(),
  latencies: list(integer(), BUCKETS.count),
});

/** Validates a {@link CanaryComparison} that another machine has reported. */
export const COMPARISON = object<CanaryComparison>({
  canary: TALLY,
  old: TALLY,
  sums: when((sums) => sums.length === FACTORS.length && sums.every(Number.isFinite)),
  repeated: integer(),
  overdue: integer(),
});

/** Adds up the comparisons of several proxies. An empty list gives a comparison without requests. */
export function sumComparisons(comparisons: readonly CanaryComparison[]): CanaryComparison {
  return comparisons.reduce(
    (sum, one) => ({
      canary: addTallies(sum.canary, one.canary),
      old: addTallies(sum.old, one.old),
      sums: addLists(sum.sums, one.sums),
      repeated: sum.repeated + one.repeated,
      overdue: sum.overdue + one.overdue,
    }),
    { canary: NO_REQUESTS, old: NO_REQUESTS, sums: FACTORS.map(() => 0), repeated: 0, overdue: 0 },
  );
}

/**
 * Returns {@link CanaryComparison.sums} after one more failure. The test rests on this: if the change is harmless, the
 * probability that a failure occurs at the canary equals the canary's share of the requests, whatever the traffic and the
 * dependencies do.
 * @param share - the probability with which the failed request could go to the canary.
 * @see Lindon and Malek, Anytime-Valid Inference for Multinomial Count Data, NeurIPS 2022.
 */
export function sumsAfterFailure(sums: readonly number[], isAtCanary: boolean, share: number): number[] {
  return FACTORS.map((factor, at) => sums[at]! + Math.log((isAtCanary ? factor : 1) / (share * factor + 1 - share)));
}

/** Returns the index in {@link Tally.latencies} for a time. */
export function latencyBucket(ms: number): number {
  const bucket = Math.ceil(Math.log(Math.max(1, ms / BUCKETS.firstMs)) / Math.log(BUCKETS.growth));
  return Math.min(bucket, BUCKETS.count - 1);
}

/** Returns a quantile of the latency, such as 0.5 for the median, exact to about a tenth. Undefined without replies. */
export function latencyMs({ latencies }: Tally, quantile: number): number | undefined {
  let rank = quantile * latencies.reduce((total, count) => total + count, 0);
  for (const [bucket, count] of latencies.entries()) {
    if (count > 0 && rank <= count) return BUCKETS.firstMs * BUCKETS.growth ** (bucket - 1 + rank / count);
    rank -= count;
  }
  return undefined;
}

function addTallies(a: Tally, b: Tally): Tally {
  return {
    requests: a.requests + b.requests,
    failures: a.failures + b.failures,
    clientErrors: a.clientErrors + b.clientErrors,
    unfinished: a.unfinished + b.unfinished,
    latencies: addLists(a.latencies, b.latencies),
  };
}

function addLists(a: readonly number[], b: readonly number[]): number[] {
  const [longer, shorter] = a.length < b.length ? [b, a] : [a, b];
  return longer.map((number, at) => number + (shorter[at] ?? 0));
}
