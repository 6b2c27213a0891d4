// How a supervisor goes from one version to another.

import { describe, expect, test } from "vitest";
import { JUDGING, serving, stage } from "./stage.ts";

describe("a stored version", () => {
  test("replaces eight slow processes in two batches, and never leaves fewer than eight serving", async () => {
    const { supervisor, version, launcher, pass, served } = await serving({ count: 8 });
    launcher.scripts["v2"] = { startMs: 20_000 };
    supervisor.want({ stored: version("v2") });
    for (let second = 1; second <= 41; second++) {
      await pass(1);
      expect(served().split(" ")).toHaveLength(8);
      if (second === 30) expect(supervisor.status).toMatchObject({ readyCount: 4, isChanging: true });
    }
    expect([served(), launcher.peakCount]).toEqual(["v2 v2 v2 v2 v2 v2 v2 v2", 12]);
  });

  test("starts no more extra processes than maxSurge, and waits only five seconds for one that is slow to stop", async () => {
    const { want, version, launcher, pass } = stage({ count: 3, maxSurge: 1 });
    launcher.scripts["v1"] = { stopMs: 600_000 };
    await want({ stored: version("v1") });
    await want({ stored: version("v2") }, 5.5);
    expect(launcher.releases).toBe("v1 v1 v1 v2");
    await pass(1);
    expect(launcher.releases).toBe("v1 v1 v1 v2 v2");
  });

  test("replaces a failing process first", async () => {
    const { want, version, launcher, pass } = await serving();
    launcher.running[1]!.become("fails");
    await pass(3);
    await want({ stored: version("v2") }, 0.5);
    expect(launcher.running.at(-1)!.launch.number).toBe(2);
  });

  test("that cannot start leaves the old processes alone, and is tried again after 15 s and then 30 s", async () => {
    const { want, version, launcher, pass, pids, supervisor } = await serving();
    launcher.scripts["v2"] = { behavior: "exits" };
    await want({ stored: version("v2") }, 15);
    expect([pids(), launcher.started.length]).toEqual([[1, 2], 3]);
    expect(supervisor.status).toMatchObject({
      target: { id: "v1" },
      refusal: { reason: "a process exited with code 1" },
    });
    await pass(30);
    expect(launcher.started).toHaveLength(4);
    launcher.scripts["v2"] = {};
    await pass(6);
    expect([launcher.releases, supervisor.status.refusal]).toEqual(["v2 v2", undefined]);
  });

  test("is fetched while the old one serves, and a failed fetch is tried again", async () => {
    const { want, version, launcher, pass, supervisor } = await serving();
    launcher.scripts["v2"] = { fetchMs: 5_000, fetchFails: true };
    await want({ stored: version("v2") }, 4);
    expect([launcher.releases, supervisor.status.isFetching]).toEqual(["v1 v1", true]);
    await pass(2);
    expect(supervisor.status).toMatchObject({ isFetching: false, refusal: { output: ["no such tag"] } });
    launcher.scripts["v2"] = { fetchMs: 5_000 };
    await pass(25);
    expect(launcher.releases).toBe("v2 v2");
  });

  test("that is no longer wanted loses its fetch and its starting process", async () => {
    const { want, version, v1, launcher, pids, supervisor } = await serving();
    launcher.scripts["v2"] = { fetchMs: 60_000 };
    launcher.scripts["v3"] = { startMs: 30_000 };
    await want({ stored: version("v2") }, 1);
    await want({ stored: version("v3") }, 1);
    expect(supervisor.status).toMatchObject({ isFetching: false, refusal: undefined });
    await want({ stored: v1 }, 1);
    expect(pids()).toEqual([1, 2]);
  });

  test("with a problem is never started", async () => {
    const { want, version, launcher, supervisor } = await serving();
    await want({ stored: { ...version("v2"), problem: "it is wrong" } }, 60);
    expect([launcher.started.length, supervisor.status.refusal]).toEqual([2, { reason: "it is wrong" }]);
  });

  test("is given up at its third crash, until it has served for a minute", async () => {
    const { want, version, launcher, pass, proven } = await serving({ count: 1 });
    const crash = async (): Promise<void> => {
      launcher.running[0]!.become("exits");
      await pass(3);
    };
    await want({ stored: version("v2") });
    await crash();
    await crash();
    expect(launcher.releases).toBe("v2");
    await crash();
    expect(launcher.releases).toBe("v1");
    await pass(65);
    expect([launcher.releases, proven.length]).toEqual(["v2", 1]);
    await pass(15);
    expect(proven.map(({ id }) => id)).toEqual(["v1", "v2"]);
    for (let count = 0; count < 4; count++) await crash();
    expect(launcher.releases).toBe("v2");
  });

  test("that has only just passed still stays when the next one is broken", async () => {
    const { want, version, launcher, pids } = await serving({ count: 1 });
    await want({ stored: version("v2") });
    launcher.scripts["v3"] = { behavior: "exits" };
    await want({ stored: version("v3") });
    expect(pids()).toEqual([2]);
  });

  test("is tried first after a restart, and the saved version runs in its saved directory if that fails", async () => {
    const saved = { ...stage().version("v1"), directory: "/srv/saved" };
    const { want, version, launcher, proven } = stage({}, saved);
    launcher.scripts["v2"] = { behavior: "exits" };
    await want({ stored: version("v2") }, 5);
    expect(launcher.started[0]!.release).toBe("v2");
    expect(launcher.running.map(({ launch }) => launch.directory)).toEqual(["/srv/saved", "/srv/saved"]);
    expect(proven).toEqual([]);
  });

  test("that keeps crashing is restarted, and not given up for a version that runs no process", async () => {
    const { want, version, launcher, supervisor } = stage({ count: 1 });
    await want({ stored: version("v0", { command: [] }) });
    launcher.scripts["v1"] = { behavior: "exits" };
    await want({ stored: version("v1") });
    expect(supervisor.status).toMatchObject({ target: { id: "v1" }, isCrashLooping: true });
  });
});

