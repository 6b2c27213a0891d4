import { afterEach, expect, test, vi } from "vitest";
import { sampleOf, sampleSize } from "./sample.ts";

const CASES = Array.from({ length: 95 }, (_, at) => at);

afterEach(() => void vi.unstubAllEnvs());

test("an exhaustive run takes every case", () => {
  vi.stubEnv("TEST_EXHAUSTIVE", "1");
  expect([sampleOf(CASES, 3), sampleSize(95, 3)]).toEqual([CASES, 95]);
});

test("a quick run takes the same tenth each time, in order", () => {
  vi.stubEnv("TEST_EXHAUSTIVE", undefined);
  const sample = sampleOf(CASES);
  expect(sample).toHaveLength(10);
  expect(sampleOf(CASES)).toEqual(CASES.filter((one) => sample.includes(one)));
});

test("a quick run takes at least one case, and no case twice", () => {
  vi.stubEnv("TEST_EXHAUSTIVE", undefined);
  expect([sampleOf(["a"]), sampleOf(["a", "b"], 5)]).toEqual([["a"], ["a", "b"]]);
});
