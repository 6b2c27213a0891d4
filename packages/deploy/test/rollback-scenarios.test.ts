import { describe, expect, test } from "vitest";
import { differencesOf, purge, restart, scale } from "../src/index.ts";
import { SETTINGS, Site } from "./site.ts";

/** Returns a site on which `v2` has replaced `v1`, and has changed a variable and the command. */
async function harmed(machineCount = 2) {
  const site = await Site.running(machineCount);
  const settings = { ...SETTINGS, processes: { web: { command: "renamed", count: 2 } } };
  await site.deploy({ release: "v2", variables: { A: "2" }, settings }, { soak: 0 });
  await site.pass(1);
  return { site, vm1: site.machines[0]!, vm2: site.machines[1]! };
}

const currentOf = async (site: Site) => (await site.read()).head!.current;

describe("a rollback", () => {
  test("reverts the release, the command, and the variables, and a second one changes nothing", async () => {
    const { site, vm1 } = await harmed();
    expect(vm1.held).toEqual({ pinned: "v1", kept: "v2", linked: "v2" });
    const { plan, following } = await site.rollback();
    expect(plan.changes).toMatchObject({
      release: { after: "v1" },
      variables: { changed: ["A"] },
      settings: [{ name: "web.command" }],
    });
    expect([site.runs, following]).toEqual(["v1 v1 | v1 v1", { followed: ["vm1", "vm2"], waiting: [], behind: [] }]);
    expect(vm1.launcher.running[0]!.launch.spec).toMatchObject({ label: "#3", variables: { A: "1" } });
    expect(await site.rollback()).toMatchObject({
      plan: { further: undefined },
      following: { followed: ["vm1", "vm2"] },
    });
    expect(await site.history()).toEqual([
      "v1 #3 rollback current",
      "v2 #2 deploy rolled back",
      "v1 #1 deploy replaced",
    ]);
  });

  test("stays on a sound machine, and names the one that cannot follow (V1)", async () => {
    const { site, vm2 } = await harmed();
    vm2.launcher.scripts["v1"] = { behavior: "exits" };
    const { following } = await site.rollback();
    expect(following?.behind).toEqual([{ name: "vm2", reason: "cannot run v1 (#3): a process exited with code 1" }]);
    await site.pass(10);
    expect(site.runs).toBe("v1 v1 | v2 v2");
  });

  test("goes on when its command ends at once, and holds across a start without the cluster (V2)", async () => {
    const { site, vm1 } = await harmed();
    site.script("v1", { startMs: 20_000 });
    const ending = new AbortController();
    const { following } = await site.rollback({ signal: ending.signal, onFollowing: () => ending.abort() });
    expect(following?.behind.map(({ name }) => name)).toEqual(["vm1", "vm2"]);
    site.cluster.isDown = true;
    vm1.reboot();
    await site.pass(45);
    expect([site.runs, vm1.launcher.started.length]).toEqual(["v1 v1 | v1 v1", 2]);
  });

  test("of eight processes that need 20 s each ends within 50 s (V3)", async () => {
    const { site } = await harmed(1);
    await site.finish(scale(site.client, "shop", { web: 8 }, site.parts));
    site.script("v1", { startMs: 20_000 });
    const startMs = site.clock.nowMs();
    expect((await site.rollback()).following?.followed).toEqual(["vm1"]);
    expect([site.runs.includes("v2"), site.clock.nowMs() - startMs < 50_000]).toEqual([false, true]);
  });

  test("goes past a restart, also one that has failed (V4)", async () => {
    const { site } = await harmed(1);
    await site.finish(restart(site.client, "shop", { ...site.parts, soak: 0 }));
    await expect(site.finish(restart(site.client, "shop", { ...site.parts, verify: () => false }))).rejects.toThrow(
      "verification",
    );
    await site.rollback();
    expect(site.runs).toBe("v1 v1");
    await site.finish(restart(site.client, "shop", { ...site.parts, soak: 0 }));
    expect((await site.rollback()).plan.version).toBeUndefined();
  });

  test("during a restart only aborts that, also if it is repeated", async () => {
    const { site } = await harmed(1);
    const restarting = restart(site.client, "shop", site.parts).catch(() => undefined);
    await site.pass(3);
    expect((await site.rollback()).plan.aborts?.kind).toBe("restart");
    await site.finish(restarting);
    expect([(await site.rollback()).plan.version, site.runs]).toEqual([undefined, "v2 v2"]);
  });

  test("after a deploy whose command has died stays, says how to go further, and keeps that command from coming back (V5)", async () => {
    const { site } = await harmed(1);
    const { link, status } = await site.deployUntil("switch", { release: "v3" });
    link.isCut = true;
    await site.pass(12);
    const { plan } = await site.rollback();
    expect([plan.version, plan.aborts, plan.further?.command]).toEqual([
      undefined,
      undefined,
      "dister rollback shop v1",
    ]);
    link.isCut = false;
    expect([await status(), site.runs]).toEqual(["interrupted", "v2 v2"]);
  });

  test.for([
    { destination: {}, runs: "v2 v2" },
    { destination: { release: "v1" }, runs: "v1 v1" },
  ])("to $destination during a deploy aborts that, and ends with $runs", async ({ destination, runs }) => {
    const { site } = await harmed(1);
    const { status } = await site.deployUntil("switch", { release: "v3" });
    expect((await site.rollback(destination)).plan.aborts?.release).toBe("v3");
    expect([site.runs, await status()]).toEqual([runs, "aborted"]);
    await site.rollback();
    expect(site.runs).toBe(runs);
  });

  test("to a release keeps today's variables, and one to a number restores them", async () => {
    const { site } = await harmed(0);
    await site.rollback({ release: "v1" });
    expect(await currentOf(site)).toMatchObject({
      release: "v1",
      variables: { A: "2" },
      settings: SETTINGS,
      restores: 1,
    });
    expect((await site.rollback()).plan.further?.command).toBe("dister rollback shop --to 1");
    for (const _ of ["first", "repeated"]) await site.rollback({ to: 1 });
    await site.rollback({ release: "v1" });
    expect(await currentOf(site)).toMatchObject({ number: 4, variables: { A: "1" } });
  });

  test("never chooses a version that was rolled back", async () => {
    const { site } = await harmed(0);
    await site.rollback();
    await site.deploy({ release: "v3" });
    await site.rollback();
    expect([(await currentOf(site)).release, (await site.rollback()).plan.further]).toEqual(["v1", undefined]);
    await site.deploy({ settings: { ...SETTINGS, cwd: "/wrong/$RELEASE" } });
    await site.rollback();
    await site.deploy({ release: "v4" });
    await site.rollback({ release: "v1" });
    expect((await currentOf(site)).settings.cwd).toBe("/srv/$RELEASE");
  });

  test("that runs twice at once, or loses its reply, stores one version", async () => {
    const { site } = await harmed(0);
    site.link.losesReply = true;
    await Promise.all([site.rollback(), site.rollback()]);
    expect((await currentOf(site)).number).toBe(3);
  });

  test("names an absent machine, which follows later", async () => {
    const { site, vm2 } = await harmed();
    vm2.link.isCut = true;
    expect((await site.rollback()).following).toMatchObject({ followed: ["vm1"], behind: [{ name: "vm2" }] });
    vm2.link.isCut = false;
    await site.pass(5);
    expect(site.runs).toBe("v1 v1 | v1 v1");
  });

  test("names a machine whose restored processes fail their check", async () => {
    const { site, vm1 } = await harmed(1);
    await site.rollback();
    vm1.launcher.running[0]!.become("fails");
    await site.pass(3);
    expect((await site.rollback()).following?.behind[0]?.reason).toContain("its check fails: status 503");
  });

  test("refuses what does not exist, fails at once without a majority, and a dry run stores nothing", async () => {
    await expect(new Site().rollback()).rejects.toMatchObject({ code: "DISTER_ERR_SERVICE_NOT_FOUND" });
    await expect((await Site.running(0)).rollback()).rejects.toThrow("v1 (#1) is the first version");
    const { site } = await harmed(0);
    await expect(site.rollback({ to: 9 })).rejects.toThrow("shop has no version #9");
    await expect(site.rollback({ release: "1" })).rejects.toThrow("write --to 1");
    await expect(site.rollback({ release: "v1", to: 1 })).rejects.toThrow("not both");
    expect([(await site.rollback({ dryRun: true })).plan.version?.number, (await currentOf(site)).number]).toEqual([
      3, 2,
    ]);
    site.cluster.isDown = true;
    await expect(site.rollback()).rejects.toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
  });
});

