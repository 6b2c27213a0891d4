import { ManualClock } from "@dister/testing";
import { describe, expect, test } from "vitest";
import { TtlReports } from "./ttl-reports.ts";

function scene() {
  const clock = new ManualClock();
  const reports = new TtlReports(clock);
  const check = () => reports.check({ key: "a", ttlMs: 1_000 });
  return { clock, reports, check };
}

test("a report is valid for its time, regardless of the wall clock", () => {
  const { clock, reports, check } = scene();
  reports.report("a", true);
  clock.advance(1_000);
  clock.jumpWall(-86_400_000);
  expect(check()).toMatchObject({ ok: true, output: "reported alive" });
  clock.advance(1);
  expect(check()).toMatchObject({ ok: false, output: "no report within 1000 ms" });
  reports.report("a", true);
  expect(check()).toMatchObject({ ok: true });
});

test("a negative report makes a target dead immediately", () => {
  const { reports, check } = scene();
  reports.report("a", true);
  reports.report("a", false);
  expect(check()).toMatchObject({ ok: false, output: "reported dead" });
});

test("a target without a report has no result for the time of one report, then it is dead", () => {
  const { clock, check } = scene();
  expect(check()).toBeNull();
  clock.advance(1_000);
  expect(check()).toBeNull();
  clock.advance(1);
  expect(check()).toMatchObject({ ok: false, output: "no report yet" });
});

test("delete removes the report of one target", () => {
  const { reports, check } = scene();
  reports.report("a", true);
  reports.delete("b");
  expect(check()).toMatchObject({ ok: true });
  reports.delete("a");
  expect(check()).toBeNull();
});

test("a report is a change if its status or its text is new", () => {
  const { reports } = scene();
  const sent = [[true], [true, ""], [true, "x"], [true, "x"], [false, "x"]] as const;
  expect(sent.map(([ok, output]) => reports.report("a", ok, output))).toEqual([true, false, true, false, true]);
});

describe("the transfer of reports", () => {
  /** Two nodes that receive the reports in turn and transfer them before each change. */
  function pair() {
    const clock = new ManualClock();
    const [first, second] = [new TtlReports(clock), new TtlReports(clock)];
    const lead = (to: TtlReports, from: TtlReports, afterMs: number): void => {
      second.merge(first.all());
      clock.advance(afterMs);
      from.pause();
      to.resume();
    };
    return { clock, first, second, lead };
  }

  test("a transferred report expires after its time and the time of the change", () => {
    const { clock, first, second, lead } = pair();
    first.report("a", true);
    clock.advance(600);
    lead(second, first, 300);
    expect(second.check({ key: "a", ttlMs: 1_000 })).toMatchObject({ ok: true });
    clock.advance(400);
    expect(second.check({ key: "a", ttlMs: 1_000 })).toMatchObject({ ok: true });
    clock.advance(1);
    expect(second.check({ key: "a", ttlMs: 1_000 })).toMatchObject({ ok: false, output: "no report within 1000 ms" });
  });

  test("a target without a report also fails after the time of one report and the time of the change", () => {
    const { clock, first, second, lead } = pair();
    first.check({ key: "a", ttlMs: 1_000 });
    clock.advance(900);
    lead(second, first, 0);
    expect(second.check({ key: "a", ttlMs: 1_000 })).toBeNull();
    clock.advance(101);
    expect(second.check({ key: "a", ttlMs: 1_000 })).toMatchObject({ ok: false, output: "no report yet" });
  });

  test("a report that was transferred too long ago is discarded, because newer ones may be missing", () => {
    const { first, second, lead } = pair();
    first.report("a", true);
    lead(second, first, 10_001);
    expect(second.check({ key: "a", ttlMs: 1_000 })).toBeNull();
  });
});
