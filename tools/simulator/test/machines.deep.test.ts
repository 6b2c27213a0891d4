import { expect, test } from "vitest";
import { type ClientRunResult, runClients } from "../src/applications/client-run.ts";

test("30 runs with agents violate no rule, have every story, and can be repeated", async () => {
  const run = (seed: number) => runClients(seed, { workload: "machines" });
  const results: (ClientRunResult & { seed: number })[] = [];
  for (let seed = 1; seed <= 30; seed++) results.push({ seed, ...(await run(seed)) });
  expect(results.flatMap(({ seed, violation }) => (violation ? [{ seed, violation }] : []))).toEqual([]);
  const stories = [
    "late returns",
    "new addresses",
    "clones",
    "drained reboots",
    "power losses",
    "reboots in maintenance",
    "failovers",
    "paused followers",
    "drains before an outage",
    "lost zones",
    "blackouts",
  ];
  const storms = ["cuts of all agents", "hanging agents", "restarts of an agent", "answers without a passing instance"];
  expect([...stories, ...storms].filter((name) => !results.some(({ counts }) => name in counts))).toEqual([]);
  expect((await run(1)).trace.checksum).toBe(results[0]!.trace.checksum);
});