describe("a purge", () => {
  test("erases earlier variables in the cluster and on the machines, and leaves the release as the rollback target", async () => {
    const { site, vm1 } = await harmed(1);
    await site.deploy({ variables: { A: "new-password" } }, { soak: 0 });
    const lost = await site.finish(purge(site.client, "shop", site.parts));
    await site.pass(1);
    const everything = JSON.stringify([...site.cluster.records.values()].map(({ value }) => value)) + vm1.disk.text;
    expect([lost.map(({ number }) => number), /"A\\*":\\*"\d/.test(everything)]).toEqual([[1, 2], false]);
    await expect(site.rollback()).rejects.toThrow("a purge has erased their earlier values");
    await expect(site.rollback({ to: 1 })).rejects.toThrow('run "dister rollback shop v1"');
    await site.rollback({ release: "v1" });
    expect(vm1.launcher.running[0]!.launch.spec.variables).toEqual({ A: "new-password", RELEASE: "v1" });
  });

  test("after a deploy still lets a rollback restore the release, and is refused during a rollout", async () => {
    const { site } = await harmed(1);
    await site.finish(purge(site.client, "shop", site.parts));
    await site.rollback();
    expect(await currentOf(site)).toMatchObject({ release: "v1", variables: { A: "2" } });
    await site.deployUntil("compare", { release: "v3" });
    await expect(purge(site.client, "shop")).rejects.toMatchObject({ code: "DISTER_ERR_LOCK_HELD" });
  });
});

describe("a local rollback (V6)", () => {
  async function rolledBackLocally() {
    const scenario = await harmed();
    scenario.site.cluster.isDown = true;
    scenario.vm1.rollBackLocally();
    await scenario.site.pass(5);
    return scenario;
  }

  test("answers each request at once, also while the earlier version starts slowly", async () => {
    const { site, vm1 } = await harmed(1);
    site.script("v1", { startMs: 5_000 });
    site.cluster.isDown = true;
    const answers = new Set<string | undefined>();
    site.onTick = () => answers.add(vm1.request({}).release);
    vm1.rollBackLocally();
    await site.until(() => vm1.runs === "v1 v1");
    await site.pass(10);
    expect([...answers]).toEqual(["v2", "v1"]);
  });

  test("needs no majority, is safe to repeat, and holds across a reboot and the return of the cluster", async () => {
    const { site, vm1 } = await rolledBackLocally();
    expect([site.runs, vm1.disk.order, JSON.parse(vm1.disk.text).outcome.result]).toEqual([
      "v1 v1 | v2 v2",
      undefined,
      "done",
    ]);
    expect(vm1.rollBackLocally().version).toBeUndefined();
    vm1.reboot();
    await site.pass(3);
    site.cluster.isDown = false;
    await site.pass(30);
    expect([site.runs, await site.problems()]).toEqual([
      "v1 v1 | v2 v2",
      ["shop on vm1 keeps v1 (#1), but the cluster has v2 (#2)"],
    ]);
  });

  test("refuses all changes and starts nothing on a fresh machine, until a person takes the machine's version", async () => {
    const { site } = await rolledBackLocally();
    site.cluster.isDown = false;
    await site.pass(2);
    site.add({ id: "vm3" });
    const { client, parts } = site;
    const changes = [
      () => site.deploy({ release: "v3" }),
      () => site.rollback(),
      () => scale(client, "shop", { web: 1 }),
      () => purge(client, "shop", parts),
    ];
    for (const change of changes) await expect(change()).rejects.toThrow("the cluster's version on vm1");
    await site.pass(5);
    expect(site.runs).toBe("v1 v1 | v2 v2 | ");
    expect(differencesOf(await site.read()).machines).toMatchObject([
      { name: "vm1", changes: { release: { after: "v1" } } },
    ]);
    await expect(site.reconcile({ machine: "vm2" })).rejects.toThrow("Choose one of: vm1");
    await site.reconcile({ machine: "vm1" });
    expect([site.runs, site.machines[0]!.launcher.started.length, await site.problems()]).toEqual([
      "v1 v1 | v1 v1 | v1 v1",
      6,
      [],
    ]);
    expect((await site.rollback()).plan.version).toBeUndefined();
    await expect(site.reconcile("cluster")).rejects.toThrow("nothing to decide");
  });

  test("ends when a person takes the cluster's version", async () => {
    const { site } = await rolledBackLocally();
    site.cluster.isDown = false;
    await site.pass(2);
    await site.reconcile("cluster");
    expect([site.runs, await site.problems()]).toEqual(["v2 v2 | v2 v2", []]);
  });

  test("is not overruled by a decision that did not know of it", async () => {
    const { site, vm2 } = await rolledBackLocally();
    vm2.link.isCut = true;
    vm2.rollBackLocally();
    site.cluster.isDown = false;
    await site.pass(2);
    await site.reconcile("cluster");
    vm2.link.isCut = false;
    await site.pass(10);
    expect([site.runs, (await site.problems()).length]).toEqual(["v2 v2 | v1 v1", 1]);
  });

  test("needs no decision if the cluster has gone back to the same version", async () => {
    const { site, vm1 } = await harmed();
    vm1.link.isCut = true;
    vm1.rollBackLocally();
    await site.rollback();
    vm1.link.isCut = false;
    await site.pass(3);
    expect([await site.problems(), (await site.deploy({ release: "v3" }, { soak: 0 })).rollout?.warnings]).toEqual([
      [],
      [],
    ]);
  });

  test("during a deploy only ends that trial, and the deploy fails when the cluster is back", async () => {
    const { site, vm1 } = await harmed(1);
    const { result } = await site.deployUntil("switch", { release: "v3" });
    site.cluster.isDown = true;
    expect(vm1.rollBackLocally().version).toBeUndefined();
    await site.pass(5);
    expect(site.runs).toBe("v2 v2");
    site.cluster.isDown = false;
    expect((await result()).rollout?.failure?.reason).toBe("it was rolled back on that machine");
  });

  test("that was ordered while dister run was stopped never starts the harmful version", async () => {
    const { site, vm1 } = await harmed(1);
    vm1.crash();
    vm1.rollBackLocally({ release: "v1" });
    vm1.boot();
    await site.pass(3);
    expect(vm1.launcher.started.map(({ launch }) => launch.spec.variables)).toEqual(
      [1, 2].map(() => ({ A: "2", RELEASE: "v1" })),
    );
  });
});

describe("a restore (V8)", () => {
  test("changes no machine, until a person takes a machine's version with its counts", async () => {
    const site = await Site.running(2);
    const restore = site.cluster.backUp();
    await site.deploy({ release: "v2" }, { soak: 0 });
    await site.deploy({ release: "v3" }, { soak: 0 });
    await site.finish(scale(site.client, "shop", { web: 1 }, site.parts));
    restore();
    await site.pass(30);
    expect([site.runs, (await site.problems())[0]]).toEqual([
      "v3 | v3",
      "shop on vm1 keeps v3 (#3), but the cluster was restored to v1 (#1)",
    ]);
    await site.reconcile({ machine: "vm2" });
    expect([site.runs, (await site.history())[0]]).toEqual(["v3 | v3", "v3 #4 reconcile current"]);
    await site.rollback();
    expect(site.runs).toBe("v2 | v2");
  });

  test("ends by itself once all machines report the restored version", async () => {
    const { site, vm2 } = await harmed();
    vm2.link.isCut = true;
    site.cluster.backUp()();
    await site.pass(10);
    await expect(site.rollback()).rejects.toThrow("vm2 did not confirm");
    expect(await site.problems()).toContain(
      "the cluster was restored from old data, and vm2 did not confirm its version of shop",
    );
    vm2.link.isCut = false;
    await site.pass(10);
    await site.rollback();
    expect([site.runs, await site.problems()]).toEqual(["v1 v1 | v1 v1", []]);
  });

  test("does not take an unlisted machine with a later version back, even after the others have gone on", async () => {
    const site = await Site.running(1);
    const restore = site.cluster.backUp();
    const [vm1] = site.machines;
    await site.deploy({ release: "v2" }, { soak: 0 });
    await site.pass(1);
    vm1!.link.isCut = true;
    restore();
    site.cluster.instances.clear();
    for (const release of ["v7", "v8", "v9"]) await site.deploy({ release });
    vm1!.link.isCut = false;
    await site.pass(10);
    expect([site.runs, await site.problems()]).toEqual([
      "v2 v2",
      ["shop on vm1 keeps v2 (#2), but the cluster has v9 (#4)"],
    ]);
  });

  test("ends the deploy that was running in the backup", async () => {
    const site = await Site.running(1);
    const { status } = await site.deployUntil("switch", { release: "v2" });
    site.cluster.backUp()();
    expect(await status()).toBe("interrupted");
    await site.pass(10);
    expect([site.runs, (await site.history())[0]]).toEqual(["v1 v1", "v2 - deploy interrupted"]);
  });

  test.for(["empty", "damaged"])("is like a cluster whose records are %s", async (how) => {
    const { site } = await harmed(1);
    if (how === "empty") site.cluster.records.clear();
    else await site.client.txn({ then: [{ op: "put", key: "@deploy/shop/now/head", value: '{"history":1}' }] });
    await site.pass(10);
    expect([site.runs, await site.problems()]).toEqual([
      "v2 v2",
      ["shop on vm1 keeps v2 (#2), but the cluster has no version"],
    ]);
    await site.reconcile({ machine: "vm1" });
    expect([(await currentOf(site)).release, await site.problems()]).toEqual(["v2", []]);
  });
});

describe("a machine", () => {
  test("that cannot fetch the current version is outdated, gets few callers, and blocks nobody (V9)", async () => {
    const site = await Site.running(2);
    const vm2 = site.machines[1]!;
    vm2.crash();
    vm2.launcher.scripts["v2"] = { fetchFails: true };
    await site.deploy({ release: "v2" }, { soak: 0 });
    vm2.boot();
    await site.pass(5);
    expect([site.runs, await site.problems()]).toEqual([
      "v2 v2 | v1 v1",
      ["shop on vm2 cannot run v2 (#2): the fetch exited with code 1"],
    ]);
    expect(site.cluster.instances.get("shop/vm2")).toMatchObject({ state: "warning", weight: 1 });
    expect((await site.deploy({ variables: { A: "2" } }, { soak: 0 })).rollout?.warnings?.[0]).toContain(
      "skipped vm2 (outdated)",
    );
    vm2.launcher.scripts["v2"] = {};
    await site.pass(20);
    expect([site.runs, await site.problems(), site.cluster.instances.get("shop/vm2")?.weight]).toEqual([
      "v2 v2 | v2 v2",
      [],
      200,
    ]);
  });

  test("whose disk is full says so, and saves the version later (V10)", async () => {
    const site = await Site.running(1);
    const vm1 = site.machines[0]!;
    vm1.disk.isFull = true;
    await site.deploy({ release: "v2" }, { soak: 0 });
    expect(await site.problems()).toEqual(["shop on vm1 cannot save its state: no space left"]);
    vm1.disk.isFull = false;
    await site.pass(1.5);
    expect(await site.problems()).toEqual([]);
    site.cluster.isDown = true;
    vm1.reboot();
    await site.pass(2);
    expect(site.runs).toBe("v2 v2");
  });

  test("keeps the order of a local rollback until its effect is saved", async () => {
    const { site, vm1 } = await harmed(1);
    vm1.rollBackLocally();
    vm1.disk.isFull = true;
    await site.pass(5);
    vm1.reboot();
    await site.pass(3);
    expect(site.runs).toBe("v1 v1");
  });

  test("does not go back to the harmful version for a node that is behind", async () => {
    const { site, vm1 } = await harmed(1);
    const stale = new Map(site.cluster.records);
    await site.rollback();
    site.cluster.records = stale;
    vm1.reboot();
    await site.pass(10);
    expect([site.runs, vm1.launcher.started.length, await site.problems()]).toEqual(["v1 v1", 2, []]);
  });

  test("waits for its first release, and for the cluster if it has saved nothing", async () => {
    const site = new Site();
    site.cluster.isDown = true;
    const vm1 = site.add({ id: "vm1", overrides: { command: ["server"], cwd: "/srv/$RELEASE" } });
    await site.pass(3);
    site.cluster.isDown = false;
    await site.pass(3);
    expect(vm1.log).toEqual([
      expect.stringContaining("waiting for the cluster"),
      expect.stringContaining("waiting for the first release"),
    ]);
    const { status } = await site.deployUntil("switch", { release: "v1" });
    await site.rollback();
    expect([await status(), site.runs]).toEqual(["aborted", ""]);
    await site.deploy({ release: "v1" });
    expect(site.runs).toBe("v1");
  });

  test("reports a crash loop", async () => {
    const site = await Site.running(1);
    site.script("v1", { behavior: "exits" });
    site.machines[0]!.launcher.running[0]!.become("exits");
    await site.pass(5);
    expect(await site.problems()).toEqual(["shop on vm1 keeps crashing: the last process exited with code 1"]);
  });
});
