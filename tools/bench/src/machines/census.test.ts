import { expect, test } from "vitest";
import { type Census, lossesOf } from "./census.ts";

const BEFORE: Census = {
  instances: new Map([["web/m1", { machine: "m1", since: "10:00" }]]),
  agents: new Map([["m1", 7]]),
  sessions: new Map([[8, "m1"]]),
};
const LOSSES: [string, Partial<Census>, { instances: number; sessions: number }][] = [
  ["an instance that is out of use", { instances: new Map() }, { instances: 1, sessions: 0 }],
  [
    "an instance whose health has changed and returned",
    { instances: new Map([["web/m1", { machine: "m1", since: "10:01" }]]) },
    { instances: 1, sessions: 0 },
  ],
  ["an instance whose agent has a new lease", { agents: new Map([["m1", 9]]) }, { instances: 1, sessions: 0 }],
  ["a session that another has replaced", { sessions: new Map([[9, "m1"]]) }, { instances: 0, sessions: 1 }],
];

test("a census that has not changed shows no loss", () => {
  expect(lossesOf(BEFORE, structuredClone(BEFORE), () => true)).toEqual({ instances: 0, sessions: 0 });
});

test.each(LOSSES)("%s is a loss, unless its machine was killed", (_what, change, losses) => {
  const after = { ...BEFORE, ...change };
  expect(lossesOf(BEFORE, after, () => true)).toEqual(losses);
  expect(lossesOf(BEFORE, after, () => false)).toEqual({ instances: 0, sessions: 0 });
});
