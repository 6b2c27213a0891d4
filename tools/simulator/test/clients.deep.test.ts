import { expect, test } from "vitest";
import { runClients, WORKLOADS } from "../src/applications/client-run.ts";

test.each(WORKLOADS.filter((name) => name !== "deployments" && name !== "machines"))(
  "applications with %s violate no rule",
  async (workload) => {
    let activity = 0;
    for (let seed = 1; seed <= 2; seed++) {
      const { violation, counts } = await runClients(seed, { workload });
      expect([seed, violation]).toEqual([seed, null]);
      activity += counts["results"] ?? 0;
    }
    expect(activity).toBeGreaterThan(10);
  },
);

test("applications with the same seed give the same trace", async () => {
  const checksums: number[] = [];
  for (const seed of [3, 4, 3]) checksums.push((await runClients(seed)).trace.checksum);
  expect(checksums.map((one) => one === checksums[0])).toEqual([true, false, true]);
});
