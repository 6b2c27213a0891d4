import type { Symptom, Tally } from "@dister/supervisor/internal/reports";

/** Some callers, and how many of them have met a symptom. */
export interface Proportion {
  readonly hits: number;
  readonly callers: number;
}

/** The terms of the sum stop mattering below this fraction of it. */
const NEGLIGIBLE = 1e-9;

export function proportionOf(tally: Tally, symptom: Symptom): Proportion {
  return { hits: tally[symptom] ?? 0, callers: tally.callers };
}

export function rateOf({ hits, callers }: Proportion): number {
  return callers === 0 ? 0 : hits / callers;
}

/**
 * Fisher's exact test, one-sided: the probability that `a` has at least so many of all the hits, if it is no worse than `b`.
 * @see Fisher, On the Interpretation of χ² from Contingency Tables, 1922.
 */
export function pValue(a: Proportion, b: Proportion): number {
  // The exact value is then above a third, which no caller needs.
  if (rateOf(a) <= rateOf(b) || b.callers === 0) return 1;
  const hits = a.hits + b.hits;
  let term = Math.exp(
    logChoose(a.callers, a.hits) + logChoose(b.callers, b.hits) - logChoose(a.callers + b.callers, hits),
  );
  let sum = 0;
  for (let taken = a.hits; term > sum * NEGLIGIBLE; taken++) {
    sum += term;
    term *= ((a.callers - taken) * (hits - taken)) / ((taken + 1) * (b.callers - hits + taken + 1));
  }
  return Math.min(1, sum);
}

function logChoose(n: number, k: number): number {
  return logFactorial(n) - logFactorial(k) - logFactorial(n - k);
}

/** Stirling's series, which is exact to three digits even for 2. */
function logFactorial(n: number): number {
  return n < 2 ? 0 : n * Math.log(n) - n + Math.log(2 * Math.PI * n) / 2 + 1 / (12 * n) - 1 / (360 * n ** 3);
}
