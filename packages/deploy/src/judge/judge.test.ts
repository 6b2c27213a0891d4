import { orNothing } from "@dister/model/shape";
import { type CanaryComparison, COMPARISON, latencyMs, sumComparisons } from "@dister/supervisor/reports";
import { latencyBucket, sumsAfterFailure } from "@dister/supervisor/testing";
import { expect, test } from "vitest";
import { type CanaryLimits, comparisonWarnings, evidenceOf, judge, SOAK_EXTENSION_MS } from "./judge.ts";

type Side = { requests: number; failures?: number; clientErrors?: number; unfinished?: number; ms?: number };

/** The canary has a quarter of the requests, and each failure is evidence. */
function compared(canary: Side, old: Side = { requests: 1_180 }, overdue = 0): CanaryComparison {
  let { sums } = sumComparisons([]);
  const tally = ({ requests, failures = 0, clientErrors = 0, unfinished = 0, ms = 10 }: Side, isAtCanary: boolean) => {
    for (let count = 0; count < failures; count++) sums = sumsAfterFailure(sums, isAtCanary, 0.25);
    return {
      requests,
      failures,
      clientErrors,
      unfinished,
      latencies: [...Array<number>(latencyBucket(ms)).fill(0), requests - failures],
    };
  };
  return { canary: tally(canary, true), old: tally(old, false), sums, repeated: 0, overdue };
}

test.each([0.05, 0.25])(
  "a failure of a harmless change with the share %d leaves the expected evidence at 1",
  (share) => {
    const empty = sumComparisons([]);
    const after = (isAtCanary: boolean) =>
      evidenceOf({ ...empty, sums: sumsAfterFailure(empty.sums, isAtCanary, share) });
    expect(share * after(true) + (1 - share) * after(false)).toBeCloseTo(1);
  },
);

test.each<[string, CanaryComparison, string, CanaryLimits?]>([
  ["no failures", compared({ requests: 400 }), "doubtful harmless harmless"],
  ["no requests", sumComparisons([]), "doubtful harmless harmless"],
  ["seven failures", compared({ requests: 400, failures: 7 }), "harmful harmful harmful"],
  ["six failures", compared({ requests: 400, failures: 6 }), "doubtful doubtful harmless"],
  ["three failures in four requests", compared({ requests: 4, failures: 3 }), "doubtful doubtful harmful"],
  [
    "failures on both sides",
    compared({ requests: 90, failures: 80 }, { requests: 270, failures: 240 }),
    "doubtful harmless harmless",
  ],
  ["replies that do not end", compared({ requests: 19, unfinished: 10 }), "harmful harmful harmful"],
  [
    "streams on both sides",
    compared({ requests: 19, unfinished: 15 }, { requests: 60, unfinished: 40 }),
    "doubtful harmless harmless",
  ],
  ["only 4xx", compared({ requests: 10, clientErrors: 10 }), "harmful harmful harmful"],
  ["a few requests, all with 4xx", compared({ requests: 5, clientErrors: 5 }), "doubtful doubtful harmful"],
  [
    "4xx on both sides",
    compared({ requests: 50, clientErrors: 40 }, { requests: 150, clientErrors: 90 }),
    "doubtful harmless harmless",
  ],
  ["an overdue request", compared({ requests: 400 }, undefined, 1), "doubtful doubtful harmless"],
  ["ten times the latency", compared({ requests: 400, ms: 100 }), "doubtful harmless harmless"],
  ["more latency than allowed", compared({ requests: 400, ms: 100 }), "doubtful harmful harmful", { maxSlowdown: 5 }],
  ["fewer requests than required", compared({ requests: 99 }), "doubtful doubtful harmful", { minRequests: 100 }],
])(
  "the verdicts during a soak, at its end, and after its extension, for a canary with %s",
  (_name, comparison, kinds, limits = {}) => {
    expect([-1, 0, SOAK_EXTENSION_MS].map((ms) => judge(comparison, ms, limits).kind).join(" ")).toBe(kinds);
  },
);

test("the failures of several proxies add up to a proof, which says what was seen", () => {
  const parts = [compared({ requests: 20, failures: 4 }), compared({ requests: 21, failures: 5 }, { requests: 0 })];
  const reason = "9 of 41 requests failed with the change, 0 of 1,180 without it";
  expect(judge(sumComparisons(parts), -1)).toEqual({ kind: "harmful", reason });
});

test("a comparison says when it had too few requests", () => {
  expect([0, 3, 38, 400].map((requests) => comparisonWarnings(compared({ requests }))[0])).toEqual([
    "the change got no requests, so it was tested only by its health check",
    "the change passed with 3 requests, too few to judge it",
    "the change passed with 38 requests, too few to detect an error rate below 19%",
    undefined,
  ]);
});

test("a comparison that passes although most requests of the canary have failed says so", () => {
  expect(comparisonWarnings(compared({ requests: 2, failures: 2 }))[0]).toContain(
    "2 of 2 requests failed with the change",
  );
});

test("clear differences that do not undo a change are warnings", () => {
  expect(comparisonWarnings(compared({ requests: 400, clientErrors: 170, ms: 200 }))).toEqual([
    "170 of 400 requests got a status of 4xx with the change, 0 of 1,180 without it",
    expect.stringMatching(/^the median latency is 200 ms with the change/),
  ]);
});

test.each([0.3, 7, 950, 60_000])("a latency of %d ms is exact to a tenth", (ms) => {
  expect(Math.abs(latencyMs(compared({ requests: 9, ms }).canary, 0.5)! / ms - 1)).toBeLessThan(0.1);
});

test("a malformed comparison from another machine is recognized", () => {
  const good = compared({ requests: 1 });
  const changes = [
    { sums: [1] },
    { sums: [0, 0, 0, null] },
    { old: null },
    { canary: { ...good.canary, requests: "1" } },
    { overdue: -1 },
  ];
  expect([null, 1, good, ...changes.map((change) => ({ ...good, ...change }))].filter(orNothing(COMPARISON))).toEqual([
    good,
  ]);
});
