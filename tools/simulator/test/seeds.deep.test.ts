import { expect, test } from "vitest";
import { OUTAGE_TIMEOUTS } from "../src/progress-phase.ts";
import { COVERAGE_GOALS } from "../src/simulation/coverage.ts";
import { outageSummary, sweep } from "../src/sweep.ts";

/** Half of the coverage goals must be reached this often. `pnpm sim` also requires the rare ones. */
const FREQUENT_COUNT = 20;

test("300 runs of clusters of 1 to 7 voters violate no invariant", async () => {
  const total = await sweep({ from: 1, seeds: 300, jobs: 2 });
  expect(total.violations).toEqual([]);
  expect(total.seeds).toBe(300);
  expect(total.outages.length).toBeGreaterThan(10);
  expect(outageSummary(total).median).toBeLessThanOrEqual(OUTAGE_TIMEOUTS.median);
  const counts = COVERAGE_GOALS.map((goal) => [goal, total.coverage.count(goal)] as const);
  const simulated = `${(total.simulatedMs / 60_000).toFixed(0)} simulated minutes`;
  console.log(`${total.seeds} seeds, ${simulated}, ${total.operations} client operations`);
  for (const [goal, count] of counts) console.log(`${String(count).padStart(7)}  ${goal}`);
  expect(counts.filter(([, count]) => count >= FREQUENT_COUNT).length).toBeGreaterThan(COVERAGE_GOALS.length / 2);
  expect(total.operations).toBeGreaterThan(5_000);
});
