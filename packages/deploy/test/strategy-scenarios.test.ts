// The cases of strategies and continued bakes that `pnpm sim --commands` does not draw.

import { describe, expect, test } from "vitest";
import { abortRollout, accept, deploy, purge, type RolloutError, type Settings, scale } from "../src/index.ts";
import { SETTINGS, Site } from "./site.ts";

const RECREATE: Settings = { ...SETTINGS, strategy: "recreate", processes: { web: { command: "server" } } };

/** Returns a site with one caller, whose calls fail at `v2`. */
async function withCaller(settings: Settings): Promise<Site> {
  const site = await Site.running(2, settings);
  site.onTick = () => {
    for (const machine of site.machines) machine.serve(1, "v2");
  };
  await site.pass(5);
  return site;
}

describe("a version that fails its callers with recreate", () => {
  async function failed(): Promise<Site> {
    const site = await withCaller(RECREATE);
    await expect(site.deploy({ release: "v2" })).rejects.toThrow("POST /orders failed");
    await site.pass(2);
    return site;
  }

  test("stays, also across a reboot without the cluster", async () => {
    const site = await failed();
    expect(await site.problems()).toContainEqual(expect.stringContaining("stays at the failed v2 (#2)"));
    for (const machine of site.machines) {
      machine.link.isCut = true;
      machine.reboot();
    }
    await site.pass(55);
    expect(site.runs).toBe(" | ");
    await site.pass(10);
    expect(site.runs).toBe("v2 | v2");
  });

  test("is not called unchanged, and its failures do not become the baseline", async () => {
    const site = await failed();
    await site.pass(60);
    for (const _attempt of [1, 2])
      await expect(site.deploy({ variables: { A: "1" } })).rejects.toThrow("POST /orders failed");
  });

  test("is undone by a rollback, even after a repair has failed", async () => {
    const site = await failed();
    await expect(site.deploy({ variables: { A: "2" } })).rejects.toThrow("POST /orders failed");
    await site.rollback();
    expect(site.runs).toBe("v1 | v1");
  });

  test("can be accepted", async () => {
    const site = await failed();
    site.onTick = () => {};
    await accept(site.client, "shop", site.parts);
    await site.pass(5);
    expect([site.runs, (await site.read()).alert]).toEqual(["v2 | v2", undefined]);
  });
});

