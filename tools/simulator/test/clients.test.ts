import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { runClients, WORKLOADS } from "../src/applications/client-run.ts";
import { RULES } from "../src/applications/rules.ts";
import { CLIENT_MUTATIONS } from "../src/mutations/client-mutations.ts";

const README = new URL("../../../packages/client/README.md", import.meta.url);
const SLOW = { timeout: 120_000 };

test("each guarantee of the client has one rule, and each rule one guarantee", () => {
  const section = readFileSync(README, "utf8")
    .split("\n## ")
    .find((text) => text.startsWith("Guaranteed"))!;
  const entries = section.split("\n- ").slice(1);
  const ruleOf = (entry: string): string =>
    Object.entries(RULES).find(([, start]) => entry.startsWith(start))?.[0] ?? entry;
  expect(entries.map(ruleOf).sort()).toEqual(Object.keys(RULES).sort());
});

test("each rule has a planted bug", () => {
  expect(new Set(CLIENT_MUTATIONS.flatMap(({ detectedBy }) => detectedBy))).toEqual(new Set(Object.keys(RULES)));
});

test.each(WORKLOADS)("applications with %s violate no rule", SLOW, async (workload) => {
  let activity = 0;
  for (let seed = 1; seed <= 2; seed++) {
    const { violation, counts } = await runClients(seed, { workload });
    expect([seed, violation]).toEqual([seed, null]);
    activity += counts["results"] ?? 0;
  }
  expect(activity).toBeGreaterThan(10);
});

test("applications with the same seed give the same trace", SLOW, async () => {
  const checksums: number[] = [];
  for (const seed of [3, 4, 3]) checksums.push((await runClients(seed)).trace.checksum);
  expect(checksums.map((one) => one === checksums[0])).toEqual([true, false, true]);
});
