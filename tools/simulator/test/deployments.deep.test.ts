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
  const expected = [
    "completed rollouts",
    "failed rollouts",
    "completed restarting rollouts",
    "completed forced deploys of broken releases",
    "completed bare rollbacks",
    "completed repeated rollbacks",
    "completed scalings",
    "completed decisions",
    "backup and restore",
    "replaced processes",
    "answered requests",
    "saved versions",
    "failed saves",
    "fetches",
  ];
  expect(expected.filter((name) => !happened.has(name))).toEqual([]);
});

test("20 runs with bakes violate no rule, and many versions are rejected", async () => {
  const totals = new Map<string, number>();
  for (let seed = 1; seed <= 20; seed++) {
    const { violation, counts } = await runClients(seed, { workload: "bakes" });
    expect([seed, violation]).toEqual([seed, null]);
    for (const [name, count] of Object.entries(counts)) totals.set(name, (totals.get(name) ?? 0) + count);
  }
  const expected = [
    "rejections by a thief",
    "rejections by a thief against allowed-rejections",
    "rejections by a thief against newer-versions",
    "writes of the thief that were denied",
    "changes after a rejection",
    "disturbed verdicts",
    "bakes ended by accept or purge",
    "bakes with warn",
    "processes for a comparison",
    "requests of old pages after the commit",
  ];
  expect(expected.filter((name) => !totals.has(name))).toEqual([]);
  expect(totals.get("rejections by a judge")).toBeGreaterThanOrEqual(10);
});

test("20 runs with release commands violate no rule", async () => {
  const happened = new Set<string>();
  for (let seed = 1; seed <= 20; seed++) {
    const { violation, counts } = await runClients(seed, { workload: "release-commands" });
    expect([seed, violation]).toEqual([seed, null]);
    for (const name of Object.keys(counts)) happened.add(name);
  }
  const expected = [
    "release commands that succeeded",
    "release commands that failed",
    "decisions about a release command",
  ];
  expect(expected.filter((name) => !happened.has(name))).toEqual([]);
});

test("deployments with the same seed give the same trace", async () => {
  const checksums: number[] = [];
  for (const seed of [1, 2, 1]) checksums.push((await runClients(seed, { workload })).trace.checksum);
  expect(checksums.map((one) => one === checksums[0])).toEqual([true, false, true]);
});

test("nine in ten good deploys finish when only servers fail, and a majority is back within 20 s", async () => {
  let finished = 0;
  let begun = 0;
  for (let seed = 1; seed <= 20; seed++) {
    const { violation, counts } = await runClients(seed, { workload: "deploy-progress" });
    expect([seed, violation]).toEqual([seed, null]);
    const countOf = (name: string): number => counts[name] ?? 0;
    finished += countOf("completed good rollouts");
    begun += countOf("completed good rollouts") + countOf("failed good rollouts");
    begun -= countOf("good rollouts that found no node");
  }
  expect(begun).toBeGreaterThan(40);
  expect(finished / begun).toBeGreaterThanOrEqual(0.9);
});

test.each([
  ["an exclusive program is scaled", 471],
  ["the only standby hangs at the switch", 484],
])("a run in which %s violates no rule", async (_story, seed) => {
  expect((await runClients(seed)).violation).toBeNull();
});
