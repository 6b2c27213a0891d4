// A test with many seeds or permutations takes a fixed sample of them, unless `TEST_EXHAUSTIVE` is set, as in the deep tier.

import { SeededRng } from "../seeded-rng.ts";

/** Returns how many of `count` seeds or rounds to run: all in an exhaustive run, and otherwise `quickCount`. */
export function sampleSize(count: number, quickCount: number = Math.ceil(count / 10)): number {
  return process.env["TEST_EXHAUSTIVE"] ? count : quickCount;
}

/**
 * Returns all cases in an exhaustive run. Otherwise returns `quickCount` of them, by default a tenth, in their order. The sample is
 * the same for the same seed. It has no regular step, which could always miss the same value of a nested loop.
 */
export function sampleOf<Case>(cases: readonly Case[], quickCount?: number, seed = 1): Case[] {
  const rng = new SeededRng(seed);
  const size = sampleSize(cases.length, quickCount);
  const sample: Case[] = [];
  for (const [at, one] of cases.entries()) {
    if (rng.next() * (cases.length - at) < size - sample.length) sample.push(one);
  }
  return sample;
}
