import { expect, test } from "vitest";
import { GUARANTEES } from "../src/applications/guarantees.ts";
import { DEPLOYMENT_RULES, HEALTH_RULES, MACHINE_RULES } from "../src/applications/rules.ts";
import { CLIENT_MUTATIONS } from "../src/mutations/client-mutations.ts";
import { DEPLOYMENT_MUTATIONS } from "../src/mutations/deployment-mutations.ts";
import { HEALTH_MUTATIONS } from "../src/mutations/health-mutations.ts";
import { MACHINE_MUTATIONS } from "../src/mutations/machine-mutations.ts";

test("each rule has a planted bug", () => {
  expect(new Set(CLIENT_MUTATIONS.flatMap(({ detectedBy }) => detectedBy))).toEqual(new Set(Object.keys(GUARANTEES)));
});

test.each([
  ["deployments", DEPLOYMENT_MUTATIONS, DEPLOYMENT_RULES],
  ["machines", MACHINE_MUTATIONS, MACHINE_RULES],
  ["health", HEALTH_MUTATIONS, HEALTH_RULES],
])("each rule of %s has a planted bug", (_, mutations, rules) => {
  expect(new Set(mutations.flatMap(({ detectedBy }) => detectedBy))).toEqual(new Set(rules));
});
