// What counts against a process, and what does not.

import { describe, expect, test } from "vitest";
import type { Program } from "../src/index.ts";
import type { RoutedRequest } from "../src/internal.ts";
import { JUDGING, serving } from "./stage.ts";

const request = (cut = () => {}): RoutedRequest => ({ start() {}, reject() {}, cut });

/** Returns a stage on which the one process runs the trial `v2`, without a standby. */
async function onTrial(shared: Partial<Program> = {}) {
  const scenario = await serving({ count: 1, ...shared });
  await scenario.want({ stored: scenario.v1, trial: scenario.version("v2") });
  scenario.launcher.running[0]!.become("exits");
  await scenario.pass(1);
  return {
    ...scenario,
    process: () => scenario.launcher.running.at(-1)!,
    trial: () => scenario.supervisor.status.trial!,
  };
}

describe("a busy process", () => {
  test("keeps its requests, and holds up a trial only until it answers again", async () => {
    const { process, pass, trial, served, supervisor } = await onTrial();
    process().become("hangs");
    await pass(8);
    expect([served(), trial().step, trial().refusal]).toEqual(["v2", "fetch", undefined]);
    expect(supervisor.status).toMatchObject({ isHealthy: true, isBusy: true, processes: [{ state: "busy" }] });
    process().become("works");
    await pass(6);
    expect([trial().step, supervisor.status.isBusy, process().pid]).toEqual(["switch", false, 2]);
  });

  test("that answers requests but no check holds up nothing, for any time", async () => {
    const { process, pass, trial, router } = await onTrial();
    process().become("hangs");
    const download = request();
    router.submit(download);
    for (let second = 0; second < 100; second++) {
      router.progressed(download);
      await pass(1);
      expect([trial().step, process().pid]).toEqual(["switch", 2]);
    }
  });

  test("is replaced after the hang timeout, but is not blamed if its request is answered during the drain", async () => {
    const { process, pass, trial, router, pids } = await onTrial();
    const report = request(() => expect.unreachable());
    router.submit(report);
    process().become("hangs");
    await pass(50);
    expect([pids(), trial().step]).toEqual([[2, 3], "fetch"]);
    router.answered(report);
    router.finish(report);
    await pass(1);
    expect([pids(), trial().step, trial().refusal]).toEqual([[3], "switch", undefined]);
  });
});

test.for([
  { hasRequest: false, seconds: 37 },
  { hasRequest: true, seconds: 67 },
])("a frozen process ends a trial within $seconds s, with a request: $hasRequest", async ({ hasRequest, seconds }) => {
  const { process, pass, trial, router, served } = await onTrial();
  if (hasRequest) router.submit(request());
  process().become("hangs");
  await pass(seconds);
  expect([trial().refusal, served()]).toEqual(["a process did not answer for 30 s: no answer", "v1"]);
});

describe("a planned exit", () => {
  test("every 20 s does not end a trial, holds it up only during a failed check, and is no restart", async () => {
    const { process, pass, trial, supervisor } = await onTrial({ port: "none" });
    for (let round = 0; round < 5; round++) {
      process().become("finishes");
      await pass(0.5);
      expect([trial().step, supervisor.status.isHealthy]).toEqual(["fetch", true]);
      await pass(20);
      expect(trial().step).toBe("switch");
    }
    expect(supervisor.status).toMatchObject({ isCrashLooping: false, processes: [{ pid: 7, restarts: 0 }] });
  });

  test("does not keep a stored version from being proven", async () => {
    const { want, version, launcher, pass, proven } = await serving({ count: 1, port: "none" });
    await want({ stored: version("v2") });
    for (let round = 0; round < 3; round++) {
      launcher.running[0]!.become("finishes");
      await pass(20);
    }
    expect(proven.map(({ id }) => id)).toEqual(["v1", "v2"]);
  });

  test("of a canary is followed by another canary", async () => {
    const { want, version, v1, launcher, pass, supervisor } = await serving({ count: 1, maxSurge: 1 });
    await want({ stored: v1, trial: version("v2"), step: "compare", judging: JUDGING });
    launcher.running[1]!.become("finishes");
    await pass(2);
    expect([launcher.releases, supervisor.status.trial?.step]).toEqual(["v1 v2", "compare"]);
  });

  test("stops counting as health when the next process fails", async () => {
    const { launcher, pass, supervisor } = await serving({ count: 1 });
    launcher.scripts["v1"] = { behavior: "exits" };
    launcher.running[0]!.become("finishes");
    await pass(2);
    expect(supervisor.status).toMatchObject({ isHealthy: false, readyCount: 0 });
  });

  test("needs a process that has passed: an earlier exit with code 0 ends a trial", async () => {
    const { want, version, v1, launcher, supervisor } = await serving();
    launcher.scripts["v2"] = { behavior: "finishes" };
    await want({ stored: v1, trial: version("v2") });
    expect(supervisor.status.trial?.refusal).toBe("a process exited with code 0");
  });
});

