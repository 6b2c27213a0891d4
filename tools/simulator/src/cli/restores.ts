import { runRestores } from "../restores/restore-run.ts";

/** Simulates restores and recoveries, and prints the results. Returns true if there is no violation. */
export async function runManyRestores({ from, seeds }: { from: number; seeds: number }): Promise<boolean> {
  let clusters = 0;
  let violations = 0;
  for (let seed = from; seed < from + seeds; seed++) {
    const result = await runRestores(seed);
    clusters += result.clusters;
    if (result.violation === null) continue;
    violations++;
    console.log(`seed ${seed}: ${result.violation.message}`);
  }
  console.log(`${seeds} seeds, ${clusters} restores and recoveries, ${violations || "no"} violations`);
  return violations === 0;
}
