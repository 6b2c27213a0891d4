// A few seeds of each workload with whole nodes. The deep tests and `pnpm sim --clients` run many more.
import { expect, test } from "vitest";
import { runClients, WORKLOADS } from "../src/applications/client-run.ts";

test.each(WORKLOADS)("three runs of the workload %s violate no rule", async (workload) => {
  let activity = 0;
  for (let seed = 1; seed <= 3; seed++) {
    const { violation, counts } = await runClients(seed, { workload });
    expect(violation, `pnpm sim --clients --workload ${workload} --seed ${seed}`).toBeNull();
    activity += counts["results"] ?? counts["answers"] ?? 0;
  }
  expect(activity).toBeGreaterThan(10);
});
