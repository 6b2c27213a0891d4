import { expect, test } from "vitest";
import { instance, serviceRecord } from "../test/samples.ts";
import { fromOriginal, originalPath, originalService } from "./original-names.ts";
import { viewService } from "./services/service.ts";

test("a service is shown in the words of 2018, with a status for each instance", () => {
  const instances = [instance({ weight: "7" }), instance({ health: "critical" })];
  const shown = originalService(viewService({ ...serviceRecord(), type: "http", slowStartMs: "500", instances }));
  expect(shown).toMatchObject({
    type: "web",
    slowstart: 500,
    node: [{ priority: 7, interval: 2_000, status: 1 }, { status: 0 }],
  });
  expect(JSON.stringify(shown)).not.toMatch(/"(instances|weight|inUse|\w+Ms)"/);
});

test("a definition of 2018 is converted at each level, but its metadata is not", () => {
  const meta = { priority: "high", type: "web" };
  const node = [{ priority: 7, status: 1, meta: { ...meta }, checks: [{ type: "web", interval: 100 }] }];
  expect(fromOriginal([{ type: "WEB", node }])).toEqual([
    { type: "http", instances: [{ weight: 7, meta, checks: [{ type: "http", intervalMs: 100 }] }] },
  ]);
});

test.each<unknown>([null, 5, { instances: [null] }, { instances: "a" }, { instances: [{ priority: 1, weight: 2 }] }])(
  "the wrong definition %j is left to the validation",
  (given) => {
    expect(fromOriginal(structuredClone(given))).toEqual(given);
  },
);

test.each([
  ['0.instances.2.weight (service "weight")', '0.node.2.priority (service "weight")'],
  ["0.instances.2.checks.1.ttlMs", "0.node.2.checks.1.ttl"],
  ["0.instances.2.meta.weight", "0.node.2.meta.weight"],
])("an error in %s names the field %s", (field, original) => {
  expect(originalPath(field)).toBe(original);
});
