import { expect, test } from "vitest";
import { formatDuration, parseDuration } from "./duration.ts";

test.each<[string, number]>([
  ["0", 0],
  ["500ms", 500],
  ["1.1s", 1_100],
  ["1m30s", 90_000],
  ["2h", 7_200_000],
  ["1d", 86_400_000],
])("the duration %s is %i ms", (text, ms) => {
  expect(parseDuration(text)).toBe(ms);
  expect(parseDuration(formatDuration(ms))).toBe(ms);
});

test.each(["", "10", "s", "-1s", "1m30", "1 s", "1M", "1e3s", "1constructor"])("%j is not a duration", (text) => {
  expect(parseDuration(text)).toBeUndefined();
});
