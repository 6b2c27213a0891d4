import { expect, test } from "vitest";
import { runClients } from "../src/applications/client-run.ts";

const workload = "deployments";

test("20 runs of dister run violate no rule, and have every kind of change", async () => {
  const happened = new Set<string>();
  for (let seed = 1; seed <= 20; seed++) {
    const { violation, counts } = await runClients(seed, { workload });
    expect([seed, violation]).toEqual([seed, null]);
    for (const name of Object.keys(counts)) happened.add(name);
  }
  const rollouts = ["completed rollouts", "failed rollouts", "killed rollouts", "completed restarts"];
  const others = [
    "plain writes of broken values",
    "replaced processes",
    "answered requests",
    "saved versions",
    "fetches",
    "repeated requests",
  ];
  expect([...rollouts, ...others].filter((name) => !happened.has(name))).toEqual([]);
});

test("deployments with the same seed give the same trace", async () => {
  const checksums: number[] = [];
  for (const seed of [1, 2, 1]) checksums.push((await runClients(seed, { workload })).trace.checksum);
  expect(checksums.map((one) => one === checksums[0])).toEqual([true, false, true]);
});
