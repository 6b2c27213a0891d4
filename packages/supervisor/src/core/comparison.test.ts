import { expect, test } from "vitest";
import { COMPARISON, latencyBucket, latencyMs, sumComparisons, sumsAfterFailure, type Tally } from "./comparison.ts";

function tally(base: number, latencies: number[] = []): Tally {
  return { requests: 4 * base, failures: 3 * base, clientErrors: 2 * base, unfinished: base, latencies };
}

const ONE = { canary: tally(1, [1]), old: tally(2, [1, 2, 3]), sums: [1, 2, 3, -4], repeated: 1, overdue: 2 };

test("the comparisons of several proxies are added field by field", () => {
  const other = { canary: tally(10, [1, 5]), old: tally(20, [7]), sums: [10, 20, 30, 1], repeated: 10, overdue: 20 };
  expect(sumComparisons([ONE, other])).toEqual({
    canary: tally(11, [2, 5]),
    old: tally(22, [8, 2, 3]),
    sums: [11, 22, 33, -3],
    repeated: 11,
    overdue: 22,
  });
});

test.for([
  { side: "canary", ratios: [2 / 1.25, 5 / 2, 20 / 5.75, 1_000 / 250.75] },
  { side: "old", ratios: [1 / 1.25, 1 / 2, 1 / 5.75, 1 / 250.75] },
])("a failure at the $side version adds its likelihood ratio to each hypothesis", ({ side, ratios }) => {
  const expected = ratios.map((ratio, at) => expect.closeTo(ONE.sums[at]! + Math.log(ratio), 8));
  expect(sumsAfterFailure(ONE.sums, side === "canary", 0.25)).toEqual(expected);
});

test("a time belongs to the first bucket that reaches it, or else to the last", () => {
  expect([0, 0.25, 0.26, 0.99, 1.01, 1e12].map(latencyBucket)).toEqual([0, 0, 1, 8, 9, 79]);
});

test.for([
  [0, 0.25],
  [0.25, 0.25 * 2 ** 0.125],
  [0.5, 0.25 * 2 ** 0.25],
  [1, 0.5],
] as const)("the quantile %s of the latency is interpolated within its bucket", ([quantile, ms]) => {
  expect(latencyMs(tally(1, [0, 2, 0, 0, 2]), quantile)).toBeCloseTo(ms, 8);
});

test("there is no latency without replies", () => {
  expect(latencyMs(tally(1, [0]), 0.5)).toBeUndefined();
});

test("a reported comparison keeps all its fields", () => {
  const full = { ...ONE, old: tally(2, Array(80).fill(1)) };
  expect(COMPARISON(full)).toEqual(full);
});

test.for([
  { sums: [1, 2, 3] },
  { sums: [1, 2, 3, 4, 5] },
  { sums: [1, 2, 3, null] },
  { overdue: -1 },
  { old: tally(0.5) },
])("a reported comparison with a malformed field is refused (%#)", (change) => {
  expect(() => COMPARISON({ ...ONE, ...change })).toThrow();
});
