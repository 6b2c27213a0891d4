// What a supervisor does when replacements, canaries, standbys, and fetches meet limits and failures.

import { describe, expect, test } from "vitest";
import { JUDGING, serving, stage } from "./stage.ts";

/** Returns a stage on which `v1` serves, and the wish for a trial of `v2` with a canary. */
async function withTrial(...program: Parameters<typeof serving>) {
  const scenario = await serving(...program);
  return { ...scenario, trial: { stored: scenario.v1, trial: scenario.version("v2"), judging: JUDGING } };
}

describe("extra processes", () => {
  test("are by default half of the count, rounded up", async () => {
    const { want, version, launcher } = await serving({ count: 3 });
    await want({ stored: version("v2") }, 0.5);
    expect(launcher.releases).toBe("v1 v1 v1 v2 v2");
  });

  test("that exceed a lowered maxSurge let no further one start", async () => {
    const { want, version, launcher } = stage({ count: 6 });
    launcher.scripts["v1"] = { stopMs: 60_000 };
    await want({ stored: version("v1") }, 2);
    await want({ stored: version("v2") }, 2);
    await want({ stored: version("v3", { maxSurge: 1 }) }, 0.5);
    expect(launcher.releases).not.toContain("v3");
  });

  test("include one that is stopping, so that a canary waits for room", async () => {
    const { want, version, launcher, pass, trial } = await withTrial({ maxSurge: 1 });
    launcher.scripts["v2"] = { stopMs: 60_000 };
    await want({ ...trial, step: "start" }, 2);
    await want({ ...trial, trial: version("v3"), step: "start" }, 4.9);
    expect(launcher.releases).toBe("v1 v1 v2");
    await pass(0.2);
    expect(launcher.releases).toBe("v1 v1 v2 v3");
  });

  test("include a canary, so that a replacement waits for room", async () => {
    const { want, version, launcher, trial } = await withTrial({ maxSurge: 1 });
    await want({ ...trial, step: "start" }, 2);
    await want({ ...trial, stored: version("v3"), step: "start" }, 2);
    expect(launcher.releases).toBe("v1 v1 v2");
  });
});

describe("a replacement", () => {
  test("follows 5 s after a process was told to stop, without waiting for a check", async () => {
    const { want, version, launcher } = stage({ maxSurge: 1, checkIntervalMs: 100_000 });
    launcher.scripts["v1"] = { stopMs: 60_000 };
    await want({ stored: version("v1") }, 6);
    await want({ stored: version("v2") }, 10.5);
    expect(launcher.releases).toBe("v1 v1 v2 v2");
  });

  test("ends with its slot", async () => {
    const { want, version, launcher } = await serving();
    await want({ stored: version("v2") }, 0.2);
    await want({ stored: version("v2"), count: 0 }, 0.2);
    expect(launcher.releases).toBe("");
  });

  test("that has never worked looks for its directory again, although the old version runs", async () => {
    const { want, version, launcher, pass } = await serving({ count: 1 });
    launcher.scripts["v2"] = { behavior: "exits" };
    await want({ stored: version("v2") }, 0.5);
    launcher.directory = "/srv/mended";
    await pass(16);
    expect(launcher.started[2]!.launch.directory).toBe("/srv/mended");
  });

  test("that is starting is a change, and keeps the version before it from being proven", async () => {
    const { want, version, launcher, proven, supervisor } = await serving({ count: 1 });
    await want({ stored: version("v2") }, 55);
    launcher.scripts["v3"] = { startMs: 30_000 };
    await want({ stored: version("v3") }, 10);
    expect([proven.length, supervisor.status]).toMatchObject([1, { isChanging: true, readyCount: 0 }]);
  });

  test("that answers only with errors is stopped after its start time, and is no restart", async () => {
    const { want, version, launcher, pids, supervisor, logged } = await serving({ count: 1, startTimeoutMs: 3_000 });
    launcher.scripts["v2"] = { behavior: "fails" };
    await want({ stored: version("v2") }, 4);
    expect(pids()).toEqual([1]);
    expect(supervisor.status.processes).toMatchObject([
      { restarts: 0, lastEnd: { reason: expect.stringContaining("did not pass") } },
    ]);
    expect(logged).toContain("giving up on v2 for now");
  });

  test("that keeps failing waits longer each time, but another version starts at once", async () => {
    const { want, version, v1, launcher, supervisor, logged } = await serving({ count: 1 });
    await want({ stored: v1, trial: version("v2") }, 2);
    launcher.running[0]!.become("exits");
    launcher.scripts["v1"] = { behavior: "exits", startMs: 50 };
    await want({ stored: v1, trial: version("v2") }, 0.1);
    await want({ stored: v1 }, 8);
    expect([launcher.started.length, supervisor.status.isCrashLooping]).toEqual([2 + 7, false]);
    expect(logged.join()).not.toContain("giving up");
    await want({ stored: version("v3") }, 0.05);
    expect(launcher.releases).toBe("v2 v3");
  });

  test("takes the slot of an old process that exits", async () => {
    const { want, version, launcher, pass, pids } = await serving({ count: 1 });
    await want({ stored: version("v2") }, 0.2);
    launcher.running[0]!.become("exits");
    await pass(2);
    expect([pids(), launcher.started.length]).toEqual([[2], 2]);
  });

  test("is not waited for if the old process has not passed yet", async () => {
    const { want, version, launcher } = stage({ count: 1 });
    await want({ stored: version("v1") }, 0.2);
    await want({ stored: version("v2") }, 0.2);
    expect(launcher.releases).toBe("v2");
  });

  test("is not needed for a version whose problem is gone", async () => {
    const { want, v1, pids } = await serving();
    await want({ stored: { ...v1, problem: "wrong" } }, 1);
    await want({ stored: { ...v1, label: "again" } }, 3);
    expect(pids()).toEqual([1, 2]);
  });

  test("ends the crash loop of the version before it, and starts at once", async () => {
    const { want, version, launcher, supervisor } = stage({ count: 1 });
    launcher.scripts["v1"] = { behavior: "exits", startMs: 50 };
    await want({ stored: version("v1") }, 8);
    await want({ stored: version("v2") }, 0.05);
    expect([launcher.releases, supervisor.status.isCrashLooping]).toEqual(["v2", false]);
  });
});

