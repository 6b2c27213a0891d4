import {
  ALL_ROUTES,
  ANOMALIES_MAX,
  CONTROLS,
  type Evidence,
  type Row,
  type Sample,
  type Tally,
} from "@dister/supervisor/internal/reports";
import { describe, expect, test } from "vitest";
import { CHECKOUT, counts, SUSPECT_ROWS, sample } from "../../test/rollout-samples.ts";
import { type AnalysisState, NO_ANALYSIS } from "./analysis.ts";
import { INCONCLUSIVE_MS, judge } from "./judge.ts";

const NONE = sample(0, 0);
const web = (fields: Parameters<typeof counts>[0]) => ({ type: "web", counts: counts(fields) });
const raised = (rows: readonly Row[], before = NO_ANALYSIS) => judge(before, [web({ rows })], 1_000).analysis;
const SUSPECTED = raised(SUSPECT_ROWS);

/** Judges the suspected checkout with the evidence of each machine. */
function decide(files: Partial<Evidence>[], elapsedMs = 1_000, before: AnalysisState = SUSPECTED) {
  const { id } = before.open[0]!;
  const all = files.map((file) =>
    web({ rows: SUSPECT_ROWS, evidence: [{ id, fresh: file.new ?? NONE, new: NONE, old: NONE, ...file }] }),
  );
  return judge(before, all, elapsedMs);
}

describe("a cell is suspected", () => {
  test.for<[string, Tally, Tally, boolean]>([
    ["after two failures at a route that has never failed", { callers: 200 }, { callers: 2, failure: 2 }, true],
    ["not after one", { callers: 2_000 }, { callers: 1, failure: 1 }, false],
    ["after four failures at a route without a baseline", { callers: 0 }, { callers: 4, failure: 4 }, true],
    ["if a few more callers fail", { callers: 2_000, failure: 2 }, { callers: 200, failure: 10 }, true],
    ["not if the route was broken before", { callers: 500, failure: 400 }, { callers: 200, failure: 200 }, false],
    ["if most callers are refused", { callers: 200, refusal: 20 }, { callers: 9, refusal: 8 }, true],
    ["not if fewer than half are refused", { callers: 2_000 }, { callers: 200, refusal: 99 }, false],
    ["not if a route without a baseline refuses its callers", { callers: 0 }, { callers: 50, refusal: 50 }, false],
    ["if most pages are empty", { callers: 200 }, { callers: 3, empty: 3 }, true],
    ["if most pages loop", { callers: 200 }, { callers: 3, loop: 3 }, true],
    ["if most replies are slow", { callers: 200 }, { callers: 3, slow: 3 }, true],
  ])("%s", ([, baseline, recent, isSuspected]) => {
    expect(raised([{ ...CHECKOUT, baseline, recent }]).open).toHaveLength(Number(isSuspected));
  });

  test("by the sum of all machines, but not by the sum of all process types", () => {
    const rows = [{ ...CHECKOUT, baseline: { callers: 60 }, recent: { callers: 1, failure: 1 } }];
    const machines = (types: string[]) => types.map((type) => ({ type, counts: counts({ rows }) }));
    expect(judge(NO_ANALYSIS, machines(["web", "web", "web"]), 0).analysis.open).toMatchObject([
      { raised: { hits: 3 } },
    ]);
    expect(judge(NO_ANALYSIS, machines(["web", "api", "admin"]), 0).analysis.open).toEqual([]);
  });

  test("not because one bot has failed on each of 30 machines, but if 30 visitors have", () => {
    const judged = (voterAt: (machine: number) => number) => {
      const all = Array.from({ length: 30 }, (_, at) => {
        const firstHits = [{ voter: voterAt(at), symptom: "failure" }] as const;
        const baseline = { callers: 200, failure: 1 };
        return web({ rows: [{ ...CHECKOUT, baseline, recent: { callers: 2, failure: 1 }, firstHits }] });
      });
      return judge(NO_ANALYSIS, all, 0).analysis.open.length;
    };
    expect([judged(() => 4), judged((machine) => 4 * machine)]).toEqual([0, 1]);
  });

  test("no longer if many fresh callers have not confirmed it, even at a route that always fails a little", () => {
    const rows = [{ ...CHECKOUT, baseline: { callers: 5_000, failure: 150 }, recent: { callers: 1_000, failure: 70 } }];
    const evidence = [{ id: 1, fresh: sample(4, 100), new: NONE, old: NONE }];
    const { dismissed } = judge(raised(rows), [web({ rows, evidence })], 30_000).analysis;
    expect(dismissed).toMatchObject([{ way: "passing" }]);
  });

  test("only once, and for only the worst routes of an outage", () => {
    const rows = Array.from(
      { length: 50 },
      (_, at): Row => ({
        route: `GET /${at}`,
        unit: "visitors",
        baseline: { callers: 200 },
        recent: { callers: at + 3, failure: at + 3 },
      }),
    );
    expect(raised(rows, raised(rows)).open.map(({ route }) => route)).toEqual([
      "GET /49",
      "GET /48",
      "GET /47",
      "GET /46",
    ]);
  });

  test("not once a bake has been long enough", () => {
    expect(judge(NO_ANALYSIS, [web({ rows: SUSPECT_ROWS })], 0, true).analysis.open).toEqual([]);
  });

  test("up to a limit in all", () => {
    const all = Array.from({ length: 50 }, (_, at) => ({ type: `type${at}`, counts: counts({ rows: SUSPECT_ROWS }) }));
    expect(judge(NO_ANALYSIS, all, 0).analysis.open).toHaveLength(ANOMALIES_MAX);
  });

  test("and no caller is sent to the old version before a fresh caller has confirmed that", () => {
    expect(decide([{ fresh: sample(0, 1) }]).analysis.open).toMatchObject([{ isUnconfirmed: true }]);
    expect(decide([{ fresh: sample(1, 30) }]).analysis.open).toMatchObject([{ isUnconfirmed: true }]);
    expect(decide([{ fresh: sample(1, 1) }]).analysis.open).toMatchObject([{ isUnconfirmed: false }]);
  });
});

