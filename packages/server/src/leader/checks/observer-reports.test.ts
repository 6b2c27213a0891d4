import type { Status } from "@dister/types";
import { describe, expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { KnownInstance } from "../../features/health/instances.ts";
import { majorityDecision, meanLatencyMs, type ObserverReport, ObserverReports } from "./observer-reports.ts";

function known(definedIndex = 5): KnownInstance {
  const instances = [{ id: "a", host: "h", port: 1 }];
  const [instance] = serviceOf({ name: "web", instances }, { definedIndex }).instances;
  return { key: "web/a", service: "web", checks: [], instance: instance!, changedMs: 0 };
}
function vote(status: Status | null, more: Partial<ObserverReport> = {}): ObserverReport {
  return { key: "web/a", definedIndex: 5, status, output: "", latencyMs: null, checks: 1, ...more };
}
function reportsOf(...votes: (Status | null)[]): ObserverReports {
  const reports = new ObserverReports();
  for (const [at, status] of votes.entries()) reports.record("ABCDE"[at]!, vote(status));
  return reports;
}
function majority(reports: ObserverReports, instance: KnownInstance, observers: readonly string[]): number | null {
  const decision = majorityDecision(
    reports.of(instance, observers).map(([, report]) => report),
    observers.length,
  );
  return decision && Number(decision.status !== "critical");
}
const of = (count: number): string[] => ["A", "B", "C", "D", "E"].slice(0, count);

describe("ObserverReports", () => {
  it.each<[string, (Status | null)[], number, Status | null]>([
    ["the only one", [1], 1, 1],
    ["two of three", [0, 1, 0], 3, 0],
    ["two of three, the third is silent", [1, 1], 3, 1],
    ["one of three, the others are silent: its own network may be broken", [0], 3, null],
    ["one of three, the others undecided", [0, null, null], 3, null],
    ["half of four", [0, 0, 1, 1], 4, 1],
    ["half of two", [0, 1], 2, 1],
    ["half of four, the others are silent", [0, 0], 4, null],
    ["three of five, the others are silent", [0, 0, 0], 5, 0],
    ["no reports", [], 3, null],
  ])("a failure needs a majority of the observers that are up, and a tie passes: %s", (_what, votes, count, wanted) => {
    expect(majority(reportsOf(...votes), known(), of(count))).toBe(wanted);
  });

  it("reports about older and newer definitions are ignored", () => {
    expect(majority(reportsOf(0, 0, 0), known(6), of(3))).toBeNull();
    expect(majority(reportsOf(0, 0, 0), known(4), of(3))).toBeNull();
    const reports = reportsOf(0, 0, 0);
    reports.record("A", vote(1, { definedIndex: 6 }));
    expect(reports.of(known(6), of(3)).map(([id]) => id)).toEqual(["A"]);
  });

  it("reports of other nodes are ignored", () => {
    expect(majority(reportsOf(0, 0, 1), known(), ["C", "D", "E"])).toBeNull();
  });

  it("a new report of an observer replaces its previous one", () => {
    const reports = reportsOf(0, 0, 1);
    reports.record("B", vote(1));
    expect(majority(reports, known(), of(3))).toBe(1);
    reports.record("B", vote(null));
    expect(majority(reports, known(), of(3))).toBeNull();
  });

  it("only the reports of a silent observer are removed", () => {
    const reports = reportsOf(0, 0, 1);
    reports.forget(new Set(["A"]));
    expect(reports.of(known(), of(3)).map(([id]) => id)).toEqual(["B", "C"]);
  });

  it("the reports of a former observer are removed", () => {
    const reports = reportsOf(1, 1, 0);
    reports.keep(known().key, ["A", "B"]);
    expect(reports.of(known(), of(3)).map(([id]) => id)).toEqual(["A", "B"]);
    reports.keep(known().key, []);
    expect(reports.of(known(), of(3))).toEqual([]);
  });
});

describe("majorityDecision", () => {
  const REPORTS = {
    passing: vote(1),
    warning: vote(1, { warning: true }),
    undecided: vote(null),
    answered: vote(0, { cause: "answered" }),
    noAnswer: vote(0, { cause: "noAnswer" }),
    notRun: vote(0, { cause: "notRun" }),
  };

  it.each<[(keyof typeof REPORTS)[], string | undefined]>([
    [["notRun"], "critical"],
    [["notRun", "notRun", "notRun"], "critical"],
    [["notRun", "notRun", "undecided"], undefined],
    [["notRun", "notRun", "passing"], "passing"],
    [["notRun", "notRun", "warning"], "warning"],
    [["notRun", "notRun", "noAnswer"], "critical"],
    [["notRun", "notRun", "answered"], "seen to fail"],
    [["notRun", "answered", "undecided"], undefined],
    [["notRun", "answered", "passing"], "passing"],
    [["notRun", "answered", "noAnswer"], "seen to fail"],
    [["passing", "answered", "noAnswer"], "critical"],
    [["notRun", "warning", "undecided"], undefined],
    [["notRun", "warning", "passing"], "passing"],
  ])("the reports %j decide: %s", (names, expected) => {
    const decision = majorityDecision(
      names.map((name) => REPORTS[name]),
      names.length,
    );
    expect(decision?.reachable ? "seen to fail" : decision?.status).toBe(expected);
  });
});

describe("meanLatencyMs", () => {
  it("the latency is the mean of all measurements of the current definition", () => {
    const reports = new ObserverReports();
    expect(meanLatencyMs(reports.of(known(), of(4)))).toBeUndefined();
    reports.record("A", vote(1, { latencyMs: 10 }));
    reports.record("B", vote(1, { latencyMs: 20 }));
    reports.record("C", vote(0));
    reports.record("D", vote(1, { latencyMs: 1_000, definedIndex: 4 }));
    expect(meanLatencyMs(reports.of(known(), of(4)))).toBe(15);
  });
});