describe("recreate", () => {
  const MIGRATING = { ...RECREATE, releaseCommand: "migrate" };

  /** Returns a site whose release command of `v2` has begun, and takes 100 seconds. */
  async function migrating() {
    const site = await Site.running(2, RECREATE);
    site.script("v2", { taskMs: 100_000 });
    const change = { service: "shop", release: "v2", settings: MIGRATING };
    const result = deploy(site.client, change, site.parts).catch((error: RolloutError) => error);
    await site.until(() => site.machines.some(({ released }) => released.length > 0));
    return { site, result };
  }

  test("holds a request until the new version serves", async () => {
    const site = await Site.running(1, RECREATE);
    const machine = site.machines[0]!;
    const replies: { release: string | undefined }[] = [];
    const health = new Set<boolean>();
    site.script("v2", { taskMs: 5_000 });
    site.onTick = () => {
      replies.push(machine.request({}));
      health.add(machine.instance.supervisor.status.isHealthy);
    };
    const { rollout } = await site.deploy({ release: "v2", settings: MIGRATING });
    expect(rollout!.stages.map(({ step }) => step)).toEqual(["fetch", "stop", "release", "switch"]);
    expect([[...new Set(replies.map(({ release }) => release))], [...health]]).toEqual([["v1", "v2"], [true]]);
  });

  test("makes its instances unhealthy if the release command takes longer than a start", async () => {
    const { site, result } = await migrating();
    await site.pass(70);
    expect((await site.read()).instances.map(({ report }) => report!.isHealthy)).toEqual([false, false]);
    expect([await site.finish(result), site.runs]).toMatchObject([{ status: "done" }, "v2 | v2"]);
  });

  test("starts the code of a rollback only after the release command has ended", async () => {
    const { site } = await migrating();
    const { following } = await site.rollback();
    expect([site.runs, following!.behind[0]!.reason]).toEqual([" | ", expect.stringContaining("of v2 is running")]);
    await site.pass(110);
    expect(site.runs).toBe("v1 | v1");
  });

  test("refuses a local rollback while the release command may be running", async () => {
    const { site } = await migrating();
    site.cluster.isDown = true;
    for (const machine of site.machines) expect(() => machine.rollBackLocally()).toThrow("may still be migrating");
    await site.pass(5);
    expect(site.runs).toBe(" | ");
  });

  async function afterFailedCommand(): Promise<Site> {
    const site = await Site.running(2, RECREATE);
    site.script("v2", { taskFails: true });
    await expect(site.deploy({ release: "v2", settings: MIGRATING })).rejects.toThrow("the release command exited");
    await site.pass(2);
    return site;
  }

  test("refuses to scale after a failed release command, except to no process", async () => {
    const site = await afterFailedCommand();
    await expect(site.finish(scale(site.client, "shop", { web: 2 }, site.parts))).rejects.toThrow("does not start v2");
    const { following } = await site.finish(scale(site.client, "shop", { web: 0 }, site.parts));
    expect(following).toMatchObject({ behind: [], waiting: [] });
  });

  test("reports a scale during the release command only when the processes run", async () => {
    const { site } = await migrating();
    const { following } = await site.finish(scale(site.client, "shop", { web: 2 }, site.parts));
    expect([following!.behind, site.runs]).toEqual([[], "v2 v2 | v2 v2"]);
  });

  test("lets a local rollback start the old code without the cluster, once the release command has ended", async () => {
    const site = await afterFailedCommand();
    site.cluster.isDown = true;
    site.machines[0]!.rollBackLocally();
    await site.pass(5);
    expect(site.runs).toBe("v1 | ");
  });

  test("waits for a worker that takes ten minutes to stop", async () => {
    const site = await Site.running(0, RECREATE);
    site.add({ id: "vm1" }).launcher.scripts["v1"] = { stopMs: 600_000 };
    await site.pass(3);
    expect(await site.deploy({ release: "v2", settings: MIGRATING })).toMatchObject({ status: "done" });
  });

  test("starts nothing after a failed release command, until a change of variables has run it again", async () => {
    const site = await Site.running(2, RECREATE);
    site.script("v2", { taskFails: true });
    await expect(site.deploy({ release: "v2", settings: MIGRATING })).rejects.toThrow("the release command exited");
    await site.pass(100);
    expect([site.runs, site.machines[0]!.held.linked]).toEqual([" | ", "v2"]);
    site.script("v2", {});
    await site.deploy({ variables: { A: "2" } });
    expect([site.runs, await site.problems()]).toEqual(["v2 | v2", []]);
    await site.rollback();
    expect(site.runs).toBe("v1 | v1");
  });

  test("lets no reconcile take a version whose release command has not succeeded", async () => {
    const site = await Site.running(1, RECREATE);
    const restore = site.cluster.backUp();
    site.script("v2", { taskFails: true });
    await expect(site.deploy({ release: "v2", settings: MIGRATING })).rejects.toThrow("the release command exited");
    restore();
    await site.pass(30);
    const outcome = await site.reconcile({ machine: "vm1" }).catch((error: unknown) => error);
    expect([site.runs, outcome]).toMatchObject(["", { code: "DISTER_ERR_RELEASE_COMMAND_UNKNOWN" }]);
    await site.reconcile("cluster");
    expect(site.runs).toBe("v1");
  });

  test("is unhealthy at once after a failed release command, and no rollback can start that release", async () => {
    const site = await Site.running(1, RECREATE);
    site.script("v2", { taskFails: true });
    await expect(site.deploy({ release: "v2", settings: MIGRATING })).rejects.toThrow("the release command exited");
    await site.pass(1);
    expect([site.machines[0]!.instance.supervisor.status.isHealthy, (await site.problems()).length]).toEqual([
      false,
      1,
    ]);
    await site.rollback();
    for (const destination of [{ release: "v2" }, { to: 2 }])
      await expect(site.rollback(destination)).rejects.toThrow("v2 (#2) has never run");
  });

  test("never runs two releases at once, also when a deploy leaves the strategy, or in a rollback", async () => {
    const site = await Site.running(2, RECREATE);
    const seen = new Set<string>();
    site.machines[1]!.launcher.scripts["v2"] = { stopMs: 5_000 };
    site.onTick = () => void seen.add(site.runs);
    await site.deploy({ release: "v2", settings: { ...RECREATE, strategy: "rolling" } });
    site.machines[0]!.disk.isFull = true;
    await site.rollback();
    expect([site.runs, [...seen].filter((runs) => /v1.*v2|v2.*v1/.test(runs))]).toEqual(["v1 | v1", []]);
  });

  test("fails and notifies if a worker crashes during the soak", async () => {
    const processes = { jobs: { command: "worker", protocol: "none" } } as const;
    const site = await Site.running(0, { ...RECREATE, notify: "page-me", processes });
    const machine = site.add({ id: "vm1", type: "jobs", protocol: "none" });
    await site.pass(5);
    const { result } = await site.deployUntil("switch", { release: "v2" });
    machine.launcher.running[0]!.become("exits");
    expect((await result()).rollout).toMatchObject({ status: "failed", isKept: true });
    await site.pass(5);
    expect([site.runs, machine.notified]).toMatchObject(["v2", [{ DISTER_EVENT: "alert" }]]);
  });

  test("is refused while an instance is absent, unless it is forced", async () => {
    const site = await Site.running(1, RECREATE);
    const away = site.add({ id: "vm2" });
    await site.pass(5);
    away.link.isCut = true;
    await site.pass(60);
    await expect(site.deploy({ release: "v2" })).rejects.toMatchObject({ code: "DISTER_ERR_INSTANCE_ABSENT" });
    await site.deploy({ release: "v2" }, { force: true });
    expect(site.runs).toBe("v2 | v1");
    away.link.isCut = false;
    await site.pass(30);
    expect(site.runs).toBe("v2 | v2");
  });

  test("stores nothing if a machine has just been cut off", async () => {
    const site = await Site.running(2, RECREATE);
    site.machines[1]!.link.isCut = true;
    await expect(site.deploy({ release: "v2" })).rejects.toThrow("vm2: it stopped, or lost its connection");
    expect([site.runs, await site.history()]).toEqual(["v1 | v1", ["v2 - deploy failed", "v1 #1 deploy current"]]);
  });

  test("starts nothing while a machine cannot save the new version", async () => {
    const site = await Site.running(2, RECREATE);
    const { disk } = site.machines[1]!;
    const onPlan = () => (disk.isFull = true);
    await expect(site.deploy({ release: "v2" }, { onPlan })).rejects.toThrow(/vm2: .* saved the new one/);
    await expect(site.deploy({ release: "v3" })).rejects.toMatchObject({ code: "DISTER_ERR_DISK" });
    expect(site.runs).toBe(" | ");
    disk.isFull = false;
    await site.pass(10);
    expect(site.runs).toBe("v2 | v2");
  });

  test.for<[string, (site: Site) => Promise<unknown>, true | undefined, string]>([
    ["an abort", (site) => abortRollout(site.client, "shop", site.parts), true, "current"],
    ["a rollback", (site) => site.rollback(), undefined, "rolled back"],
  ])("lists its version once after %s during the soak", async ([, end, isKept, status]) => {
    const site = await Site.running(1, RECREATE);
    const { result } = await site.deployUntil("switch", { release: "v2" });
    await end(site);
    expect([(await result()).rollout?.isKept, site.runs]).toEqual([isKept, isKept ? "v2" : "v1"]);
    expect((await site.history()).slice(-2)).toEqual([`v2 #2 deploy ${status}`, "v1 #1 deploy replaced"]);
  });

  test.for<Settings>([RECREATE, { ...SETTINGS, processes: { web: { command: "server", maxSurge: 0 } } }])(
    "stops first for a change of variables, and rolls it back, with %j",
    async (settings) => {
      const site = await Site.running(1, settings);
      const { launcher } = site.machines[0]!;
      await expect(site.deploy({ variables: { A: "2" } }, { verify: () => false })).rejects.toThrow("verification");
      expect([launcher.running[0]!.launch.spec.variables["A"], launcher.peakCount]).toEqual(["1", 1]);
    },
  );
});

