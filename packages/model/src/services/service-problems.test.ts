import { expect, test } from "vitest";
import { type InstanceHealth, serviceProblems } from "./service-problems.ts";

const PASSING = { state: "passing", isUsable: true } as const;
const WARNING = { state: "warning", isUsable: true } as const;
const CRITICAL = { state: "critical", isUsable: false } as const;
const outOfUse = (state: InstanceHealth["state"]) => ({ state, isUsable: false });

test.each<[string, InstanceHealth[], string, string]>([
  ["is down", [], "serviceDown", "dister service rm web"],
  [
    "has no passing instance, so callers get a last resort",
    [{ ...CRITICAL, lastResort: true }],
    "serviceDown",
    "0 of 1 instance in use",
  ],
  ["has lost 2 of 3 instances", [WARNING, CRITICAL, CRITICAL], "serviceHalfFailed", "1 of 3 instances in use"],
  ["has lost 1 of 2 instances", [PASSING, outOfUse("absent")], "serviceHalfFailed", "1 of 2 instances in use"],
  ["has 1 failed instance", [PASSING, WARNING, CRITICAL], "serviceDegraded", "2 of 3 instances in use"],
  ["has 1 warning", [PASSING, WARNING], "serviceDegraded", "dister service checks web"],
])("a service that %s has only this problem", (text, instances, type, advice) => {
  expect(serviceProblems("web", instances)).toEqual([
    { type, service: "web", title: `web ${text}`, advice: expect.stringContaining(advice) },
  ]);
});

test("neither a drain nor a failing check of a machine is a problem of a service", () => {
  expect(serviceProblems("web", [PASSING, { state: "draining", isUsable: false }])).toEqual([]);
  expect(serviceProblems("consul.checks", [CRITICAL])).toEqual([]);
});

test.each(["draining", "maintenance", "unknown", "starting"] as const)(
  "an instance that is %s counts neither way",
  (state) => {
    const typesWith = (...instances: InstanceHealth[]) =>
      serviceProblems("web", [...instances, outOfUse(state), outOfUse(state)]).map(({ type }) => type);
    expect([typesWith(PASSING), typesWith(PASSING, CRITICAL)]).toEqual([[], ["serviceHalfFailed"]]);
  },
);
