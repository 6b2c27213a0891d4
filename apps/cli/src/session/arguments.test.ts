import { formatDuration } from "@dister/model";
import { expect, test } from "vitest";
import { readDuration } from "./arguments.ts";

const read = (text: string): number => readDuration(text, 0, 86_400_000);

test.each<[string, number]>([
  ["0", 0],
  ["500ms", 500],
  ["1.1s", 1_100],
  ["1m30s", 90_000],
  ["2h", 7_200_000],
  ["1d", 86_400_000],
])("the duration %s is %i ms", (text, ms) => {
  expect(read(text)).toBe(ms);
  expect(read(formatDuration(ms))).toBe(ms);
});

test.each(["", "10", "s", "-1s", "1m30", "1 s", "1M", "1e3s", "1constructor"])("%j is not a duration", (text) => {
  expect(() => read(text)).toThrow("Expected a duration with a unit");
});

test("a duration out of range is refused with the range", () => {
  expect(() => readDuration("999ms", 1_000, 90_000)).toThrow("Expected a duration from 1s to 1m30s.");
});
