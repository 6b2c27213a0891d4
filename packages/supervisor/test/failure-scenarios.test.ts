// How a supervisor counts, reports, and survives the failures of its processes.

import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { Supervisor } from "../src/index.ts";
import { invariantChecker, ScriptedLauncher } from "../src/testing.ts";
import { serving, stage } from "./stage.ts";

test("a process is reported with its version and its times, and an empty slot with its last failure", async () => {
  const { want, version, launcher, pass, supervisor, clock, logged } = stage();
  const now = () => new Date(clock.wallMs()).toISOString();
  const startedAt = now();
  await want({ stored: { ...version("v1"), label: "#1" } }, 2);
  launcher.running[0]!.become("exits");
  launcher.running[1]!.become("fails");
  await pass(0.05);
  expect(supervisor.status.processes).toEqual([
    { number: 1, state: "waiting", restarts: 1, lastEnd: { reason: "exited with code 1", at: now() } },
    {
      number: 2,
      state: "serving",
      pid: 2,
      version: "#1",
      release: "v1",
      directory: "/srv/first",
      startedAt,
      restarts: 0,
    },
  ]);
  expect(logged.filter((line) => line.startsWith("process 1 (pid 1)"))).toEqual(
    ["starts with #1 at port 1", "passes its check", "exited with code 1", "has stopped"].map((part) =>
      expect.stringContaining(part),
    ),
  );
});

test("a program that cannot be run is refused with the launcher's reason, and leaves no process", async () => {
  const { want, version, launcher, supervisor } = await serving({ count: 1 });
  launcher.start = () => Promise.reject(new Error("no such file"));
  await want({ stored: version("v2") }, 1);
  expect(supervisor.status.refusal?.reason).toBe("a process could not start: no such file");
  expect(supervisor.status.processes).toMatchObject([{ pid: 1 }]);
});

test("the exit of a process that was asked to stop is no failure", async () => {
  const { want, version, launcher, pass, supervisor } = await serving({ count: 1 });
  await want({ stored: version("v2") }, 2);
  launcher.started[0]!.become("exits");
  await pass(1);
  expect(supervisor.status.processes).toMatchObject([{ restarts: 0, lastEnd: undefined }]);
});

test("a first process that answers only with errors keeps running, and gets the requests", async () => {
  const { want, version, launcher, served, pids, supervisor, logged } = stage({ count: 1, startTimeoutMs: 3_000 });
  launcher.scripts["v1"] = { behavior: "fails" };
  await want({ stored: version("v1") }, 10);
  expect([served(), pids(), supervisor.status.readyCount]).toEqual(["v1", [1], 0]);
  expect(logged.join()).not.toMatch(/giving up|fails its check/);
});

test("checks that fail now and then never give up a stored version, but restart its minute of proof", async () => {
  const { want, version, launcher, pass, pids, proven } = await serving({ count: 1 });
  await want({ stored: version("v2") }, 30);
  for (let round = 0; round < 4; round++) {
    launcher.running[0]!.become("fails");
    await pass(3);
    launcher.running[0]!.become("works");
    await pass(2);
  }
  await pass(55);
  expect([pids(), proven.length]).toEqual([[2], 1]);
  await pass(5);
  expect(proven).toHaveLength(2);
});

test("requests prefer a busy process to one with errors, and that to a starting one", async () => {
  const { launcher, pass, route } = await serving({ count: 3 });
  const [erring, busy, exiting] = launcher.running;
  erring!.become("fails");
  busy!.become("hangs");
  await pass(7);
  expect(route()).toMatchObject({ ports: [3] });
  launcher.scripts["v1"] = { startMs: 30_000 };
  exiting!.become("exits");
  await pass(1);
  expect(route()).toMatchObject({ ports: [2] });
  busy!.become("exits");
  await pass(1);
  expect(route()).toMatchObject({ ports: [1] });
  erring!.become("exits");
  await pass(1);
  expect(route().kind).toBe("hold");
});

test("the time without an answer starts again when a check passes", async () => {
  const { launcher, pass, pids } = await serving({ count: 1, hangTimeoutMs: 13_000 });
  for (let round = 0; round < 3; round++) {
    launcher.running[0]!.become("hangs");
    await pass(7);
    launcher.running[0]!.become("works");
    await pass(7);
  }
  expect(pids()).toEqual([1]);
});

test("a pause of the machine does not use up the start time of a process", async () => {
  const { want, version, launcher, clock, pass, pids } = stage({ count: 1 });
  launcher.scripts["v1"] = { startMs: 601_000 };
  await want({ stored: version("v1") }, 0.2);
  clock.pause(600_000);
  await pass(2);
  expect(pids()).toEqual([1]);
});

test("the delay before a restart begins at 0.1 s and doubles", async () => {
  const { want, version, launcher, pass } = stage({ count: 1 });
  launcher.scripts["v1"] = { behavior: "exits", startMs: 50 };
  await want({ stored: version("v1") }, 0.05);
  const stepsOfStarts: number[] = [];
  for (let step = 1; launcher.started.length < 5; step++) {
    const before = launcher.started.length;
    await pass(0.05);
    if (launcher.started.length > before) stepsOfStarts.push(step);
  }
  expect(stepsOfStarts.slice(1).map((step, at) => 50 * (step - stepsOfStarts[at]!) - 50)).toEqual([200, 400, 800]);
});

