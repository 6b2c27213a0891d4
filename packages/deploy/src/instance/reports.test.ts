import type { SupervisorStatus } from "@dister/supervisor";
import { expect, test } from "vitest";
import { version } from "../../test/rollout-samples.ts";
import { healthOf, hintOf, outcomeOf, problemsOf } from "./reports.ts";

const SITUATION = { current: version(2), drift: "keeps v2", unsaved: "no space" };
const REFUSAL = { refusal: { reason: "no such tag" } };
const CRASHED = { state: "waiting", lastEnd: { reason: "exited with code 1" } };
const STARTING = { state: "starting" };
const CRASH_LOOP = { isCrashLooping: true, processes: [STARTING, CRASHED] };

function status(fields: object): SupervisorStatus {
  return { processes: [], target: { id: "run2" }, count: 2, readyCount: 2, ...fields } as unknown as SupervisorStatus;
}

test("each problem of an instance is reported with its cause", () => {
  expect(problemsOf(status({ ...CRASH_LOOP, ...REFUSAL }), SITUATION)).toEqual([
    { type: "crashLoop", text: expect.stringContaining("exited with code 1") },
    { type: "outdated", text: expect.stringContaining("v2 (#2): no such tag") },
    { type: "drift", text: "keeps v2" },
    { type: "unsaved", text: expect.stringContaining("no space") },
  ]);
  const untroubled = { ...SITUATION, drift: undefined, unsaved: undefined };
  expect(problemsOf(status({ processes: [CRASHED] }), untroubled)).toEqual([]);
});

test.for<[string, object, string | undefined]>([
  ["all run the version", REFUSAL, "done"],
  ["run another version", { target: { id: "run1" } }, undefined],
  ["are being replaced", { isChanging: true }, undefined],
  ["are not all ready", { readyCount: 1 }, undefined],
  ["cannot run the version", { readyCount: 0, ...REFUSAL }, "cannot run"],
  ["keep crashing", { readyCount: 0, ...CRASH_LOOP }, "keeps crashing"],
])("the outcome for a local rollback, if the processes %s", ([, fields, text]) => {
  const result = text && expect.stringContaining(text);
  expect(outcomeOf(status(fields), SITUATION)).toEqual({ runId: "run2", result });
});

test.for<[string, object, string, string]>([
  ["serves", { isHealthy: true }, "passing", "passes"],
  ["serves an outdated version", { isHealthy: true, ...REFUSAL }, "warning", "outdated"],
  ["is scaled to 0", { count: 0 }, "passing", "no process to run"],
  ["has no version yet", { count: 0, target: undefined }, "critical", "starting"],
  ["fetches its first release", { count: 0, isFetching: true, ...REFUSAL }, "critical", "fetching"],
  ["cannot fetch it", REFUSAL, "critical", "no such tag"],
  ["stays idle because its first fetch has failed", { count: 0, ...REFUSAL }, "critical", "no such tag"],
  ["starts a process while it fetches", { isFetching: true, processes: [STARTING] }, "critical", "starting"],
  ["fails its check", { processes: [CRASHED, { state: "failing", output: "status 503" }] }, "critical", "status 503"],
  ["has crashed", CRASH_LOOP, "critical", "exited with code 1"],
])("the health of a worker that %s", ([, fields, expected, text]) => {
  expect(healthOf(status(fields), false)).toEqual({ status: expected, output: expect.stringContaining(text) });
});

test("an idle instance with a port gets no callers", () => {
  expect(healthOf(status({ count: 0 }), true).status).toBe("critical");
});

test("the refusal of the stored version is a hint, except during the trial of another version", () => {
  expect(hintOf(status(REFUSAL))?.text).toBe("no such tag");
  expect(hintOf(status({ ...REFUSAL, trial: {} }))).toBeUndefined();
});
