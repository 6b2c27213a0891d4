import { expect, test } from "vitest";
import { readDuration } from "./arguments.ts";

test("a duration out of range is refused with the range", () => {
  expect(() => readDuration("999ms", 1_000, 90_000)).toThrow("Expected a duration from 1s to 1m30s.");
});

test("a duration is read as milliseconds, and needs a unit", () => {
  expect(["0", "1.1s", "1m30s"].map((text) => readDuration(text, 0, 90_000))).toEqual([0, 1_100, 90_000]);
  expect(() => readDuration("10", 0, 90_000)).toThrow("Expected a duration with a unit");
});
