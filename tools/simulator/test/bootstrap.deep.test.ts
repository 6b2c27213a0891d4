import { expect, it } from "vitest";
import { runBootstrap } from "../src/bootstrap/bootstrap-run.ts";
import { runGroup } from "../src/bootstrap/group-run.ts";

it("120 bootstraps with power losses and partitions violate no invariant", async () => {
  let clusters = 0;
  let members = 0;
  let powerLosses = 0;
  for (let seed = 1; seed <= 120; seed++) {
    const result = await runBootstrap(seed);
    expect([seed, result.violation]).toEqual([seed, null]);
    clusters += result.clusters;
    members += result.members;
    powerLosses += result.powerLosses;
  }
  console.log(`120 bootstraps, ${powerLosses} power losses, ${clusters} clusters, ${members} members`);
  expect(Math.min(clusters, members, powerLosses)).toBeGreaterThan(80);
});

it("100 groups with changing addresses, copied configurations, and a partition violate no invariant", async () => {
  let splitGroups = 0;
  let replaced = 0;
  for (let seed = 1; seed <= 100; seed++) {
    const result = await runGroup(seed);
    expect([seed, result.violation]).toEqual([seed, null]);
    if (result.clusters > 1) splitGroups++;
    replaced += result.replaced;
  }
  expect(Math.min(splitGroups, replaced)).toBeGreaterThan(10);
});
