import { expect, test } from "vitest";
import { processOf, versionOf } from "../../../test/views.ts";
import type { ActualState, ProcessView } from "../state.ts";
import { plan } from "./plan.ts";

const v1 = versionOf("v1", "saved");
const v2 = versionOf("v2", "trial");
const old = processOf({ id: 1, slot: 1, version: v1 });

/** Returns a frozen state, so that each test also shows that `plan` changes nothing. */
function actualOf(...processes: ProcessView[]): ActualState {
  const backoff = Object.freeze({ failedStartCount: 0, notBeforeMs: 0 });
  const slots = [...new Set(processes.map(({ slot }) => slot))].map((number) => Object.freeze({ number, backoff }));
  return Object.freeze({
    processes: Object.freeze(processes),
    slots: Object.freeze(slots),
    extraBackoff: backoff,
    turn: "none",
    lastId: processes.length,
  });
}

test("processes that match the goal need no action", () => {
  expect(plan({ target: v1, count: 1 }, actualOf(old), 0)).toEqual([]);
});

test.for([
  { strategy: "canary", action: { kind: "assign", id: 1, role: "standby" } },
  { strategy: "rolling", action: { kind: "retire", id: 1 } },
] as const)("the strategy $strategy starts a successor, which takes over when it passes", ({ strategy, action }) => {
  const desired = { target: versionOf("v2", "trial", { strategy }), count: 1 };
  const process = { id: 2, slot: 1, number: 1, role: "successor", version: desired.target } as const;
  expect(plan(desired, actualOf(old), 0)).toEqual([{ kind: "start", process }]);
  expect(plan(desired, actualOf(old, processOf(process)), 0)).toEqual([
    action,
    { kind: "assign", id: 2, role: "current" },
  ]);
});

test("an exclusive program waits for its turn, and starts nothing beside the old process", () => {
  const desired = { target: versionOf("v2", "trial", { maxSurge: 0 }), count: 1 };
  const plans = (["none", "waiting", "taken"] as const).map((turn) => plan(desired, { ...actualOf(old), turn }, 0));
  expect(plans).toEqual([[{ kind: "requestTurn" }], [], [{ kind: "retire", id: 1 }]]);
});

test("the canary of the next trial starts in the last slot, although the count has grown since the canary before it", () => {
  const actual = actualOf(
    old,
    processOf({ id: 2, slot: 1, version: v2, role: "canary" }),
    processOf({ id: 3, slot: 2, version: v1 }),
  );
  const canary = versionOf("v3", "trial", { maxSurge: 2 });
  expect(plan({ target: v1, count: 2, canary }, actual, 0)).toMatchObject([
    { kind: "retire", id: 2 },
    { kind: "start", process: { role: "canary", number: 2 } },
  ]);
});

test("a comparison starts no process in a slot that has the standby of a trial", () => {
  const target = versionOf("v2", "trial", { maxSurge: 2 });
  const former = versionOf("v0", "saved");
  const actual = actualOf(processOf({ ...old, role: "standby" }), processOf({ id: 2, slot: 1, version: target }));
  expect(plan({ target, count: 1, former, comparison: former }, actual, 0)).toEqual([]);
});

test.for([
  { standby: { state: "serving", passesCheck: true }, retiredId: 1 },
  { standby: { state: "serving", passesCheck: false }, retiredId: 2 },
  { standby: { state: "failing", passesCheck: false }, retiredId: 2 },
  { standby: { state: "starting", passesCheck: false }, retiredId: 2 },
] as const)("process 1 stops early only for a standby that can serve: $standby", ({ standby, retiredId }) => {
  const actual = actualOf(
    old,
    processOf({ id: 2, slot: 2, version: v1, role: "standby", ...standby }),
    processOf({ id: 3, slot: 2, version: v2 }),
  );
  expect(plan({ target: v2, count: 2 }, actual, 0)).toEqual([{ kind: "retire", id: retiredId }]);
});
