import type { Client } from "@dister/client";
import { instanceReportKey } from "@dister/model/deploys";
import type { ProcessReport } from "@dister/supervisor/internal/reports";
import { DisterError } from "@dister/types";
import { describe, expect, test } from "vitest";
import { head, instance, stored, surroundings } from "../../test/rollout-samples.ts";
import type { RunningInstance } from "../records/application.ts";
import type { InstanceReport } from "../records/report.ts";
import { awaitConvergence, type Following, followingOf, type Goal } from "./convergence.ts";
import { Context } from "./operation.ts";

type Report = Partial<InstanceReport>;

const GOAL = { runId: "run2" };
const UNDO = { runId: "run3", returning: ["a"] };
const FAILING = [{ state: "failing", output: "status 503" }] as ProcessReport[];
const problem = (type: InstanceReport["problems"][number]["type"]): Report => ({ problems: [{ type, text: type }] });
const instanceWith = (name: string, report: Report = {}, fields: Partial<RunningInstance> = {}) =>
  instance(name, fields, { headIndex: 7, running: "run2", wanted: "run2", ...report });
const following = (instances: RunningInstance[], goal: Goal, counts = {}) =>
  followingOf(stored({ head: head(2), headIndex: 7, instances, counts }), goal);

test.for<[string, Report, Goal, string]>([
  ["runs the version", {}, GOAL, "followed"],
  ["has not seen the head", { headIndex: 6, ...problem("outdated") }, GOAL, "waiting"],
  ["still runs another version", { running: "run1" }, GOAL, "waiting"],
  ["is at a head that has moved on", {}, { runId: "run1" }, "later version"],
  ["disagrees", problem("drift"), GOAL, "drift"],
  ["is outdated", problem("outdated"), GOAL, "outdated"],
  ["is outdated, while any version will do", { running: "run1", ...problem("outdated") }, {}, "followed"],
  ["has nothing to run", { running: undefined, readyCount: 0 }, GOAL, "followed"],
  ["fetches its first release", { running: undefined, isFetching: true }, GOAL, "waiting"],
  ["runs nothing, and wants another version", { running: undefined, wanted: "run1" }, GOAL, "waiting"],
  ["has another count", { scale: 3 }, GOAL, "waiting"],
  ["keeps crashing", { isChanging: true, ...problem("crashLoop") }, GOAL, "crashLoop"],
  ["still replaces a failing process", { isChanging: true, processes: FAILING }, GOAL, "waiting"],
  ["fails its check", { processes: FAILING }, GOAL, "status 503"],
  ["lacks a process", { count: 2 }, GOAL, "waiting"],
  ["still reports the rolled back trial", { trial: { id: "run3", beat: 1 } }, UNDO, "waiting"],
  ["still runs the rolled back trial", { running: "run3" }, UNDO, "waiting"],
  ["is returning from a trial", { isChanging: true }, UNDO, "waiting"],
  ["is broken after a rollback", { isChanging: true, isHealthy: false }, UNDO, "followed"],
  ["is in a later rollout after a rollback", { isChanging: true, trial: { id: "run4", beat: 1 } }, UNDO, "followed"],
  ["has returned from a trial", { readyCount: 0 }, UNDO, "followed"],
])("the standing of an instance that %s", ([, report, goal, expected]) => {
  const { followed, waiting, behind } = following([instanceWith("a", report)], goal);
  const standings = [...followed.map(() => "followed"), ...waiting.map(() => "waiting")];
  expect([...standings, ...behind.map(({ reason }) => reason)]).toEqual([expect.stringContaining(expected)]);
});

test("only the process types and instances of the goal count, and one that has disappeared is behind", () => {
  const instances = [instanceWith("a"), instanceWith("b", { scale: 3 }, { type: "api" })];
  const gone = [{ name: "c", reason: expect.stringContaining("has stopped") }];
  const scaled = following(instances, { types: ["api"], expected: ["b", "c"] }, { api: 3 });
  expect(scaled).toEqual({ followed: ["b"], waiting: [], behind: gone });
  expect(following(instances, { ...UNDO, returning: ["a", "c"] })).toEqual({ ...scaled, followed: ["a"] });
});

test("an absent instance is behind at once, and does not make the expected ones count as gone", () => {
  const instances = [instanceWith("a"), instanceWith("b", {}, { state: "absent", report: undefined })];
  const { behind } = following(instances, { ...GOAL, expected: ["a", "b"] });
  expect(behind).toEqual([{ name: "b", reason: expect.stringContaining("is absent") }]);
});

test("only processes of the awaited version count as ready", () => {
  const partial = { count: 3, readyCount: 2, isChanging: true };
  const others = [instanceWith("b", { ...partial, running: "run1" }), instanceWith("c", {}, { report: undefined })];
  expect(following([instanceWith("a", partial), ...others], GOAL).waiting).toEqual([
    { name: "a", readyCount: 2, count: 3 },
    { name: "b", readyCount: 0, count: 3 },
    { name: "c", readyCount: 0, count: 0 },
  ]);
  expect(following([instanceWith("a", partial)], UNDO).waiting).toEqual([{ name: "a", readyCount: 2, count: 3 }]);
});

