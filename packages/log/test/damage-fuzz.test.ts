import { sampleSize } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { type FuzzResult, fuzz } from "./fuzz-run.ts";

/** Longer runs: `node --conditions=@dister/source packages/log/test/fuzz-main.ts FIRST_SEED SEEDS PLACES`. */
const SEEDS = Array.from({ length: sampleSize(60) }, (_, at) => at + 1);
const PLACES = 15;

test("a random log with damage in one place never loses acknowledged entries without a mark", async () => {
  const result: FuzzResult = { outcomes: new Map(), problems: [] };
  await fuzz(SEEDS, PLACES, result);
  expect(result.problems).toEqual([]);
  for (const outcome of ["intact", "marked", "rejected"])
    expect(result.outcomes.get(outcome)).toBeGreaterThan(sampleSize(50));
});
