import { expect, test } from "vitest";
import { type Census, gapOf, type Losses, lossesOf } from "./census.ts";
import { locksOf, planOf } from "./plan.ts";

const LOCK = "fleet/locks/m1";
const NONE: Losses = { instances: 0, sessions: 0, locks: [] };
const BEFORE: Census = {
  instances: new Map([["web/m1", { machine: "m1", since: "10:00" }]]),
  agents: new Map([["m1", 7]]),
  sessions: new Map([[8, "m1"]]),
  locks: new Map([[LOCK, 6]]),
};
const LOSSES: [string, Partial<Census>, Partial<Losses>][] = [
  ["an instance that is out of use", { instances: new Map() }, { instances: 1 }],
  [
    "an instance whose health has changed and returned",
    { instances: new Map([["web/m1", { machine: "m1", since: "10:01" }]]) },
    { instances: 1 },
  ],
  ["an instance whose agent has a new lease", { agents: new Map([["m1", 9]]) }, { instances: 1 }],
  ["a session that another has replaced", { sessions: new Map([[9, "m1"]]) }, { sessions: 1 }],
  [
    "an instance that has a new lease",
    { instances: new Map([["web/m1", { machine: "m1", since: "10:00", lease: 9 }]]) },
    { instances: 1 },
  ],
  ["a lock that is free", { locks: new Map() }, { locks: [LOCK] }],
  ["a lock that was acquired again", { locks: new Map([[LOCK, 9]]) }, { locks: [LOCK] }],
];

test("a census that has not changed shows no loss", () => {
  expect(lossesOf(BEFORE, structuredClone(BEFORE), () => true)).toEqual(NONE);
});

test.each(LOSSES)("%s is a loss, unless its machine was killed", (_what, change, losses) => {
  const after = { ...BEFORE, ...change };
  expect(lossesOf(BEFORE, after, () => true)).toEqual({ ...NONE, ...losses });
  expect(lossesOf(BEFORE, after, () => false)).toEqual(NONE);
});

test("a machine is complete only with its instances, the lease of its agent, and its lock", () => {
  const plan = planOf({ roots: { servers: "", nodes: "" }, directory: "", network: "127.1", work: "real" }, 1);
  const instances = new Map(plan.services.map((service) => [`${service}/m1`, { machine: "m1", since: "10:00" }]));
  const complete = { ...BEFORE, instances };
  expect(locksOf(plan)).toEqual([LOCK]);
  expect(gapOf(complete, [plan])).toBeUndefined();
  expect(gapOf({ ...complete, instances: new Map([...instances].slice(1)) }, [plan])).toMatch("3 of 4 instances");
  expect(gapOf({ ...complete, agents: new Map() }, [plan])).toMatch("no lease");
  expect(gapOf({ ...complete, locks: new Map() }, [plan])).toMatch("does not hold its lock");
});