describe("a rollback", () => {
  async function harmed(count: number) {
    const scenario = await serving({ count });
    await scenario.want({ stored: scenario.version("v2") }, 70);
    return { ...scenario, back: { stored: { ...scenario.v1, label: "back", isRollback: true } } };
  }

  test("takes the ordinary requests from the harmful version as soon as its first batch serves", async () => {
    const { want, back, launcher, served, overflow, pass } = await harmed(4);
    launcher.scripts["v1"] = { startMs: 20_000 };
    await want(back, 19);
    expect(served()).toBe("v2 v2 v2 v2");
    await pass(2);
    expect([served(), overflow()]).toEqual(["v1 v1", "v2 v2"]);
  });

  test("never returns to the harmful version once one process has passed, however often they crash", async () => {
    const { want, back, launcher, pass, proven } = await harmed(1);
    await want(back, 2);
    expect(proven.at(-1)).toMatchObject({ id: "v1", label: "back" });
    const before = launcher.started.length;
    launcher.scripts["v1"] = { behavior: "exits" };
    launcher.running[0]!.become("exits");
    await pass(120);
    expect(new Set(launcher.started.slice(before).map(({ release }) => release))).toEqual(new Set(["v1"]));
  });

  test("that cannot start leaves the machine what it has", async () => {
    const { want, back, launcher, served, supervisor } = await harmed(2);
    launcher.scripts["v1"] = { behavior: "exits" };
    await want(back);
    expect([served(), supervisor.status.refusal?.reason]).toEqual(["v2 v2", "a process exited with code 1"]);
  });

  test("keeps the processes that still run the earlier version, and forgets the harmful one at once", async () => {
    const { want, version, v1, launcher, pass, pids } = await serving({ maxSurge: 1 });
    launcher.scripts["v2"] = { startMs: 5_000 };
    await want({ stored: version("v2") }, 7);
    await want({ stored: { ...v1, isRollback: true } });
    expect([launcher.releases, pids()[0]]).toEqual(["v1 v1", 2]);
    launcher.scripts["v3"] = { behavior: "exits" };
    await want({ stored: version("v3") });
    await pass(10);
    expect(launcher.releases).toBe("v1 v1");
  });
});

