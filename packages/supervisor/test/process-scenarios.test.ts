// The life of the processes of one version.

import { expect, test } from "vitest";
import { serving, stage } from "./stage.ts";

test("requests wait while the first processes start, and the version is proven as soon as one passes", async () => {
  const { want, version, pass, served, route, proven, supervisor, launcher } = stage({ startTimeoutMs: 90_000 });
  await want({ stored: version("v1") }, 0.5);
  expect(route()).toEqual({ kind: "hold", limitMs: 90_000, keepalivePorts: [] });
  expect(supervisor.status).toMatchObject({ isHealthy: false, count: 2, readyCount: 0, detectionMs: 6_000 });
  expect(proven).toEqual([]);
  await pass(0.6);
  expect(served()).toBe("v1 v1");
  expect(supervisor.status).toMatchObject({ isHealthy: true, readyCount: 2, isChanging: false });
  expect(proven).toMatchObject([{ id: "v1", directory: "/srv/first" }]);
  expect(launcher.started.map(({ launch }) => launch.number)).toEqual([1, 2]);
});

test("a process that exits is started again in the same directory, and its sibling keeps running", async () => {
  const { launcher, pass, pids, served, supervisor } = await serving();
  launcher.directory = "/srv/second";
  launcher.running[0]!.become("exits");
  await pass(0.05);
  expect(served()).toBe("v1");
  expect(supervisor.status.processes).toMatchObject([{ number: 1, state: "waiting" }, { number: 2 }]);
  await pass(2);
  expect(pids()).toEqual([2, 3]);
  expect(supervisor.status.processes).toMatchObject([
    {
      pid: 3,
      state: "serving",
      directory: "/srv/first",
      release: "v1",
      restarts: 1,
      lastEnd: { reason: "exited with code 1" },
    },
    { pid: 2, restarts: 0 },
  ]);
});

test("one failed check changes nothing, and two take a process out of use until it passes again", async () => {
  const { launcher, pass, pids, served, supervisor } = await serving();
  const [first] = launcher.running;
  for (let round = 0; round < 3; round++) {
    first!.become("fails");
    await pass(1);
    expect(served()).toBe("v1 v1");
    first!.become("works");
    await pass(1);
  }
  first!.become("fails");
  await pass(2);
  expect(served()).toBe("v1");
  expect(supervisor.status.processes[0]).toMatchObject({ state: "failing", output: "status 503" });
  first!.become("works");
  await pass(1);
  expect([served(), pids()]).toEqual(["v1 v1", [1, 2]]);
});

test("processes that all answer with errors keep running and answering, because a restart mends no database", async () => {
  const { launcher, pass, pids, served, supervisor } = await serving();
  for (const process of launcher.running) process.become("fails");
  await pass(120);
  expect([served(), pids()]).toEqual(["v1 v1", [1, 2]]);
  expect(supervisor.status).toMatchObject({ isHealthy: false, refusal: undefined });
});

test("a process that hangs loses its requests after one check, and is replaced after the hang timeout", async () => {
  const { launcher, pass, pids, served, supervisor } = await serving();
  launcher.running[0]!.become("hangs");
  await pass(7);
  expect(served()).toBe("v1");
  await pass(20);
  expect(pids()).toEqual([1, 2]);
  await pass(12);
  expect(pids()).toEqual([2, 3]);
  expect(supervisor.status.processes[0]!.lastEnd?.reason).toBe("did not answer for 30 s: no answer");
});

test("a process that misses its checks but answers requests is only busy", async () => {
  const { launcher, pass, pids, router } = await serving({ count: 1 });
  launcher.running[0]!.become("hangs");
  for (let second = 0; second < 90; second++) {
    const request = { start() {}, reject() {}, cut() {} };
    router.submit(request);
    router.answered(request);
    router.finish(request);
    await pass(1);
  }
  expect(pids()).toEqual([1]);
});

