import { type FoundingResult, runFounding } from "../founding/founding-run.ts";

/** Simulates foundings and prints the results. Returns true if there is no violation. */
export async function runFoundings({ from, seeds }: { from: number; seeds: number }): Promise<boolean> {
  const startedMs = performance.now();
  const results: FoundingResult[] = [];
  const violations: FoundingResult[] = [];
  for (let seed = from; seed < from + seeds; seed++) {
    const result = await runFounding(seed);
    results.push(result);
    if (result.violation === null) continue;
    violations.push(result);
    console.log(`seed ${seed}: ${result.violation}`);
  }
  const sum = (of: (result: FoundingResult) => number): number => results.reduce((total, one) => total + of(one), 0);
  const minutes = ((performance.now() - startedMs) / 60_000).toFixed(1);
  console.log(
    `${results.length} foundings in ${minutes} minutes, ${sum(({ powerLosses }) => powerLosses)} power losses`,
  );
  const clusters = sum((one) => one.clusters);
  const members = sum((one) => one.members);
  const nodes = sum((one) => one.nodes);
  console.log(`${clusters} clusters; ${members} of ${nodes} nodes are members`);
  console.log(violations.length === 0 ? "no violations" : `${violations.length} violations`);
  return violations.length === 0;
}