describe("a trial", () => {
  test("goes step by step, adds one process at most, and its commit replaces nothing", async () => {
    const { want, version, v1, launcher, served, route, pids, proven, supervisor } = await serving();
    const trial = { stored: v1, trial: version("v2"), judging: JUDGING };
    launcher.scripts["v2"] = { fetchMs: 3_000 };
    await want({ ...trial, step: "fetch" }, 2);
    expect(supervisor.status.trial).toMatchObject({ id: "v2", step: undefined });
    await want({ ...trial, step: "fetch" });
    expect([launcher.releases, supervisor.status.trial?.step]).toEqual(["v1 v1", "fetch"]);
    await want({ ...trial, step: "start" }, 0.5);
    expect(supervisor.status.trial?.step).toBe("fetch");
    await want({ ...trial, step: "start" });
    expect([served(), supervisor.status.trial?.step]).toEqual(["v1 v1", "start"]);
    expect(route()).toMatchObject({ pair: { share: 0, newPorts: [3], oldPorts: [1, 2] } });
    expect(supervisor.status.processes.at(-1)).toMatchObject({ number: 2, role: "canary" });
    await want({ ...trial, step: "compare" });
    expect(route()).toMatchObject({ pair: { share: 0.25 } });
    expect(supervisor.status.trial).toMatchObject({ step: "compare", output: undefined });
    await want({ ...trial, step: "switch" }, 0.5);
    expect(supervisor.status.trial?.step).toBe("fetch");
    await want({ ...trial, step: "switch" }, 70);
    expect([served(), launcher.releases, supervisor.status.trial?.step]).toEqual(["v2 v2", "v1 v2 v2", "switch"]);
    expect(supervisor.status.processes[1]).toMatchObject({ number: 2, release: "v1", role: "standby" });
    expect([proven.length, launcher.peakCount]).toEqual([1, 3]);
    await want({ stored: trial.trial }, 0.1);
    expect([pids(), proven.at(-1)?.id]).toEqual([[3, 4], "v2"]);
  });

  test("gives its canary no more requests than each old process gets", async () => {
    const { want, version, v1, route } = await serving({ count: 7 });
    await want({ stored: v1, trial: version("v2"), judging: JUDGING, step: "compare" });
    expect(route()).toMatchObject({ pair: { share: 1 / 8 } });
  });

  test("that is rolled back gives all requests to the standbys at once", async () => {
    const { want, version, v1, launcher, served, overflow, pass } = await serving({ count: 3 });
    await want({ stored: v1, trial: version("v2") });
    launcher.scripts["v1"] = { startMs: 20_000 };
    await want({ stored: v1 }, 0.05);
    expect([served(), overflow()]).toEqual(["v1 v1", "v2"]);
    await pass(45);
    expect(launcher.releases).toBe("v1 v1 v1");
  });

  test("of a worker keeps an old worker until it is stored, because a new one may still be booting", async () => {
    const { want, version, v1, launcher } = await serving({ port: "none" });
    await want({ stored: v1, trial: version("v2") }, 120);
    expect(launcher.releases).toBe("v1 v2 v2");
    await want({ stored: version("v2") });
    expect(launcher.releases).toBe("v2 v2");
  });

  test.for(["exits", "fails"] as const)("is given up for good when one process %s", async (behavior) => {
    const { want, version, v1, launcher, pass, supervisor } = await serving();
    const wanted = { stored: v1, trial: version("v2") };
    await want(wanted);
    launcher.running.at(-1)!.become(behavior);
    await pass(10);
    await want(wanted, 120);
    expect([launcher.releases, launcher.started.length]).toEqual(["v1 v1", behavior === "exits" ? 6 : 5]);
    expect(supervisor.status.trial).toMatchObject({
      refusal: expect.stringContaining("a process"),
      output: ["last line of v2"],
    });
    expect(supervisor.status.refusal).toBeUndefined();
  });

  test("that was given up is tried afresh if it is stored after all", async () => {
    const { want, version, v1, launcher } = await serving();
    launcher.scripts["v2"] = { behavior: "exits" };
    await want({ stored: v1, trial: version("v2") });
    launcher.scripts["v2"] = {};
    await want({ stored: version("v2") });
    expect(launcher.releases).toBe("v2 v2");
  });

  test("loses its canary when it falls back to the fetch, and gets one again later", async () => {
    const { want, version, v1, launcher } = await serving();
    const trial = { stored: v1, trial: version("v2"), judging: JUDGING };
    await want({ ...trial, step: "compare" });
    await want({ ...trial, step: "fetch" });
    expect(launcher.releases).toBe("v1 v1");
    await want({ ...trial, step: "compare" });
    expect(launcher.releases).toBe("v1 v1 v2");
  });

  test("that is the first version stops when it is rolled back", async () => {
    const { want, version, launcher } = stage();
    const stored = { ...version("v0"), problem: "there is no release" };
    await want({ stored, trial: version("v1") });
    expect(launcher.releases).toBe("v1 v1");
    await want({ stored });
    expect(launcher.releases).toBe("");
  });

  test("can change the count, and a rollback changes it back", async () => {
    const { want, version, v1, served } = await serving();
    await want({ stored: v1, trial: version("v2", { count: 4 }) });
    expect(served()).toBe("v2 v2 v2 v2");
    await want({ stored: v1 });
    expect(served()).toBe("v1 v1");
  });
});