test("rolling fails a version whose last callers have all failed, even if no further caller comes", async () => {
  const site = await withCaller({ ...SETTINGS, strategy: "rolling" });
  site.onTick = () => {};
  const { status } = await site.deployUntil("switch", { release: "v2" });
  site.machines[0]!.serve(5, "v2");
  expect([await status(), site.runs]).toEqual(["failed", "v1 v1 | v1 v1"]);
});

describe("the bake of a release", () => {
  test("keeps the failures of the release out of the baseline during a change of variables", async () => {
    const site = await withCaller(SETTINGS);
    site.onTick = () => {};
    await site.deploy({ release: "v2" });
    await site.deployUntil("compare", { variables: { A: "2" } });
    site.machines[0]!.serve(100, "v2");
    expect(site.machines[0]!.router.save().routes[0]!.requests.baseline).toEqual({ callers: 50 });
  });

  test("goes on if its commit is fetched again", async () => {
    const site = await Site.running(1);
    const code = { release: "v2", commit: "a".repeat(40), settings: { ...SETTINGS, fetch: "build $COMMIT" } };
    await site.deploy(code);
    const { plan } = await site.deploy({ ...code, variables: { A: "2" } });
    expect([plan.changes.release !== undefined, plan.bake?.continuesAgainst]).toEqual([true, "v1 (#1)"]);
  });

  test("goes on after a purge, and keeps no purged value", async () => {
    const site = await Site.running(1);
    await site.deploy({ release: "v2", variables: { A: "2" } });
    await purge(site.client, "shop", site.parts);
    expect((await site.read()).head).toMatchObject({
      bake: { mode: "rollback" },
      bakeTarget: { release: "v1", variables: { A: "2" } },
    });
  });

  test.for([
    ["a release command", { releaseCommand: "migrate" }, {}],
    ["a change of the strategy", {}, { settings: { ...SETTINGS, strategy: "rolling" } }],
  ] as const)("only alerts when it goes on after %s", async ([, settings, change]) => {
    const site = await Site.running(1);
    await site.deploy({ release: "v2", settings: { ...SETTINGS, ...settings } });
    const { plan } = await site.deploy({ variables: { A: "2" }, ...change });
    expect([plan.bake, (await site.read()).head?.bake?.mode]).toEqual([
      { mode: "warn", continuesAgainst: "v1 (#1)" },
      "warn",
    ]);
  });

  test("raises an alert at the third crash", async () => {
    const site = await Site.running(1);
    await site.deploy({ release: "v2" });
    const problemCounts = [];
    for (let count = 0; count < 3; count++) {
      site.machines[0]!.launcher.running[0]!.become("exits");
      await site.clock.pass(120_000, 1_000);
      problemCounts.push((await site.problems()).length);
    }
    expect(problemCounts).toEqual([0, 0, 1]);
  });
});

test("an instance that keeps its own count has not followed a scale", async () => {
  const site = await Site.running(0);
  site.add({ id: "vm1", overrides: { count: 1 } });
  await site.pass(3);
  const { following } = await site.finish(scale(site.client, "shop", { web: 3 }, site.parts));
  expect(following?.behind).toEqual([{ name: "vm1", reason: "keeps the --count of its dister run" }]);
});

test("a deploy names a skipped instance that still serves old code", async () => {
  const site = await Site.running(2);
  Object.assign(site.machines[1]!.launcher.scripts, { v2: { fetchFails: true }, v3: { fetchFails: true } });
  await site.deploy({ release: "v2" }, { force: true });
  expect(await site.deploy({ release: "v3" })).toMatchObject({
    status: "done",
    following: { behind: [{ name: "vm2" }] },
  });
});