describe("a canary", () => {
  test("that is withdrawn leaves the replacement in its slot alone", async () => {
    const { want, version, launcher, pids, trial } = await withTrial({ count: 1, maxSurge: 2 });
    launcher.scripts["v3"] = { startMs: 30_000 };
    await want({ ...trial, stored: version("v3"), step: "start" }, 2);
    await want({ stored: version("v3") }, 1);
    expect(pids()).toEqual([1, 3]);
  });

  test("starts only for a trial with rules, and only when its code is here", async () => {
    const { want, launcher, trial } = await withTrial();
    await want({ ...trial, judging: undefined, step: "start" }, 1);
    launcher.scripts["v3"] = { fetchMs: 5_000 };
    await want({ ...trial, trial: { ...trial.trial, id: "v3", variables: { RELEASE: "v3" } }, step: "start" }, 1);
    expect(launcher.started).toHaveLength(2);
  });

  test.for([
    ["exits", 4],
    ["fails", 3],
  ] as const)("that %s ends its trial, and is no restart", async ([behavior, startedCount]) => {
    const { want, launcher, pass, route, supervisor, trial, logged } = await withTrial();
    await want({ ...trial, step: "compare" }, 2);
    launcher.running[2]!.become(behavior);
    await pass(10);
    expect([launcher.releases, launcher.started.length]).toEqual(["v1 v1", startedCount]);
    expect(route()).toMatchObject({ pair: undefined });
    expect(supervisor.status.processes).toMatchObject([{ restarts: 0 }, { restarts: 0 }]);
    expect(logged).toContain("giving up on v2");
  });

  test("gets no requests before it passes, and an old process that fails is not compared with it", async () => {
    const { want, launcher, pass, route, trial } = await withTrial();
    await want({ ...trial, step: "compare" }, 0.5);
    expect(route()).toMatchObject({ pair: { ...JUDGING, newPorts: [] } });
    launcher.running[0]!.become("fails");
    await pass(3);
    expect(route()).toMatchObject({ pair: { newPorts: [3], oldPorts: [2] } });
  });

  test("stays the only one when the count grows, and stops with the supervisor", async () => {
    const { want, launcher, pass, supervisor, trial } = await withTrial();
    await want({ ...trial, step: "start" }, 2);
    await want({ ...trial, step: "start", count: 4 }, 2);
    expect(launcher.releases).toBe("v1 v1 v2 v1 v1");
    void supervisor.stop();
    await pass(1);
    expect([launcher.releases, launcher.started.length]).toEqual(["", 5]);
  });

  test("moves to a kept slot when the count shrinks", async () => {
    const { want, launcher, trial } = await withTrial();
    await want({ ...trial, step: "start" }, 2);
    await want({ ...trial, step: "start", count: 1 }, 2);
    expect(launcher.running.map(({ launch, release }) => `${launch.number}:${release}`)).toEqual(["1:v1", "1:v2"]);
  });

  test("counts as the new version until it has ended, so that its last pages get the right cookie", async () => {
    const { want, launcher, pass, route, trial } = await withTrial();
    launcher.scripts["v2"] = { stopMs: 5_000 };
    await want(trial, 5);
    const { newPorts } = route().pair!;
    expect(newPorts).toHaveLength(2);
    await want({ ...trial, count: 1 }, 1);
    expect(route().pair).toMatchObject({ newPorts: { length: 1 }, judgedPorts: expect.arrayContaining([...newPorts]) });
    await pass(10);
    expect(route().pair?.judgedPorts).toHaveLength(1);
  });

  test("displaces the replacement of another version in its slot at the switch", async () => {
    const { want, version, launcher, trial } = await withTrial({ count: 1, maxSurge: 2 });
    launcher.scripts["v3"] = { startMs: 30_000 };
    await want({ ...trial, stored: version("v3"), step: "start" }, 2);
    await want({ ...trial, stored: version("v3"), step: "switch" }, 2);
    expect(launcher.releases).toBe("v1 v2");
  });
});