test("one slot in a crash loop makes a crash loop, and closes no port while another slot starts", async () => {
  const { want, version, launcher, pass, supervisor, served } = stage({ count: 1 });
  launcher.scripts["v1"] = { behavior: "exits", startMs: 50 };
  await want({ stored: version("v1") }, 2);
  launcher.scripts["v1"] = { startMs: 30_000 };
  await want({ stored: version("v1"), count: 2 }, 0.1);
  await pass(0.1);
  expect([supervisor.status.isCrashLooping, served()]).toEqual([true, "hold"]);
});

test.for([
  { reason: "it has worked", count: 1, seconds: 2 },
  { reason: "another process uses it", count: 2, seconds: 0.2 },
])("a version keeps its directory after a crash if $reason", async ({ count, seconds }) => {
  const { want, version, launcher, pass } = stage({ count });
  await want({ stored: version("v1") }, seconds);
  launcher.directory = "/srv/second";
  launcher.running[0]!.become("exits");
  await pass(0.5);
  expect(launcher.started[count]!.launch.directory).toBe("/srv/first");
});

test("a surplus process that exits is not started again", async () => {
  const { want, v1, launcher, pass } = await serving();
  launcher.scripts["v1"] = { startMs: 10_000 };
  launcher.running[0]!.become("exits");
  await pass(0.5);
  await want({ stored: v1, count: 1 }, 0.1);
  launcher.running[0]!.become("exits");
  await pass(1);
  expect(launcher.started).toHaveLength(3);
});

test("one serving process makes a supervisor healthy, and a surplus one is not counted as ready", async () => {
  const { want, v1, launcher, pass, supervisor } = await serving({ checkIntervalMs: 10_000 });
  launcher.scripts["v1"] = { startMs: 10_000 };
  launcher.running[0]!.become("exits");
  await pass(0.5);
  await want({ stored: v1, count: 1 }, 0.1);
  expect(supervisor.status).toMatchObject({ isHealthy: true, readyCount: 0, detectionMs: 20_000 });
});

test("a version without a command is proven at once, and a new label is announced without a restart", async () => {
  const { want, version, proven } = await serving();
  const idle = (release: string) => version(release, { command: [] });
  await want({ stored: idle("v2") }, 0.1);
  await want({ stored: { ...idle("v2"), label: "again" } }, 0.1);
  await want({ stored: { ...idle("v3"), label: "again" } }, 0.1);
  await want({ stored: idle("v3"), trial: idle("v4") }, 0.1);
  await want({ stored: idle("v4") }, 0.1);
  expect(proven.map(({ id, label }) => `${id} ${label}`)).toEqual([
    "v1 v1",
    "v2 v2",
    "v2 again",
    "v3 again",
    "v3 v3",
    "v4 v4",
  ]);
});

test("while the count is 0, only a rollback is proven", async () => {
  const { want, version, proven } = await serving();
  await want({ stored: version("v2"), count: 0 }, 90);
  await want({ stored: { ...version("v0"), isRollback: true }, count: 0 }, 0.1);
  expect(proven.map(({ id }) => id)).toEqual(["v1", "v0"]);
});

test("each change of state is announced, and an exclusive program needs no turns on a machine of its own", async () => {
  const clock = new ManualClock();
  const launcher = new ScriptedLauncher(clock);
  const seen = new Set<string>();
  const onChange = (): void => {
    for (const { state, pid } of supervisor.status.processes) if (pid !== undefined) seen.add(`${pid} ${state}`);
  };
  const supervisor = new Supervisor({ clock, launcher, log() {}, onChange, onPass: invariantChecker() });
  for (const release of ["v1", "v2"]) {
    supervisor.want({ stored: stage().version(release, { count: 1, maxSurge: 0 }) });
    await clock.pass(2_000, 50);
  }
  expect([...seen]).toEqual(["1 starting", "1 serving", "1 draining", "1 stopping", "2 starting", "2 serving"]);
  void supervisor.stop();
  await clock.pass(50, 50);
  expect(clock.pending).toBe(0);
});

test("requests wait for the restart of the only process, and are refused once the supervisor stops", async () => {
  const { launcher, pass, served, supervisor } = await serving({ count: 1 });
  launcher.running[0]!.become("exits");
  await pass(0.05);
  expect(served()).toBe("hold");
  void supervisor.stop();
  expect(served()).toBe("refuse");
});

test("a process that is stopped during its check does not come back into use", async () => {
  const { launcher, pass, supervisor, logged } = await serving({ count: 1 });
  launcher.running[0]!.become("hangs");
  await pass(2);
  await supervisor.stop();
  expect(logged.join()).not.toContain("fails its check");
});

test("a process that answered with errors for its whole start time still gets its time to hang", async () => {
  const { want, version, launcher, pass, pids } = stage({ count: 1, startTimeoutMs: 30_000 });
  launcher.scripts["v1"] = { behavior: "fails" };
  await want({ stored: version("v1") }, 30.5);
  launcher.running[0]!.become("hangs");
  await pass(10);
  expect(pids()).toEqual([1]);
});

test("a process that stops beyond the count is reported without restarts", async () => {
  const { want, version, launcher, supervisor } = stage({ count: 1 });
  launcher.scripts["v1"] = { stopMs: 5_000 };
  await want({ stored: version("v1") }, 2);
  await want({ stored: version("v1"), count: 0 }, 0.1);
  expect(supervisor.status.processes).toMatchObject([{ state: "stopping", restarts: 0 }]);
});
