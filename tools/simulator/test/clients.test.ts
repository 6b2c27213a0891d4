import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { DEPLOYMENT_RULES, HEALTH_RULES, MACHINE_RULES, RULES } from "../src/applications/rules.ts";
import { CLIENT_MUTATIONS } from "../src/mutations/client-mutations.ts";
import { DEPLOYMENT_MUTATIONS } from "../src/mutations/deployment-mutations.ts";
import { HEALTH_MUTATIONS } from "../src/mutations/health-mutations.ts";
import { MACHINE_MUTATIONS } from "../src/mutations/machine-mutations.ts";

const README = new URL("../../../packages/client/README.md", import.meta.url);

test("each guarantee of the client has one rule, and each rule one guarantee", () => {
  const section = readFileSync(README, "utf8")
    .split("\n## ")
    .find((text) => text.startsWith("Guaranteed"))!;
  const entries = section.split("\n- ").slice(1);
  const ruleOf = (entry: string): string =>
    Object.entries(RULES).find(([, start]) => entry.startsWith(start))?.[0] ?? entry;
  const advice =
    'make "Guaranteed" in packages/client/README.md match RULES in tools/simulator/src/applications/rules.ts';
  expect(entries.map(ruleOf).sort(), advice).toEqual(Object.keys(RULES).sort());
});

test("each rule has a planted bug", () => {
  expect(new Set(CLIENT_MUTATIONS.flatMap(({ detectedBy }) => detectedBy))).toEqual(new Set(Object.keys(RULES)));
});

test.each([
  ["deployments", DEPLOYMENT_MUTATIONS, DEPLOYMENT_RULES],
  ["machines", MACHINE_MUTATIONS, MACHINE_RULES],
  ["health", HEALTH_MUTATIONS, HEALTH_RULES],
])("each rule of %s has a planted bug", (_, mutations, rules) => {
  expect(new Set(mutations.flatMap(({ detectedBy }) => detectedBy))).toEqual(new Set(rules));
});