describe("a standby", () => {
  test("takes the requests when another trial displaces the first", async () => {
    const { want, version, served, trial, logged } = await withTrial({ count: 1 });
    await want(trial, 2);
    await want({ ...trial, trial: version("v3") }, 0.2);
    expect([served(), logged]).toEqual(["v1", expect.arrayContaining([expect.stringMatching(/pid 1\) again/)])]);
  });

  test("that fails still takes the slot of a process that has exited", async () => {
    const { want, launcher, pass, pids, served, trial } = await withTrial({ count: 1 });
    await want(trial, 2);
    launcher.running[0]!.become("fails");
    await pass(3);
    launcher.running[1]!.become("exits");
    await pass(0.5);
    expect([pids(), served()]).toEqual([[1, 3], "v1"]);
  });

  test("is the last old process, and serves the assets of the old version", async () => {
    const { want, route, pids, trial } = await withTrial({ maxSurge: 2 });
    await want(trial, 3);
    expect(pids()).toEqual([2, 3, 4]);
    expect(route()).toMatchObject({ ports: [3, 4], pair: { oldPorts: [2], newPorts: [3, 4] } });
  });

  test("is kept from a process that is starting after a crash when the switch comes", async () => {
    const { want, launcher, pass, trial, route } = await withTrial({ count: 1 });
    await want({ ...trial, step: "compare" }, 3);
    launcher.running[0]!.become("exits");
    await pass(0.5);
    await want(trial, 2);
    expect(route()).toMatchObject({ ports: [2], pair: { oldPorts: [3] } });
  });

  test("is not kept from an earlier trial", async () => {
    const { want, version, launcher } = stage({ count: 1 });
    const stored = { ...version("v0"), problem: "there is no release" };
    await want({ stored, trial: version("v1") }, 2);
    await want({ stored, trial: version("v2") }, 2);
    expect(launcher.releases).toBe("v2");
  });

  test("that fails does not displace a serving process at a rollback", async () => {
    const { want, v1, launcher, pass, served, pids, trial } = await withTrial({ count: 1 });
    await want(trial, 2);
    launcher.running[0]!.become("fails");
    await pass(3);
    await want({ stored: v1 }, 0.2);
    expect([served(), pids()]).toEqual(["v2", [2, 3]]);
  });

  test("that exits is not started again, and is no restart", async () => {
    const { want, launcher, pass, supervisor, trial } = await withTrial({ count: 1 });
    await want(trial, 2);
    launcher.running[0]!.become("exits");
    await pass(2);
    expect(supervisor.status.processes).toMatchObject([{ release: "v2", restarts: 0 }]);
  });

  test.for([
    { count: 1, releases: "v2" },
    { count: 0, releases: "" },
  ])("ends with its slot when the count becomes $count", async ({ count, releases }) => {
    const { want, launcher, trial } = await withTrial();
    await want(trial, 4);
    await want({ ...trial, count }, 1);
    expect(launcher.releases).toBe(releases);
  });
});

test("during an ordinary change, old and new processes share the requests", async () => {
  const { want, version, served } = await serving();
  await want({ stored: version("v2") }, 1.5);
  expect(served()).toBe("v2 v1");
});

test("after a rollback, a process of the trial that fails gets no overflow, and a trial without a canary no route", async () => {
  const { want, v1, launcher, pass, route, overflow, trial } = await withTrial({ count: 3, maxSurge: 1 });
  await want({ ...trial, judging: undefined }, 10);
  expect(route()).toMatchObject({ pair: undefined });
  launcher.scripts["v1"] = { startMs: 30_000 };
  await want({ stored: v1 }, 0.1);
  launcher.running.find(({ release }) => release === "v2")!.become("fails");
  await pass(3);
  expect(overflow()).toBe("v2");
});