describe("a version is convicted", () => {
  const inSeconds = (seconds: number): Sample => {
    const all = sample(60, 60);
    return { ...all, hits: all.hits.map((hit) => ({ ...hit, second: hit.second % seconds })) };
  };

  test("if a fresh comparison shows the harm, and the finding has its counts", () => {
    const { harm } = decide([{ new: sample(9, 9), old: sample(0, 11) }]);
    expect(harm).toMatchObject({ ...CHECKOUT, new: { hits: 9, callers: 9 }, old: { hits: 0, callers: 11 } });
  });

  test.for<[string, Partial<Evidence>]>([
    ["on the baseline alone", { fresh: sample(60, 60) }],
    ["in an outage of both versions", { new: sample(60, 60), old: sample(58, 60) }],
    ["by a small difference among many callers", { new: sample(60, 70), old: sample(32, 70) }],
    ["by too few callers", { new: sample(6, 6), old: sample(0, 5) }],
    ["by a burst of four seconds", { new: inSeconds(4), old: sample(0, 60) }],
  ])("never %s", ([, file]) => {
    expect(decide([file]).harm).toBeUndefined();
  });

  test.for<[string, number[]]>([
    ["one burst within a second", [40]],
    ["four bursts that each touch two seconds", [10, 11, 20, 21, 30, 31, 40, 41]],
    ["one burst that touches eight seconds", [40, 41, 42, 43, 44, 45, 46, 47]],
  ])("never by %s, among single failures that both versions have", ([, seconds]) => {
    const all = sample(60, 200);
    const hits = all.hits.map((hit, at) => ({ ...hit, second: at < 5 ? at : seconds[at % seconds.length]! }));
    expect(decide([{ new: { ...all, hits }, old: sample(4, 200) }]).harm).toBeUndefined();
  });

  test("by failures that go on for nine seconds, although both versions have single failures", () => {
    const all = sample(60, 200);
    const hits = all.hits.map((hit, at) => ({ ...hit, second: at % 9 }));
    expect(decide([{ new: { ...all, hits }, old: sample(4, 200) }]).harm).toBeDefined();
  });

  test("never by one address, whichever machines it reaches", () => {
    const votes = (machine: number): Sample => ({
      callers: 3,
      voters: [4, 5, 6],
      hits: [4, 5, 6].map((voter) => ({ voter, second: machine + voter })),
    });
    const files = Array.from({ length: 30 }, (_, machine) => ({ new: votes(machine), old: sample(0, 30, 100) }));
    const { harm, inconclusive } = decide(files, INCONCLUSIVE_MS);
    expect([harm, inconclusive.some(({ isWidespread }) => isWidespread)]).toEqual([undefined, false]);
  });

  test("only by clearer counts after many earlier comparisons", () => {
    const file = { new: sample(7, 7), old: sample(0, 6) };
    expect(decide([file]).harm).toBeDefined();
    expect(decide([file], 1_000, raised(SUSPECT_ROWS, { ...NO_ANALYSIS, count: 9 })).harm).toBeUndefined();
  });

  test("for a named route rather than for the whole site, which otherwise names its worst route", () => {
    const rows = [{ ...SUSPECT_ROWS[0]!, route: ALL_ROUTES, recent: { callers: 5, failure: 5 } }, ...SUSPECT_ROWS];
    const proof = (id: number) => ({ id, fresh: sample(9, 9), new: sample(9, 9), old: sample(0, 9) });
    const harmOf = (evidence: Evidence[]) => judge(raised(rows), [web({ rows, evidence })], 0).harm;
    expect(harmOf([proof(1), proof(2)])?.route).toBe("POST /checkout");
    expect(harmOf([proof(1)])).toMatchObject({ route: ALL_ROUTES, worst: { route: "POST /checkout", isAlone: true } });
  });
});

