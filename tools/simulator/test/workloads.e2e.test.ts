// Each workload with whole nodes. The deep tests and `pnpm sim --clients` run many more.

import { sampleSize } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { runClients, WORKLOADS } from "../src/applications/client-run.ts";

test.each(WORKLOADS)("runs of the workload %s violate no rule", async (workload) => {
  let activity = 0;
  for (let seed = 1; seed <= sampleSize(3); seed++) {
    const { violation, counts } = await runClients(seed, { workload });
    expect(violation, `pnpm sim --clients --workload ${workload} --seed ${seed}`).toBeNull();
    activity += counts["results"] ?? counts["answers"] ?? 0;
  }
  expect(activity).toBeGreaterThan(sampleSize(10, 3));
});
