import { expect, test } from "vitest";
import { runSeed } from "../src/run.ts";
import { Coverage, SERVICE_GOALS } from "../src/simulation/coverage.ts";

const SEEDS = 120;

test("120 runs with services violate no invariant, and have unreachable instances", async () => {
  const total = new Coverage();
  const violations: string[] = [];
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { violation, coverage } = await runSeed(seed, { services: true });
    if (violation !== null)
      violations.push(`pnpm sim --seed ${seed} --services: ${violation.invariant}: ${violation.message}`);
    for (const goal of SERVICE_GOALS) total.reached(goal, coverage.count(goal));
  }
  expect(violations).toEqual([]);
  // The seeds are fixed, so these numbers are too.
  for (const goal of SERVICE_GOALS) expect(total.count(goal), goal).toBeGreaterThan(10);
});
