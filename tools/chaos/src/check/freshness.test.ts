import { describe, expect, it } from "vitest";
import { countFreshness, freshnessViolations, type LocalRead } from "./freshness.ts";

/** A write every 100 ms, whose log id is its time. */
const writes = Array.from({ length: 200 }, (_, i) => ({ atMs: i * 100, logId: i * 100 }));
const NOW_MS = 10_000;

/** A read at `NOW_MS` whose first missing write has this age. */
function read(
  ageMs: number,
  marks: { stale?: boolean; ageMs?: number } = {},
  more: Partial<LocalRead> = {},
): LocalRead {
  const result = { kind: "answer", logId: NOW_MS - ageMs - 100, stale: false, ...marks } as const;
  return { node: 0, sentMs: NOW_MS, result, ...more };
}

function found(one: LocalRead): string[] {
  return freshnessViolations({ writes, reads: [one] }).map((text) => text.split(": ")[1]!);
}

const STALE = { stale: true };

describe("the rule of freshness", () => {
  it("an unmarked answer may be two election timeouts old, and no older", () => {
    expect(found(read(2_000))).toEqual([]);
    expect(freshnessViolations({ writes, reads: [read(2_100), read(9_000)] })).toEqual([
      "node 1: an unmarked answer is too old: it lacks a write that was acknowledged 2100 ms earlier, expected at most 2000 (2 reads)",
    ]);
  });

  it("an answer that is marked stale may have any age, but not more than it states", () => {
    expect(found(read(9_000, STALE))).toEqual([]);
    expect(found(read(9_000, { stale: true, ageMs: 9_000 }))).toEqual([]);
    expect(found(read(9_000, { stale: true, ageMs: 3_000 }))).toEqual(["an answer is older than its ageMs"]);
  });

  it("maxStaleMs limits the age of marked and unmarked answers", () => {
    expect(found(read(1_000, {}, { maxStaleMs: 300 }))).toEqual(["an answer is older than maxStaleMs"]);
    expect(found(read(4_000, STALE, { maxStaleMs: 3_000 }))).toEqual(["an answer is older than maxStaleMs"]);
    expect(found(read(3_000, STALE, { maxStaleMs: 3_000 }))).toEqual([]);
  });

  it("the state of a ready node is within the limit at the time of its reply, even if it marks its answers", () => {
    expect(found(read(4_000, STALE, { readyMs: NOW_MS - 10 }))).toEqual(["the state of a ready node is too old"]);
    expect(found(read(4_000, STALE, { readyMs: NOW_MS - 2_000 }))).toEqual([]);
  });

  it("an answer of a cluster without newer writes is never too old", () => {
    expect(freshnessViolations({ writes: writes.slice(0, 10), reads: [read(9_000)] })).toEqual([]);
  });

  it("a node that is ready before and after a read must answer it", () => {
    const result = { kind: "failure", reason: "no reply", isStillReady: true } as const;
    const failed = read(0, {}, { readyMs: NOW_MS - 10, result });
    expect(found(failed)).toEqual(["a ready node does not serve"]);
    expect(found({ ...failed, readyMs: undefined })).toEqual([]);
    expect(found({ ...failed, result: { ...result, isStillReady: false } })).toEqual([]);
  });

  it("the counts have each kind of result, and the greatest age of an unmarked answer", () => {
    const refused = read(0, {}, { result: { kind: "too stale" } });
    const reads = [read(0, {}, { readyMs: NOW_MS }), read(1_200), read(9_000, STALE), refused];
    const counts = countFreshness({ writes, reads });
    expect(counts).toEqual({ unmarked: 2, marked: 1, refused: 1, ready: 1, oldestMs: 1_200 });
  });
});
