import { expect, test } from "vitest";
import { runClients } from "../src/applications/client-run.ts";
import { WAYS } from "../src/health/site.ts";

test("in 60 runs, callers and the list of problems agree with what is alive, for each way to register", async () => {
  const run = (seed: number) => runClients(seed, { workload: "health" });
  const seen = new Set<string>();
  for (let seed = 1; seed <= 60; seed++) {
    const { violation, counts } = await run(seed);
    expect(violation, `seed ${seed}`).toBeNull();
    for (const name of Object.keys(counts)) seen.add(name);
  }
  const wanted = [...WAYS.map((way) => `registrations by ${way}`), "answers with last resorts"];
  expect(wanted.filter((name) => !seen.has(name))).toEqual([]);
  expect((await run(1)).trace.checksum).toBe((await run(1)).trace.checksum);
});
