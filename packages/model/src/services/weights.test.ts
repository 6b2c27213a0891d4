import { expect, test } from "vitest";
import { inConsulUnit, type Weighted, weightOf } from "./weights.ts";

const file = { names: ["web.json"], digest: "" };

test.each<[string, Omit<Weighted, "weight">, number]>([
  ["dister's API", { id: "web", machine: "a" }, 3],
  ["Consul's API", { id: "web@a", machine: "a" }, 300],
  ["a file of dister", { id: "web@a", machine: "a", file }, 3],
  ["a file of Consul", { id: "web@a", machine: "a", file, consul: {} }, 300],
])("the weight 3 from %s counts as that many of dister's", (_source, fields, weight) => {
  expect(weightOf({ weight: 3, ...fields })).toBe(weight);
});

test("a weight for warnings has the unit of its instance", () => {
  expect(weightOf({ id: "web", weight: 3, consul: { warningWeight: 2 } }, 2)).toBe(200);
});

test("in Consul's unit, a small weight stays above 0", () => {
  expect([0, 1, 100, 149, 250].map(inConsulUnit)).toEqual([0, 1, 1, 1, 3]);
});
