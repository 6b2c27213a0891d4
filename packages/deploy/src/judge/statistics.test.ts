import { expect, test } from "vitest";
import { pValue } from "./statistics.ts";

function choose(n: number, k: number): bigint {
  let product = 1n;
  for (let at = 1; at <= k; at++) product = (product * BigInt(n - k + at)) / BigInt(at);
  return k > n ? 0n : product;
}

test("the chance agrees with the exact sum of the hypergeometric distribution", () => {
  for (const [aHits, aCallers, bHits, bCallers] of [
    [2, 2, 0, 200],
    [7, 7, 0, 6],
    [3, 4, 1, 4],
    [22, 51, 6, 54],
    [13, 219, 0, 200],
    [40, 100, 200, 2_000],
  ] as const) {
    const hits = aHits + bHits;
    let ways = 0n;
    for (let taken = aHits; taken <= hits; taken++) ways += choose(aCallers, taken) * choose(bCallers, hits - taken);
    const exact = Number((ways * 10n ** 30n) / choose(aCallers + bCallers, hits)) / 1e30;
    expect(pValue({ hits: aHits, callers: aCallers }, { hits: bHits, callers: bCallers }) / exact).toBeCloseTo(1, 3);
  }
});

test("a part that is no worse, or has nothing to be compared with, has the chance 1", () => {
  expect(pValue({ hits: 1, callers: 10 }, { hits: 2, callers: 20 })).toBe(1);
  expect(pValue({ hits: 9, callers: 9 }, { hits: 0, callers: 0 })).toBe(1);
  expect(pValue({ hits: 0, callers: 0 }, { hits: 0, callers: 5 })).toBe(1);
});

test("huge counts give a number, and no endless sum", () => {
  expect(pValue({ hits: 2 ** 30, callers: 2 ** 30 }, { hits: 0, callers: 2 ** 30 })).toBe(0);
  expect(pValue({ hits: 2 ** 29 + 9, callers: 2 ** 30 }, { hits: 2 ** 29, callers: 2 ** 30 })).toBeCloseTo(0.5, 2);
});
