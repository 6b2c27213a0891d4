import type { ConfigReport } from "@dister/model";
import type { CheckStatus } from "@dister/types";
import { expect, test } from "vitest";
import type { Instance, InstanceChecks } from "../services/instances.ts";
import {
  checkedStages,
  evaluate,
  passedAfter,
  planRollout,
  type RolloutInstance,
  rolloutInstances,
} from "./rollout-stages.ts";

const TRIAL = 7;

/** The first letter of the id is its machine. */
function instance(id: string, more: Partial<RolloutInstance> = {}, report: Partial<ConfigReport> = {}) {
  const passing = { state: "passing", health: "passing", silentMs: 0, detectionMs: 0, isChanging: false } as const;
  return { id, address: `${id[0]}:80`, ...passing, report: { key: "k", startId: id, ...report }, ...more };
}

function planned(stages: (number | string)[], instances: RolloutInstance[]): string[] {
  const change = { service: "s", key: "k", value: "v", stages: checkedStages(stages), soakMs: 0 };
  return planRollout(change, instances).stages.map((stage) => stage.instances.map(({ id }) => id).join());
}

test("stages count all instances so far, round up, take machines in turn, and end with all", () => {
  const instances = ["a1", "a2", "a3", "b1", "b2"].map((id) => instance(id));
  expect(planned([2, "50%", 1], instances)).toEqual(["a1,b1", "a2", "", "a3,b2"]);
});

test("a stage does not choose an instance that is critical, also if its state does not show that yet", () => {
  const instances = [instance("a", { state: "critical" }), instance("b", { health: "critical" }), instance("c")];
  expect(planned([], instances)).toEqual(["c"]);
  expect(() => planned([], instances.slice(0, 2))).toThrow("no instance of s is in use");
});

test.each([0, -1, 1.5, "0%", "101%", "half", ""])("the stage %j is refused", (size) => {
  expect(() => checkedStages([size])).toThrow("invalid stages");
});

const changed = (more?: Partial<RolloutInstance>) => instance("a", more, { trial: TRIAL });
const [PASSES, WAITS, FAILS] = [{ waiting: [] }, { waiting: ["a"] }, { failure: { instance: "a" } }];

test.each<[string, RolloutInstance[], object]>([
  ["passes with the trial", [changed(), instance("b", { health: "critical" })], PASSES],
  ["has another trial", [instance("a", {}, { trial: TRIAL - 1 })], WAITS],
  ["has no result of a new leader yet", [changed({ health: "unknown" })], WAITS],
  ["has refused an earlier trial", [instance("a", {}, { refused: { trial: TRIAL - 1, reason: "r" } })], WAITS],
  ["has refused the trial", [instance("a", {}, { refused: { trial: TRIAL, reason: "r" } })], FAILS],
  ["fails its check, which damping has not published", [changed({ health: "critical" })], FAILS],
  ["has restarted", [instance("a2", { id: "a" })], FAILS],
])("the evaluation of a chosen instance that %s", (_name, instances, expected) => {
  expect(evaluate(instances, TRIAL, new Map([["a", "a"]]))).toMatchObject(expected);
});

test.each<[string, [state: CheckStatus, silentMs?: number][], object]>([
  ["the leader", [["passing"]], { health: "passing", silentMs: 0 }],
  ["one that reports in time", [["passing", 1_900]], { health: "passing", silentMs: 1_900 }],
  ["one that has missed a report", [["passing", 3_100]], { health: "unknown" }],
  ["three, of which one is silent", [["passing", 5_000], ["passing"], ["passing", 900]], { silentMs: 900 }],
  [
    "three, of which the silent one decides",
    [["passing", 5_000], ["critical"], ["passing", 900]],
    { health: "unknown" },
  ],
])("the health of an instance that passes for %s", (_name, reports, expected) => {
  const observer = { node: "n", output: "", latencyMs: null, checks: 1 };
  const observers = reports.map(([state, silentMs]) => ({ ...observer, state, silentMs }));
  const checks = [{ id: "1", type: "http", state: "passing", observers }] as const;
  const results: InstanceChecks = { id: "a", state: "passing", status: 1, retained: false, observers: [], checks };
  expect(rolloutInstances("k", [{ id: "a", state: "passing" } as Instance], [results])).toMatchObject([expected]);
});

test.each([
  ["counts the time between two reads", true, { atMs: 200, isPassing: true }, 5_200],
  ["counts a second of a longer gap", true, { atMs: 9_000, isPassing: true }, 6_000],
  ["does not count the time before an instance passes again", false, { atMs: 200, isPassing: true }, 5_000],
  ["takes back the time that no observer has confirmed", true, { atMs: 200, isPassing: false }, 2_100],
])("a soak %s", (_name, isPassing, now, expected) => {
  expect(passedAfter(5_000, { atMs: 0, isPassing, silentMs: 2_900 }, { ...now, silentMs: 0 })).toBe(expected);
});
