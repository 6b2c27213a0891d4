import { sampleSize } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { runRestores } from "../src/restores/restore-run.ts";

test("restores and recoveries under running programs violate no invariant", async () => {
  let clusters = 0;
  for (let seed = 1; seed <= sampleSize(10, 2); seed++) {
    const result = await runRestores(seed);
    expect([seed, result.violation]).toEqual([seed, null]);
    clusters += result.clusters;
  }
  expect(clusters).toBeGreaterThan(sampleSize(80));
});