describe("an anomaly", () => {
  const MINUTE_MS = 60_000;
  const confirmed = (before: AnalysisState) => decide([{ fresh: sample(1, 1) }], 0, before).analysis;

  test.for<[string, Partial<Evidence>, string | undefined]>([
    ["fresh callers are fine", { fresh: sample(0, 5) }, "passing"],
    ["both versions have the symptom", { new: sample(9, 9), old: sample(8, 8) }, "undecided"],
    [
      "the symptom ends during the comparison",
      { fresh: sample(1, 30), new: sample(0, 20), old: sample(0, 20) },
      "ended",
    ],
    ["nobody has come", {}, undefined],
    ["the comparison leans towards harm", { new: sample(4, 4), old: sample(0, 4) }, undefined],
  ])("is dismissed or not if %s", ([, file, way]) => {
    const before = way === "ended" ? confirmed(SUSPECTED) : SUSPECTED;
    expect(decide([file], 1_000, before).analysis.dismissed).toEqual([]);
    const { open, dismissed } = decide([file], MINUTE_MS, before).analysis;
    expect([open.length, dismissed[0]?.way]).toEqual([way ? 0 : 1, way]);
  });

  test("is dismissed after thousands of requests without a further hit", () => {
    const after = (requests: number) => judge(SUSPECTED, [web({ new: { requests, errors: 0 } })], MINUTE_MS).analysis;
    expect([after(5_499).open.length, after(5_500).open.length]).toEqual([1, 0]);
  });

  test("is not raised again by a proxy that has not yet learned of its dismissal", () => {
    const file = { fresh: sample(0, 5) };
    const { analysis } = decide([file], MINUTE_MS);
    const evidence = [{ id: 1, new: NONE, old: NONE, ...file }];
    expect(judge(analysis, [web({ rows: SUSPECT_ROWS, evidence })], 0).analysis.open).toEqual([]);
    expect(raised(SUSPECT_ROWS, analysis).open).toMatchObject([{ id: 2 }]);
  });

  test("that both versions share comes back after longer and longer rests, and is never inconclusive", () => {
    let analysis = SUSPECTED;
    const restsSeconds = Array.from({ length: 3 }, () => {
      const outage = { new: sample(9, 9), old: sample(8, 8) };
      expect(decide([outage], 1_000, analysis).inconclusive).toEqual([]);
      analysis = decide([outage], MINUTE_MS, analysis).analysis;
      let seconds = 0;
      for (; analysis.open.length === 0; seconds++) analysis = raised(SUSPECT_ROWS, analysis);
      return seconds;
    });
    expect(restsSeconds).toEqual([30, 60, 120]);
  });

  test("that fresh callers confirm is inconclusive, which lasts after two minutes", () => {
    const file = { fresh: sample(3, 3) };
    expect(decide([file], INCONCLUSIVE_MS - 1).inconclusive).toMatchObject([
      { isLasting: false, isWidespread: true, isCompared: false },
    ]);
    expect(decide([file], INCONCLUSIVE_MS).inconclusive).toMatchObject([{ isLasting: true }]);
  });

  test.for([
    [0, 3, true],
    [0, 2, true],
    [0, 0, true],
    [1, 3, false],
  ] as const)(
    "with 12 hanging requests, and %s of %s at the old version, is a widespread anomaly: %s",
    ([hits, callers, isWidespread]) => {
      const rows: Row[] = [
        { ...CHECKOUT, unit: "requests", baseline: { callers: 2_000 }, recent: { callers: 4, failure: 4 } },
      ];
      const file = { fresh: sample(12, 12), new: sample(12, 12), old: sample(hits, callers, 100) };
      expect(decide([file], INCONCLUSIVE_MS, raised(rows))).toMatchObject({
        harm: undefined,
        inconclusive: [{ isWidespread }],
      });
    },
  );

  test("is no widespread anomaly if one address and a few mistyped passwords make the majority", () => {
    const others = sample(2, 6, 10);
    const hostile = [4, 5, 6].map((voter) => ({ voter, second: voter }));
    const fresh = { callers: 9, voters: [...others.voters, 4, 5, 6], hits: [...others.hits, ...hostile] };
    expect(decide([{ fresh }], INCONCLUSIVE_MS).inconclusive).toMatchObject([{ isWidespread: false }]);
  });

  test("that each comparison ends, as when the harm needs the full load, stays inconclusive the third time", () => {
    const ended = { fresh: sample(1, 30), new: sample(0, 20), old: sample(0, 20) };
    const again = (before: AnalysisState) =>
      raised(SUSPECT_ROWS, decide([ended], MINUTE_MS, confirmed(before)).analysis);
    expect(decide([{}], 0, again(SUSPECTED)).inconclusive).toEqual([]);
    expect(decide([{}], 0, again(again(SUSPECTED))).inconclusive).toMatchObject([
      { isLasting: true, isWidespread: false, hasReachedOld: true },
    ]);
  });
});

test.for<[string, Sample, Sample, boolean]>([
  ["fails for most visitors, and the new one does not", sample(1, 9), sample(8, 8), true],
  ["fails together with the new one", sample(9, 9), sample(8, 8), false],
  ["fails for a few visitors", sample(0, 60), sample(20, 60), false],
])("whether the old version counts as broken if it %s", ([, drawn, old, isBroken]) => {
  const evidence = [{ id: CONTROLS.visitors.id, fresh: NONE, new: drawn, old }];
  expect(judge(SUSPECTED, [web({ evidence })], 0).isOldBroken).toBe(isBroken);
});
