// What a supervisor shows about a starting process that fails its check, and for how long it waits.

import { describe, expect, test } from "vitest";
import type { Program } from "../src/index.ts";
import { serving, stage } from "./stage.ts";

/** Starts a trial whose process answers its check with a status, from 1 s after its start. */
async function trialWith(status: number, program: Partial<Program> = {}) {
  const scenario = await serving({ count: 1, maxSurge: 0, ...program });
  scenario.launcher.scripts["v2"] = { behavior: "fails", status };
  await scenario.want({ stored: scenario.v1, trial: scenario.version("v2") }, 0);
  scenario.turns[0]?.grant();
  return { ...scenario, refusal: () => scenario.supervisor.status.trial!.refusal };
}

test("the report of a starting process has the last result of its check at once", async () => {
  const { pass, supervisor, launcher } = await trialWith(503);
  await pass(0.5);
  expect(supervisor.status.processes).toMatchObject([{ state: "starting", output: "nothing listens" }]);
  await pass(0.7);
  expect(supervisor.status.processes).toMatchObject([{ state: "starting", output: "status 503" }]);
  launcher.running[0]!.become("works");
  await pass(0.1);
  expect(supervisor.status.processes).toMatchObject([{ state: "serving", output: undefined }]);
});

test.for([
  { status: 404, startTimeoutMs: 60_000, seconds: 7 },
  { status: 401, startTimeoutMs: 60_000, seconds: 7 },
  { status: 302, startTimeoutMs: 60_000, seconds: 7 },
  { status: 404, startTimeoutMs: 10_000, seconds: 6 },
  { status: 404, startTimeoutMs: 300_000, seconds: 31 },
  { status: 500, startTimeoutMs: 60_000, seconds: 60 },
  { status: 503, startTimeoutMs: 60_000, seconds: 60 },
])("while nothing serves, status $status ends a start of up to $startTimeoutMs ms after $seconds s", async (row) => {
  const { pass, refusal, served } = await trialWith(row.status, { startTimeoutMs: row.startTimeoutMs });
  await pass(row.seconds - 0.5);
  expect([refusal(), served()]).toEqual([undefined, "hold"]);
  await pass(2);
  expect([refusal(), served()]).toEqual([expect.stringContaining(`status ${row.status}`), "v1"]);
});

describe("a process that answers 404 keeps its start time", () => {
  test.for(["canary", "rolling"] as const)("while an old process serves, with the strategy %s", async (strategy) => {
    const { pass, refusal, served } = await trialWith(404, { strategy, maxSurge: 1 });
    await pass(20);
    expect([refusal(), served()]).toEqual([undefined, "v1"]);
  });

  test("if other answers come in between", async () => {
    const { pass, refusal, launcher } = await trialWith(404);
    for (const status of [503, 404, 503, 404]) {
      await pass(5);
      launcher.running[0]!.status = status;
    }
    expect(refusal()).toBeUndefined();
  });

  test.for(["has passed before", "is a rollback"])("if its version %s", async (kind) => {
    const v1 = { ...stage().version("v1"), isRollback: kind === "is a rollback" };
    const { want, launcher, served } = stage({}, v1.isRollback ? undefined : v1);
    launcher.scripts["v1"] = { behavior: "fails", status: 404 };
    await want({ stored: v1 }, 20);
    expect(served()).toBe("hold");
  });
});