describe("the trouble of dister itself", () => {
  test("is no result of a check", async () => {
    const { process, pass, trial } = await onTrial();
    process().check = async () => ({ outcome: "unknown", output: "connect EMFILE" });
    await pass(100);
    expect([trial().step, process().pid]).toEqual(["switch", 2]);
  });

  test.for(["compare", "switch"] as const)("delays the step %s of a trial, and does not end it", async (step) => {
    const { want, version, v1, launcher, pass, supervisor } = await serving({ count: 1 });
    const start = launcher.start.bind(launcher);
    let triedCount = 0;
    const cause = Object.assign(new Error("spawn"), { code: "EMFILE" });
    launcher.start = (launch) => (++triedCount > 5 ? start(launch) : Promise.reject(new Error("no", { cause })));
    await want({ stored: v1, trial: version("v2"), step, judging: JUDGING }, 1);
    expect(triedCount).toBe(4);
    await pass(5);
    expect(supervisor.status.trial).toMatchObject({ step, refusal: undefined });
  });
});

test("a process that a request crashes every 5 s is back at once each time, and the port stays open", async () => {
  const { launcher, pass, served, supervisor } = await serving({ count: 1 });
  for (let round = 0; round < 10; round++) {
    await pass(3.5);
    launcher.running[0]!.become("exits");
    await pass(0.5);
    expect(served()).toBe("hold");
    await pass(1);
    expect(served()).toBe("v1");
  }
  expect(supervisor.status.isCrashLooping).toBe(true);
});

test.for([
  { answers: true, route: "hold" },
  { answers: false, route: "refuse" },
])(
  "processes that end right after they pass give the route $route if they answer a request: $answers",
  async ({ answers, route }) => {
    const { launcher, pass, served, router } = await serving({ count: 1 });
    for (let round = 0; round < 3; round++) {
      const one = request();
      router.submit(one);
      if (answers) router.answered(one);
      router.finish(one);
      launcher.running[0]!.become("exits");
      await pass(round < 2 ? 1.5 : 0.5);
    }
    expect(served()).toBe(route);
  },
);

test("a process that has closed its port is replaced, although a stream of it goes on", async () => {
  const { launcher, pass, router } = await serving({ count: 1 });
  const stream = request();
  router.submit(stream);
  launcher.running[0]!.check = async () => ({ outcome: "unreachable", output: "nothing listens" });
  for (let second = 0; second < 33; second++) {
    router.progressed(stream);
    await pass(1);
  }
  expect(launcher.started).toHaveLength(2);
});

test("processes that keep crashing right after they pass are started again within a second", async () => {
  const { launcher, pass, served } = await serving({ count: 1 });
  for (let round = 0; round < 10; round++) {
    launcher.running[0]!.become("exits");
    await pass(2.1);
    expect(served()).toBe("v1");
  }
});

test("the long-lived connections of an old process are closed when half of its time to stop has passed", async () => {
  const { want, version, launcher, router, pass, supervisor } = await serving({ count: 1 });
  launcher.running[0]!.stop = () => new Promise(() => {});
  let isCut = false;
  const socket = request(() => (isCut = true));
  router.submit(socket);
  router.prolong(socket);
  await want({ stored: version("v2") }, 2);
  expect(supervisor.status.processes[0]!.state).toBe("stopping");
  await pass(13);
  expect(isCut).toBe(false);
  await pass(5);
  expect(isCut).toBe(true);
});