describe("an exclusive program", () => {
  test("waits for its turn, stops before the next process starts, and holds the turn until that serves", async () => {
    const { want, version, launcher, pass, served, turns, supervisor } = await serving({ count: 1, maxSurge: 0 });
    await want({ stored: version("v2") });
    expect([served(), turns.length, supervisor.status.isChanging]).toEqual(["v1", 1, true]);
    turns[0]!.grant();
    await pass(0.5);
    expect([served(), supervisor.status.isHealthy, turns[0]!.over.aborted]).toEqual(["hold", true, false]);
    await pass(1);
    expect([served(), launcher.peakCount, turns[0]!.over.aborted]).toEqual(["v2", 1, true]);
  });

  test("needs no turn to replace a process that fails its check, and gets no canary", async () => {
    const { want, version, v1, launcher, pass, turns } = await serving({ count: 1, maxSurge: 0 });
    await want({ stored: v1, trial: version("v2"), judging: JUDGING, step: "start" });
    launcher.running[0]!.become("fails");
    await pass(3);
    await want({ stored: version("v2") });
    expect([launcher.releases, launcher.peakCount, turns]).toEqual(["v2", 1, []]);
  });

  test.for([
    { from: { count: 3 }, to: { count: 1, maxSurge: 0 }, after: "v2" },
    { from: { count: 1, maxSurge: 0 }, to: { maxSurge: 1, count: 3 }, after: "v2 v2 v2" },
    { from: { count: 3, maxSurge: 0 }, to: {}, after: "v2 v2 v2" },
  ])("never runs beside another version, when $from becomes $to", async ({ from, to, after }) => {
    const { want, version, launcher, pass, turns } = await serving(from);
    await want({ stored: version("v2", to) });
    expect(launcher.releases).not.toContain("v2");
    turns[0]!.grant();
    await pass(2);
    expect([launcher.releases, launcher.peakCount]).toEqual([after, 3]);
  });
});
