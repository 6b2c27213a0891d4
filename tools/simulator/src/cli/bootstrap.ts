import { type BootstrapResult, runBootstrap } from "../bootstrap/bootstrap-run.ts";
import { runGroup } from "../bootstrap/group-run.ts";

/** Simulates a bootstrap and the life of a group for each seed, and prints the results. Returns true if there is no violation. */
export async function runBootstraps({ from, seeds }: { from: number; seeds: number }): Promise<boolean> {
  const startedMs = performance.now();
  const results: BootstrapResult[] = [];
  const violations: string[] = [];
  let splitGroups = 0;
  let replaced = 0;
  for (let seed = from; seed < from + seeds; seed++) {
    const result = await runBootstrap(seed);
    results.push(result);
    const group = await runGroup(seed);
    if (group.clusters > 1) splitGroups++;
    replaced += group.replaced;
    for (const violation of [result.violation, group.violation?.message]) {
      if (!violation) continue;
      violations.push(violation);
      console.log(`seed ${seed}: ${violation}`);
    }
  }
  const sum = (of: (result: BootstrapResult) => number): number => results.reduce((total, one) => total + of(one), 0);
  const minutes = ((performance.now() - startedMs) / 60_000).toFixed(1);
  console.log(
    `${results.length} bootstraps in ${minutes} minutes, ${sum(({ powerLosses }) => powerLosses)} power losses`,
  );
  const clusters = sum((one) => one.clusters);
  const members = sum((one) => one.members);
  const nodes = sum((one) => one.nodes);
  console.log(`${clusters} clusters; ${members} of ${nodes} nodes are members`);
  console.log(
    `${results.length} groups: ${splitGroups} had several clusters, and newcomers replaced ${replaced} members`,
  );
  console.log(violations.length === 0 ? "no violations" : `${violations.length} violations`);
  return violations.length === 0;
}
