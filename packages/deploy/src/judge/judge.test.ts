import { orNothing } from "@dister/model/shape";
import { type CanaryComparison, COMPARISON, latencyMs, sumComparisons } from "@dister/supervisor/reports";
import { latencyBucket, sumsAfterFailure } from "@dister/supervisor/testing";
import { expect, test } from "vitest";
import {
  type CanaryLimits,
  comparisonWarnings,
  evidenceOf,
  isHarmful,
  judge,
  latencyText,
  SOAK_EXTENSION_MS,
} from "./judge.ts";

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

/** Replaces the evidence that the failures have given. */
function withEvidence(evidence: number, comparison = compared({ requests: 400 })): CanaryComparison {
  return { ...comparison, sums: comparison.sums.map(() => Math.log(evidence)) };
}

const failing = (evidence: number, failures = 8, old: Side = { requests: 100 }) =>
  withEvidence(evidence, compared({ requests: 10, failures }, old));
const rejected = (clientErrors: number, old?: Side) => compared({ requests: clientErrors, clientErrors }, old);
const slow = (canary: Side, old?: Side) => withEvidence(1, compared({ ...canary, ms: 100 }, old));
const HARMLESS = "doubtful harmless harmless";
const IN_DOUBT = "doubtful doubtful harmless";
const HARMFUL_AT_LAST = "doubtful doubtful harmful";
const HARMFUL_AT_END = "doubtful harmful harmful";
const HARMFUL = "harmful harmful harmful";
const FIVEFOLD = { maxSlowdown: 5 };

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
  ["no failures", compared({ requests: 400 }), HARMLESS],
  ["no requests", sumComparisons([]), HARMLESS],
  ["seven failures", compared({ requests: 400, failures: 7 }), HARMFUL],
  ["six failures", compared({ requests: 400, failures: 6 }), IN_DOUBT],
  ["three failures in four requests", compared({ requests: 4, failures: 3 }), HARMFUL_AT_LAST],
  ["failures on both sides", compared({ requests: 90, failures: 80 }, { requests: 270, failures: 240 }), HARMLESS],
  ["replies that do not end", compared({ requests: 19, unfinished: 10 }), HARMFUL],
  ["streams on both sides", compared({ requests: 19, unfinished: 15 }, { requests: 60, unfinished: 40 }), HARMLESS],
  ["only 4xx", compared({ requests: 10, clientErrors: 10 }), HARMFUL],
  ["a few requests, all with 4xx", compared({ requests: 5, clientErrors: 5 }), HARMFUL_AT_LAST],
  ["4xx on both sides", compared({ requests: 50, clientErrors: 40 }, { requests: 150, clientErrors: 90 }), HARMLESS],
  ["an overdue request", compared({ requests: 400 }, undefined, 1), IN_DOUBT],
  ["ten times the latency", compared({ requests: 400, ms: 100 }), HARMLESS],
  ["more latency than allowed", compared({ requests: 400, ms: 100 }), HARMFUL_AT_END, { maxSlowdown: 5 }],
  ["fewer requests than required", compared({ requests: 99 }), HARMFUL_AT_LAST, { minRequests: 100 }],
  ["just the required requests", compared({ requests: 100 }), HARMLESS, { minRequests: 100 }],
  ["an evidence of 1.99", withEvidence(1.99), HARMLESS],
  ["an evidence of 2.01", withEvidence(2.01), IN_DOUBT],
  ["an evidence of 4,999", withEvidence(4_999), IN_DOUBT],
  ["an evidence of 5,001", withEvidence(5_001), HARMFUL],
  ["mostly failures, but no evidence", failing(1), IN_DOUBT],
  ["mostly failures, and an evidence of 19.9", failing(19.9), IN_DOUBT],
  ["mostly failures, and an evidence of 20.1", failing(20.1, 6), HARMFUL_AT_LAST],
  ["failures of just half of its requests", failing(21, 5), IN_DOUBT],
  ["four times the old rate of failures", failing(21, 8, { requests: 100, failures: 20 }), IN_DOUBT],
  ["more than four times that rate", failing(21, 8, { requests: 100, failures: 19 }), HARMFUL_AT_LAST],
  ["mostly failures, beside an idle old version", failing(21, 8, { requests: 0 }), HARMFUL_AT_LAST],
  ["four replies, all with 4xx", rejected(4), IN_DOUBT],
  ["nine replies, all with 4xx", rejected(9), HARMFUL_AT_LAST],
  ["only 4xx, beside nine old replies", rejected(50, { requests: 10, failures: 1 }), HARMFUL_AT_LAST],
  ["4xx in most replies", withEvidence(1, compared({ requests: 20, failures: 5, clientErrors: 10 })), HARMFUL],
  ["less latency than allowed", slow({ requests: 400 }), HARMLESS, { maxSlowdown: 12 }],
  ["20 slow replies beside 20 quick ones", slow({ requests: 20 }, { requests: 20 }), HARMFUL_AT_END, FIVEFOLD],
  ["only 19 slow replies", slow({ requests: 20, failures: 1 }), IN_DOUBT, FIVEFOLD],
  [
    "slow replies beside only 19 quick ones",
    slow({ requests: 400 }, { requests: 20, failures: 1 }),
    IN_DOUBT,
    FIVEFOLD,
  ],
  ["slow replies beside none", slow({ requests: 400 }, { requests: 0 }), HARMLESS, FIVEFOLD],
  ["a limit on latency, but no replies", compared({ requests: 0 }), HARMLESS, FIVEFOLD],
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