test("three failures in a row are a crash loop, which closes the port and slows the restarts down", async () => {
  const { want, version, launcher, pass, served, supervisor } = stage({ count: 1 });
  launcher.scripts["v1"] = { behavior: "exits" };
  await want({ stored: version("v1") }, 2.5);
  expect([served(), supervisor.status.isCrashLooping]).toEqual(["hold", false]);
  await pass(1);
  expect([served(), supervisor.status.isCrashLooping]).toEqual(["refuse", true]);
  await pass(60);
  const before = launcher.started.length;
  await pass(160);
  expect(launcher.started.length - before).toBe(10);
  launcher.scripts["v1"] = {};
  await pass(17);
  expect(supervisor.status).toMatchObject({ isHealthy: true, isCrashLooping: true, refusal: undefined });
  await pass(30);
  expect(supervisor.status.isCrashLooping).toBe(false);
});

test("a version that has never worked looks for its directory again, so that moving a link repairs it", async () => {
  const { want, version, launcher, pass } = stage({ count: 1 });
  launcher.scripts["v1"] = { behavior: "exits" };
  await want({ stored: version("v1") }, 0.5);
  launcher.directory = "/srv/mended";
  await pass(1);
  expect(launcher.started.map(({ launch }) => launch.directory)).toEqual(["/srv/first", "/srv/mended"]);
});

test("a process that never answers is replaced after its start time, and counts as a crash loop at once", async () => {
  const { want, version, launcher, pass, served } = stage({ count: 1, startTimeoutMs: 10_000 });
  launcher.scripts["v1"] = { startMs: 3_600_000 };
  await want({ stored: version("v1") }, 9.5);
  expect([served(), launcher.started.length]).toEqual(["hold", 1]);
  await pass(2);
  expect([served(), launcher.started.length]).toEqual(["refuse", 2]);
});

test("a stop waits for open requests, up to the drain timeout, and for the end of each process", async () => {
  const { want, version, launcher, supervisor, router, pass, pids } = stage();
  launcher.scripts["v1"] = { stopMs: 5_000 };
  await want({ stored: version("v1") }, 2);
  router.submit({ start() {}, reject() {}, cut() {} });
  let isStopped = false;
  void supervisor.stop().then(() => (isStopped = true));
  await pass(29);
  expect(supervisor.status.processes).toMatchObject([{ pid: 1, state: "draining" }]);
  await pass(5);
  expect([supervisor.status.processes[0]?.state, isStopped]).toEqual(["stopping", false]);
  await pass(2);
  expect([pids(), isStopped]).toEqual([[], true]);
});

test("another count starts or stops only the difference", async () => {
  const { want, v1, pids, served, supervisor } = await serving();
  await want({ stored: v1, count: 4 });
  expect([served(), pids()]).toEqual(["v1 v1 v1 v1", [1, 2, 3, 4]]);
  await want({ stored: v1, count: 1 });
  expect([served(), pids()]).toEqual(["v1", [1]]);
  await want({ stored: v1, count: 0 });
  expect([served(), pids()]).toEqual(["refuse", []]);
  await want({ stored: v1 });
  expect(supervisor.status).toMatchObject({ count: 2, readyCount: 2, isChanging: false });
});

test("a lower count keeps the surplus processes until the others have started", async () => {
  const { want, v1, launcher, pass, pids, supervisor } = await serving();
  launcher.scripts["v1"] = { startMs: 10_000 };
  launcher.running[0]!.become("exits");
  await pass(1);
  await want({ stored: v1, count: 1 }, 5);
  expect([pids(), supervisor.status.isChanging]).toEqual([[2, 3], true]);
  await pass(6);
  expect(pids()).toEqual([3]);
});

test("a program with a fixed port has one process, and a version without a command has none, whatever the count", async () => {
  const { want, v1, version, pids } = await serving({ maxSurge: 0, port: 8_000 });
  await want({ stored: v1, count: 3 });
  expect(pids()).toEqual([1]);
  await want({ stored: version("v2", { command: [] }), count: 3 });
  expect(pids()).toEqual([]);
});
