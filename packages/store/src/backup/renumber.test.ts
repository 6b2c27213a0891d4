import { LIMITS, logIdOf } from "@dister/types";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { startIndex } from "./renumber.ts";

const NOW_MS = Date.UTC(2027, 0, 1);
const DAY_MS = 86_400_000;
const OLD = { index: 500, dataMs: NOW_MS - DAY_MS, nowMs: NOW_MS };

test("a cluster from any backup of any earlier cluster starts above all of them", async () => {
  const cluster = fc.record({
    lifeMs: fc.integer({ min: 1, max: 400 * DAY_MS }),
    entriesPerSecond: fc.integer({ min: 0, max: 999 }),
    nextBackup: fc.nat(),
  });
  await fc.assert(
    fc.property(fc.array(cluster, { maxLength: 8 }), (clusters) => {
      const backups: { index: number; dataMs: number }[] = [];
      let index = 0;
      let nowMs = NOW_MS;
      for (const { lifeMs, entriesPerSecond, nextBackup } of clusters) {
        backups.push({ index, dataMs: nowMs });
        index += Math.floor((lifeMs * entriesPerSecond) / 1_000);
        nowMs += lifeMs;
        backups.push({ index, dataMs: nowMs });
        const start = startIndex({ ...backups[nextBackup % backups.length]!, nowMs });
        expect(start).toBeGreaterThan(index);
        index = start;
      }
    }),
  );
});

test("data that is ahead of the clock gets a margin, and 1,000 entries for each second of its age", () => {
  expect(startIndex({ ...OLD, index: 2e11 })).toBe(2e11 + 1e9 + DAY_MS);
});

test("a clock that is behind the data gets a margin", () => {
  const atBackup = startIndex({ ...OLD, nowMs: OLD.dataMs });
  expect(startIndex({ ...OLD, nowMs: 0 })).toBe(atBackup + 1e9);
});

test("the log id of the operator raises the start, and never lowers it", () => {
  expect(startIndex({ ...OLD, above: logIdOf(3e11, 9_999) })).toBe(3e11 + 1);
  expect(startIndex({ ...OLD, above: logIdOf(OLD.index, 0) })).toBe(startIndex(OLD));
});

test("an index in place of the operator's log id is refused", () => {
  expect(() => startIndex({ ...OLD, above: 2 * OLD.index })).toThrow(/--above: got 1000, .* An index is no log id/);
});

test("a start near the last log id is refused, and a log id replaces a clock that is far ahead", () => {
  const wrong = { ...OLD, nowMs: Date.UTC(2099, 0, 1) };
  expect(() => startIndex(wrong)).toThrow(/--above: got nothing, and the time 2099-01-01/);
  expect(() => startIndex({ ...OLD, above: logIdOf(LIMITS.indexMax - 1e10, 0) })).toThrow(/--above: got 8907/);
  expect(startIndex({ ...wrong, above: logIdOf(7_000, 0) })).toBe(7_001);
});
