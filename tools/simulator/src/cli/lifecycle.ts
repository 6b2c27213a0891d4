import { runLifecycle } from "../lifecycle/lifecycle-run.ts";

/** Simulates the life of a cluster for each seed, and prints each violation with its steps. Returns true if there is none. */
export async function runLifecycles({ from, seeds }: { from: number; seeds: number }): Promise<boolean> {
  const totals = { steps: 0, writes: 0, violations: 0 };
  for (let seed = from; seed < from + seeds; seed++) {
    const { steps, writes, violation } = await runLifecycle(seed);
    totals.steps += steps.length;
    totals.writes += writes;
    if (violation === null) continue;
    totals.violations++;
    console.log([`pnpm sim --lifecycle --seed ${seed}: ${violation.message}`, ...steps].join("\n    "));
  }
  console.log(
    `${seeds} seeds, ${totals.steps} steps, ${totals.writes} acknowledged writes, ${totals.violations || "no"} violations`,
  );
  return totals.violations === 0;
}
