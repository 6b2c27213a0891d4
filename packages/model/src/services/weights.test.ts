import { expect, test } from "vitest";
import { inConsulUnit, type Weighted, weightOf } from "./weights.ts";

const file = { names: ["web.json"], digest: "" };

test.each<[string, Omit<Weighted, "weight">, number]>([
  ["dister's API", { start: "passing" }, 3],
  ["Consul's API", { machine: "a", start: "passing" }, 300],
  ["a file of dister", { machine: "a", start: "passing", file }, 3],
  ["a file of Consul", { machine: "a", start: "passing", file, consul: {} }, 300],
])("the weight 3 from %s counts as that many of dister's", (_source, fields, weight) => {
  expect(weightOf({ weight: 3, ...fields })).toBe(weight);
});

test("a weight for warnings has the unit of its instance", () => {
  expect(weightOf({ weight: 3, consul: { warningWeight: 2 } }, 2)).toBe(200);
});

test("in Consul's unit, a small weight stays above 0", () => {
  expect([0, 1, 100, 149, 250].map(inConsulUnit)).toEqual([0, 1, 1, 1, 3]);
});