test("doubt extends a soak by two minutes, and only proof counts as harm before its end", () => {
  expect([119_999, 120_000].map((ms) => judge(withEvidence(3), ms).kind)).toEqual(["doubtful", "harmless"]);
  expect([withEvidence(5_001), failing(21), withEvidence(1)].map(isHarmful)).toEqual([true, false, false]);
});

test.each<[CanaryComparison, RegExp, CanaryLimits?]>([
  [rejected(10), /^10 of 10 requests got a status of 4xx .*--no-canary$/],
  [compared({ requests: 12, unfinished: 10 }), /^10 of 12 requests got no complete reply .*without it$/],
  [slow({ requests: 400 }), /latency is \d{2,3} ms with the change, and [\d.]{2,3} ms without/, FIVEFOLD],
  [compared({ requests: 1 }), /only 1 request, and at least 7 /, { minRequests: 7 }],
])("the reason of a verdict says what was seen (%#)", (comparison, reason, limits = {}) => {
  expect(judge(comparison, SOAK_EXTENSION_MS, limits)).toMatchObject({ reason: expect.stringMatching(reason) });
});

test.each<[string, CanaryComparison, string?]>([
  ["nine replies of 4xx", compared({ requests: 400, clientErrors: 9 })],
  ["ten unfinished replies", compared({ requests: 400, unfinished: 10 }), "no complete reply"],
  ["four times the rate of 4xx", compared({ requests: 400, clientErrors: 40 }, { requests: 800, clientErrors: 20 })],
  ["more than that", compared({ requests: 400, clientErrors: 41 }, { requests: 800, clientErrors: 20 }), "4xx"],
  ["2.5 times the latency", compared({ requests: 400, ms: 250 }, { requests: 400, ms: 100 })],
  ["3.6 times the latency", compared({ requests: 400, ms: 360 }, { requests: 400, ms: 100 }), "latency"],
  ["8 ms instead of 1 ms", compared({ requests: 400, ms: 8 }, { requests: 400, ms: 1 })],
  ["14 ms instead of 1 ms", compared({ requests: 400, ms: 14 }, { requests: 400, ms: 1 }), "latency"],
  ["no old replies", compared({ requests: 400, ms: 900 }, { requests: 0 })],
  ["an evidence of 19.9", withEvidence(19.9)],
  ["an evidence of 20.1", withEvidence(20.1), "not enough evidence"],
  ["half of the requests failing", withEvidence(1, compared({ requests: 400, failures: 200 }))],
  ["more failing", withEvidence(1, compared({ requests: 400, failures: 201 })), "not enough evidence"],
  ["140 requests", compared({ requests: 140 })],
  ["139 requests", compared({ requests: 139 }), "below 6%"],
  ["seven requests", compared({ requests: 7 }), "too few to judge"],
])("the warning for a canary that has passed with %s", (...[_name, comparison, warning]) => {
  expect(comparisonWarnings(comparison)).toEqual(warning ? [expect.stringContaining(warning)] : []);
});

test("only the median counts for a slowdown, and not the slowest replies", () => {
  const withTail = sumComparisons([compared({ requests: 240 }), slow({ requests: 160 })]);
  expect([judge(withTail, 0, FIVEFOLD).kind, comparisonWarnings(withTail)]).toEqual(["harmless", []]);
  expect(latencyText(withTail.canary, 0.9)).toMatch(/^\d{2,3} ms$/);
});

test("a latency is shown with two digits, or as a dash without replies", () => {
  const textAt = (ms: number) => latencyText(compared({ requests: 9, ms }).canary, 0.5);
  expect(`${textAt(4.3)}; ${textAt(4_300)}`).toMatch(/^4\.\d ms; 4,\d00 ms$/);
  expect(latencyText(compared({ requests: 0 }).canary, 0.5)).toBe("-");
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