/** Waits for instances with these reports, which the test can change. A stage has 40 s by default, and a fetch 20 s. */
function waitFor(reports: Record<string, Report>, goal: Goal = {}, stageTimeoutMs = 40_000) {
  const { clock, rng } = surroundings();
  const stop = new AbortController();
  const seen: { error?: Error; shown?: Following; result?: Following | Error } = {};
  const listed = () =>
    Object.keys(reports).map((id, lease) => ({ id, lease, state: "passing", installed: true, checks: [] }));
  const client = {
    kv: {
      async *list() {
        if (seen.error) throw seen.error;
        for (const { id, lease } of listed()) {
          const { report } = instanceWith(id, { headIndex: 0, ...reports[id] });
          yield { key: instanceReportKey("shop", lease), lease, value: JSON.stringify(report) };
        }
      },
    },
    services: { get: async () => ({ name: "shop", instances: listed() }), list: async () => [] },
  };
  const context = new Context(client as unknown as Client, "shop", { clock, rng, signal: stop.signal });
  const options = { stageTimeoutMs, fetchTimeoutMs: 20_000, onFollowing: (now: Following) => (seen.shown = now) };
  const end = (result: Following | Error) => (seen.result = result);
  void Promise.resolve()
    .then(() => awaitConvergence(context, goal, options))
    .then(end, end);
  const after = async (seconds: number, stepMs = 200) => {
    await clock.pass(seconds * 1_000, stepMs);
    return seen.result;
  };
  return { seen, stop, after };
}

describe("the wait for the instances", () => {
  const STUCK = { count: 3 };
  const UNHEARD = { headIndex: 9 };
  const behind = (reason: string) => ({
    waiting: [],
    behind: [{ name: "a", reason: expect.stringContaining(reason) }],
  });

  test.for<[string, number, Record<string, Report>, number?]>([
    ["one makes no progress, and another is silent", 40, { a: STUCK, b: UNHEARD }],
    ["one of them fetches", 60, { a: STUCK, b: { ...STUCK, isFetching: true } }],
    ["only one that has followed fetches", 40, { a: STUCK, b: { isFetching: true } }],
    ["all that are awaited are silent", 30, { a: UNHEARD, b: {} }],
    ["all are silent, and a stage has less time", 5, { a: UNHEARD }, 5_000],
  ])("if %s, ends after %i s", async ([, seconds, reports, stageTimeoutMs]) => {
    const { after } = waitFor(reports, {}, stageTimeoutMs);
    expect(await after(seconds - 1)).toBeUndefined();
    expect(await after(2)).toMatchObject({ behind: { 0: { reason: expect.stringContaining("no progress") } } });
  });

  test("begins again with each further process and each instance that follows, but not with a flapping one", async () => {
    const reports: Record<string, Report> = { a: STUCK, b: STUCK };
    const { after, seen } = waitFor(reports, {}, 5_000);
    await after(4);
    reports["a"] = { ...STUCK, readyCount: 2 };
    await after(4);
    reports["b"] = {};
    expect([await after(2), seen.shown?.followed]).toEqual([undefined, ["b"]]);
    reports["a"] = STUCK;
    expect(await after(2)).toBeUndefined();
    reports["a"] = { ...STUCK, readyCount: 2 };
    expect(await after(2)).toEqual({ followed: ["b"], ...behind("no progress") });
  });

  test("ends as soon as all have followed, also if no version is stored", async () => {
    const { after } = waitFor({ a: { running: "none" } }, { runId: "none" });
    expect(await after(0.2)).toEqual({ followed: ["a"], waiting: [], behind: [] });
  });

  test("does not count an outage as a lack of progress", async () => {
    const { after, seen } = waitFor({ a: STUCK }, {}, 5_000);
    await after(1);
    seen.error = new DisterError("DISTER_ERR_NO_LEADER");
    await after(10);
    delete seen.error;
    expect(await after(2)).toBeUndefined();
  });

  test("keeps what is known when it is aborted", async () => {
    const { after, stop } = waitFor({ a: STUCK, b: {}, c: problem("crashLoop") });
    await after(1);
    stop.abort();
    expect(await after(1)).toMatchObject({ followed: ["b"], waiting: [], behind: [{ name: "c" }, { name: "a" }] });
  });

  test.for([{ expected: ["a"] }, { returning: ["a"] }])(
    "for %j names them if the cluster never answers",
    async (goal) => {
      const { after, seen } = waitFor({}, goal);
      seen.error = new DisterError("DISTER_ERR_NO_LEADER");
      expect(await after(125, 1_000)).toMatchObject({ followed: [], ...behind("the cluster does not answer") });
    },
  );

  test("fails for an error that is no outage", async () => {
    const { after, seen } = waitFor({ a: STUCK });
    seen.error = new Error("denied");
    expect(await after(1)).toBe(seen.error);
  });
});
