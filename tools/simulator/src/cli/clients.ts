import { runClients } from "../applications/client-run.ts";
import type { SimOptions } from "./options.ts";

/** Simulates applications with the real client, and prints the results. Returns true if there is no violation. */
export async function runManyClients(options: SimOptions): Promise<boolean> {
  const { from, seeds, workload } = options;
  const totals = new Map<string, number>();
  let violations = 0;
  for (let seed = from; seed < from + seeds; seed++) {
    const result = await runClients(seed, options);
    process.stdout.write(result.trace.text);
    for (const [name, count] of Object.entries(result.counts)) totals.set(name, (totals.get(name) ?? 0) + count);
    if (result.violation === null) continue;
    violations++;
    console.log(
      `pnpm sim --clients --seed ${seed}${workload ? ` --workload ${workload}` : ""}: ${result.violation.message}`,
    );
  }
  console.log(
    [...totals.keys()]
      .sort()
      .map((name) => `${name}: ${totals.get(name)}`)
      .join(", "),
  );
  console.log(`${seeds} seeds, ${violations || "no"} violations`);
  return violations === 0;
}
