import { type ConfigReport, sumComparisons, type TrialStep } from "@dister/model";
import type { CheckStatus } from "@dister/types";
import { expect, test } from "vitest";
import type { Instance, InstanceChecks } from "../services/instances.ts";
import {
  addToStep,
  type Choice,
  checkedStages,
  evaluate,
  passedAfter,
  planRollout,
  type RolloutInstance,
  rolloutInstances,
  updateChoices,
} from "./rollout-stages.ts";

const TRIAL = 7;

/** The first letter of the id is its machine. */
function instance(id: string, more: Partial<RolloutInstance> = {}, report: Partial<ConfigReport> = {}) {
  const passing = { state: "passing", health: "passing", silentMs: 0, isChanging: false } as const;
  return {
    service: "s",
    id,
    address: `${id[0]}:80`,
    ...passing,
    report: { key: "k", startId: id, ...report },
    ...more,
  };
}

function planned(stages: (number | string)[], instances: RolloutInstance[]): string[] {
  const change = { service: "s", key: "k", value: "v", stages: checkedStages(stages), soakMs: 1, canary: true };
  return planRollout(change, instances).stages.map((stage) => stage.instances.map(({ id }) => id).join());
}

test("stages count all instances so far, round up, take machines in turn, and end with all", () => {
  const instances = ["a1", "a2", "a3", "b1", "b2"].map((id) => instance(id));
  expect(planned([2, "50%", 1], instances)).toEqual(["a1,b1,a2,b2,a3", "a1,b1", "a2", "", "a3,b2"]);
});

test("all critical instances switch first, also if their state does not show that yet", () => {
  const instances = [instance("a"), instance("b", { state: "critical" }), instance("c", { health: "critical" })];
  expect(planned([1], instances)).toEqual(["a,b,c", "b,c", "a"]);
  expect(planned([1], instances.slice(1))).toEqual(["b,c", "b,c", ""]);
  expect(() => planned([], [instance("a", { state: "maintenance" })])).toThrow("no instance of s is in use");
});

test("all instances prepare, the healthy ones with HTTP compare, and each service has its own stages", () => {
  const web = (id: string, more = {}) => instance(id, more, { canCompare: true });
  const worker = (id: string) => instance(id, { service: "mailer" });
  const instances = [web("a", { state: "critical" }), web("b"), web("c"), worker("x"), worker("y")];
  expect(planned([1], instances)).toEqual(["a,b,c,x,y", "b", "c", "a,x", "b,c,y"]);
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
  [
    "is impersonated by another instance",
    [instance("a"), changed({ id: "b" })],
    { failure: { reason: expect.stringContaining("a and b report the same start id") } },
  ],
  ["has restarted", [instance("a2", { id: "a" })], FAILS],
])("the evaluation of a chosen instance that %s", (_name, instances, expected) => {
  expect(evaluate(instances, TRIAL, new Map([["a", { id: "a", step: "switch" }]]))).toMatchObject(expected);
});

const comparing = (more: Partial<RolloutInstance> = {}, step: TrialStep = "compare") =>
  instance("a", { seen: { id: TRIAL, comparison: sumComparisons([]) }, ...more }, { prepared: { trial: TRIAL, step } });

test.each<[string, RolloutInstance, object]>([
  ["reports its counts", comparing(), PASSES],
  ["has only started its canary", comparing({}, "start"), WAITS],
  ["reports the counts of an earlier trial", comparing({ seen: { id: 1, comparison: sumComparisons([]) } }), WAITS],
  ["has no healthy old process", comparing({ health: "critical" }), WAITS],
  ["has become silent", comparing({ health: "unknown" }), WAITS],
])("the evaluation of a comparing instance that %s", (_name, one, expected) => {
  expect(evaluate([one], TRIAL, new Map([["a", { id: "a", step: "compare" }]]))).toMatchObject(expected);
});

test("an instance that disappears fails the rollout only if it has reacted to the trial", () => {
  const [dead, alive] = ["b", "a"].map((id) => instance(id));
  const chosen = new Map<string, Choice>();
  addToStep([dead!, alive!], "fetch", "100%", chosen);
  updateChoices([dead!, comparing({}, "fetch")], TRIAL, chosen);
  updateChoices([], TRIAL, chosen);
  expect(evaluate([], TRIAL, chosen)).toMatchObject(FAILS);
});

test("the critical check of an instance that is being repaired does not fail the trial", () => {
  const chosen = new Map([["a", { id: "a", step: "switch", isBroken: true } as const]]);
  expect(evaluate([changed({ health: "critical" })], TRIAL, chosen)).toEqual(WAITS);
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
  expect(
    rolloutInstances({ service: "s", key: "k" }, [{ id: "a", state: "passing" } as Instance], [results]),
  ).toMatchObject([expected]);
});

test.each([
  ["counts the time between two reads", true, { atMs: 200, isPassing: true }, 5_200],
  ["counts a second of a longer gap", true, { atMs: 9_000, isPassing: true }, 6_000],
  ["does not count the time before an instance passes again", false, { atMs: 200, isPassing: true }, 5_000],
  ["takes back the time that no observer has confirmed", true, { atMs: 200, isPassing: false }, 2_100],
])("a soak %s", (_name, isPassing, now, expected) => {
  expect(passedAfter(5_000, { atMs: 0, isPassing, silentMs: 2_900 }, { ...now, silentMs: 0 })).toBe(expected);
});
