// Scenarios for `step` alone, with reports that no honest instance would write. test/deploy-scenarios.test.ts has the ordinary ones.

import { expect, test } from "vitest";
import { instance } from "../../test/rollout-samples.ts";
import type { RunningInstance } from "../records/application.ts";
import type { TrialReport } from "../records/report.ts";
import { NO_VERSION } from "../records/version.ts";
import { rulesFor } from "./plan.ts";
import { startState, step } from "./step.ts";

const PROCESSES = { web: { command: "server" }, api: { command: "api" } };
const VERSION = { ...NO_VERSION, runId: "new", settings: { processes: PROCESSES } };

/** Plays a rollout in which each instance does at once what it is asked, unless `change` alters its report. */
function scenario(instances: RunningInstance[], settings: object = {}) {
  const version = { ...VERSION, settings: { ...VERSION.settings, soak: 10_000, ...settings } };
  let state = startState(rulesFor({ version }, { hasVerification: false }, instances), 0);
  let nowMs = 0;
  const play = (seconds: number, change = (_name: string): Partial<TrialReport> => ({}), gapMs = 250) => {
    for (const endMs = nowMs + 1_000 * seconds; nowMs < endMs && state.outcome === undefined;) {
      nowMs += gapMs;
      const reporting = instances.map((one) => {
        const asked = state.chosen.find(({ startId }) => startId === one.report!.startId)?.step;
        const trial = asked && {
          id: "new",
          beat: Math.floor(nowMs / 1_000),
          step: asked,
          ...change(one.name),
        };
        return { ...one, report: { ...one.report!, trial } };
      });
      state = step(state, { instances: reporting }, nowMs);
    }
    return state;
  };
  return play;
}

const switched = ({ stages }: ReturnType<typeof step>) =>
  stages.filter((stage) => stage.step === "switch").map(({ instances }) => instances?.join());

test("a step leaves the state before it unchanged", () => {
  const play = scenario([instance("vm1")]);
  const before = play(5);
  const copy = structuredClone(before);
  play(60);
  expect(before).toEqual(copy);
});

test("the stages take their share of each process type, and spread it over the machines", () => {
  const web = ["a1", "a2", "b1", "b2", "c1"].map((name) => instance(name, { host: name[0] }));
  const state = scenario([...web, instance("api", { type: "api" })], { strategy: "rolling" as const })(60);
  expect([state.outcome?.status, switched(state)]).toEqual(["passed", ["a1,api", "b1,c1", "a2,b2"]]);
});

test("a soak takes its full time, and a long gap between two looks counts as one second", () => {
  const play = scenario([instance("vm1")], { strategy: "rolling" as const });
  expect(play(10).outcome).toBeUndefined();
  expect(play(2).outcome?.status).toBe("passed");
  const paused = scenario([instance("vm1")], { strategy: "rolling" as const });
  paused(2);
  expect(paused(300, undefined, 60_000).outcome).toBeUndefined();
});

test("a report that no longer changes completes no soak, and its silence is taken off the soak", () => {
  const play = scenario([instance("vm1")], { strategy: "rolling" as const });
  play(9);
  const silent = play(20, () => ({ beat: 9 }));
  expect([silent.outcome, silent.passedMs <= 8_500]).toEqual([undefined, true]);
  expect(play(15, () => ({ beat: 9 })).outcome).toMatchObject({ status: "failed" });
});

test("an instance that copies another's start id cannot report success in its place", () => {
  const honest = instance("vm1");
  const play = scenario([honest, { ...instance("copy"), report: honest.report }], {
    strategy: "rolling" as const,
    stageTimeout: 20_000,
  });
  const { outcome } = play(120, (name) => (name === "vm1" ? { step: "fetch" } : {}));
  expect(outcome).toMatchObject({ status: "failed", failure: { instance: "vm1" } });
});

test("an instance that never reacts is left out, and one that fetches forever fails the rollout in the end", () => {
  const instances = [instance("vm1"), instance("rogue")];
  const ignoring = scenario(instances, { strategy: "rolling" as const })(60, (name) =>
    name === "rogue" ? { id: "other" } : {},
  );
  expect(ignoring.outcome).toMatchObject({
    status: "passed",
    warnings: { 0: expect.stringContaining("skipped rogue") },
  });
  const fetching = scenario(instances);
  expect(fetching(700, () => ({ step: undefined }), 1_000).outcome).toBeUndefined();
  expect(fetching(30, () => ({ step: undefined }), 1_000).outcome?.status).toBe("failed");
});

test("an instance whose port the cluster cannot reach does not pass", () => {
  const { outcome } = scenario([instance("vm1", { state: "critical" })], {
    strategy: "rolling" as const,
    stageTimeout: 5_000,
  })(60);
  expect(outcome).toMatchObject({ failure: { reason: expect.stringContaining("the cluster cannot reach its port") } });
});

test("a rollout that begins again after an outage waits until the instances have registered again", () => {
  const instances = [instance("vm1")];
  const rules = rulesFor({ version: VERSION }, { soak: 10_000, hasVerification: false }, instances);
  const alone = step(startState(rules, 0), { instances: [] }, 250);
  expect(alone.outcome).toBeUndefined();
  expect(step(alone, { instances }, 500).chosen).toMatchObject([{ name: "vm1", step: "fetch" }]);
});
