import { expect, it } from "vitest";
import { runFounding } from "../src/founding/founding-run.ts";

it("120 foundings with power losses and partitions violate no invariant", async () => {
  let clusters = 0;
  let members = 0;
  let powerLosses = 0;
  for (let seed = 1; seed <= 120; seed++) {
    const result = await runFounding(seed);
    expect([seed, result.violation]).toEqual([seed, null]);
    clusters += result.clusters;
    members += result.members;
    powerLosses += result.powerLosses;
  }
  console.log(`120 foundings, ${powerLosses} power losses, ${clusters} clusters, ${members} members`);
  expect(Math.min(clusters, members, powerLosses)).toBeGreaterThan(80);
});