describe("a trial has not switched", () => {
  test("while its first processes start", async () => {
    const { want, version, supervisor } = stage();
    await want({ stored: { ...version("v0"), problem: "there is no release" }, trial: version("v1") }, 0.5);
    expect(supervisor.status.trial?.step).toBe("fetch");
  });

  test("while its old processes serve in its place", async () => {
    const { want, launcher, supervisor, trial } = await withTrial();
    launcher.scripts["v2"] = { behavior: "exits" };
    await want(trial, 2);
    expect(supervisor.status.trial?.step).toBe("fetch");
  });
});

describe("a fetch", () => {
  test("that fails is tried again although no process runs, until a stop", async () => {
    const { want, version, launcher, logged, supervisor, clock } = stage();
    launcher.scripts["v1"] = { fetchFails: true };
    await want({ stored: version("v1") }, 16);
    expect(logged).toEqual(Array(2).fill(expect.stringContaining("giving up on v1 for now")));
    await supervisor.stop();
    expect(clock.pending).toBe(0);
  });

  test.for([
    { saved: stage().version("v1"), requests: "hold" },
    { saved: undefined, requests: "refuse" },
  ])("at the start lets the proxy $requests requests, depending on a saved version", async ({ saved, requests }) => {
    const { want, version, launcher, served, pass } = stage({}, saved);
    launcher.scripts["v1"] = { fetchMs: 1_000, fetchFails: true };
    await want({ stored: version("v1") }, 0.5);
    expect(served()).toBe(requests);
    await pass(1);
    expect(served()).toBe("refuse");
  });

  test("does not keep requests from the old version, and its failure is logged", async () => {
    const { want, launcher, served, pass, logged, trial } = await withTrial();
    launcher.scripts["v2"] = { fetchMs: 1_000, fetchFails: true };
    await want(trial, 0.5);
    expect(served()).toBe("v1 v1");
    await pass(1);
    expect(logged.at(-1)).toBe("giving up on v2: the fetch exited with code 1");
  });

  test("is aborted and awaited by a stop, and is not blamed for that", async () => {
    const { want, version, launcher, supervisor, clock } = stage();
    launcher.scripts["v1"] = { fetchMs: 60_000, fetchFails: true };
    await want({ stored: version("v1") }, 0.1);
    const stopped = supervisor.stop();
    expect(supervisor.stop()).toBe(stopped);
    expect(await Promise.race([stopped, Promise.resolve("waiting")])).toBe("waiting");
    await stopped;
    expect([supervisor.status.refusal, supervisor.status.isFetching, clock.pending]).toEqual([undefined, false, 0]);
  });
});

describe("the turn of an exclusive program", () => {
  test("is used as soon as it is granted", async () => {
    const { want, version, turns, pass, served } = await serving({ count: 1, maxSurge: 0, checkIntervalMs: 20_000 });
    await want({ stored: version("v2") }, 1);
    turns[0]!.grant();
    await pass(0.05);
    expect(served()).toBe("hold");
  });

  test("is given back when the replacement is no longer wanted", async () => {
    const { want, version, v1, turns, pids, supervisor } = await serving({ count: 1, maxSurge: 0 });
    await want({ stored: version("v2") }, 1);
    await want({ stored: v1 }, 1);
    expect([turns[0]!.over.aborted, pids(), supervisor.status.isChanging]).toEqual([true, [1], false]);
  });

  test("is given back when the old process exits before it", async () => {
    const { want, version, turns, launcher, pass, supervisor } = await serving({ count: 1, maxSurge: 0 });
    await want({ stored: version("v2") }, 1);
    launcher.running[0]!.become("exits");
    await pass(0.3);
    expect([turns[0]!.over.aborted, supervisor.status.isHealthy]).toEqual([true, false]);
  });

  test("counts as a change, and is given back in a crash loop", async () => {
    const { want, version, turns, launcher, pass, supervisor } = await serving({ count: 1, maxSurge: 0 });
    launcher.scripts["v2"] = { behavior: "exits" };
    launcher.scripts["v1"] = { behavior: "exits" };
    await want({ stored: version("v2") }, 1);
    turns[0]!.grant();
    await pass(2.5);
    expect([turns[0]!.over.aborted, supervisor.status.isChanging]).toEqual([false, true]);
    await pass(3);
    expect([turns[0]!.over.aborted, supervisor.status.isHealthy]).toEqual([true, false]);
  });

  test("is needed while any old process passes", async () => {
    const { want, version, turns, launcher, pass, pids } = await serving();
    launcher.running[0]!.become("fails");
    await pass(3);
    await want({ stored: version("v2", { count: 1, maxSurge: 0 }) }, 1);
    expect([turns.length, pids()]).toEqual([1, [1, 2]]);
  });
});
