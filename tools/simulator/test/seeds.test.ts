import { sampleSize } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { runSeed } from "../src/run.ts";

// The full tests have these seeds and many more.
test.each([false, true])("runs of clusters violate no invariant (services: %s)", async (services) => {
  for (let seed = 1; seed <= sampleSize(5, 2); seed++) {
    const { violation } = await runSeed(seed, { services });
    expect([seed, violation]).toEqual([seed, null]);
  }
});
