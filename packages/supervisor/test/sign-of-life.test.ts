// The default check, and what the counts show of a process that blocks.

import { expect, test, vi } from "vitest";
import { serving } from "./stage.ts";
import { visitorStage } from "./visitor-stage.ts";

const check = { type: "reply", headers: [] } as const;

test("a process that blocks is busy and gets no requests, and is replaced after hang-timeout", async () => {
  const { launcher, pass, pids, route, supervisor } = await serving({ check });
  launcher.running[0]!.become("hangs");
  await pass(11);
  expect(route()).toMatchObject({ ports: [2] });
  await pass(18);
  expect(supervisor.status.processes.map(({ state }) => state)).toEqual(["busy", "serving"]);
  await pass(8);
  expect(pids()).toEqual([2, 3]);
});

test("an idle process gets a request every five seconds, and a process that answers callers gets none", async () => {
  const { launcher, pass, router, clock } = await serving({ check });
  vi.spyOn(router, "answerCount").mockImplementation((port) => (port === 2 ? clock.nowMs() : 0));
  const checks = launcher.running.map((process) => vi.spyOn(process, "check"));
  await pass(20);
  expect(checks.map(({ mock }) => mock.calls.filter(([, hasRecentReply]) => !hasRecentReply).length)).toEqual([4, 0]);
});

test.for([
  { waitMs: 50, errors: 0 },
  { waitMs: 2_000, errors: 1 },
])("a caller who leaves without a reply after $waitMs ms adds $errors errors", async ({ waitMs, errors }) => {
  const { submit, clock, router } = visitorStage();
  const request = submit("GET /");
  await clock.pass(waitMs, 50);
  router.finish(request);
  expect(router.report().total).toEqual({ requests: 1, errors });
});
