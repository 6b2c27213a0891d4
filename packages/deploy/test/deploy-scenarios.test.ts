import { describe, expect, test } from "vitest";
import {
  abortRollout,
  currentStage,
  deploy,
  type RolloutProgress,
  restart,
  type Settings,
  scale,
  type VerifiedStage,
} from "../src/index.ts";
import { SETTINGS, Site } from "./site.ts";

const V2 = { release: "v2" };
const v2With = (settings: Partial<Settings>) => ({ ...V2, settings: { ...SETTINGS, ...settings } });
const WITH_WORKER = {
  ...SETTINGS,
  processes: { ...SETTINGS.processes, mailer: { command: "mail", protocol: "none" } },
} as const;
const failed = (failure: object) => ({ code: "DISTER_ERR_ROLLOUT", rollout: { status: "failed", failure } });

describe("a good deploy", () => {
  test("goes through its stages, soaks each, and is stored last", async () => {
    const site = await Site.running(2);
    const soaksMs = new Map<string, number>();
    const onProgress = ({ rollout, soakedMs }: RolloutProgress): void => {
      const { step, instances } = rollout.stages[currentStage(rollout)] ?? {};
      if (rollout.phase === "soaking" && instances?.length) soaksMs.set(`${step} ${instances.join()}`, soakedMs);
    };
    const head = () => site.cluster.records.get("@deploy/shop/now/head")!.modifyIndex;
    const before = head();
    site.onTick = () =>
      site.runs.includes("v2") && site.cluster.records.has("@deploy/shop/now/trial") && expect(head()).toBe(before);
    const { status, plan, rollout } = await site.deploy(V2, { onProgress, message: "why" });
    expect([...soaksMs.keys()]).toEqual(["compare vm1,vm2", "switch vm1", "switch vm2"]);
    for (const ms of soaksMs.values()) expect(ms).toBeGreaterThanOrEqual(5_800);
    expect([status, rollout?.stages]).toEqual(["done", plan.stages]);
    expect(plan.stages.map(({ step, instances }) => `${step} ${instances?.join()}`).slice(0, 3)).toEqual([
      "fetch vm1,vm2",
      "start vm1",
      "start vm2",
    ]);
    expect([rollout?.warnings, plan.bake]).toEqual([
      [expect.stringContaining("got no requests")],
      { mode: "rollback" },
    ]);
    await site.pass(1);
    expect([site.runs, site.machines[0]!.launcher.started.length]).toEqual(["v2 v2 | v2 v2", 4]);
    expect((await site.read()).head).toMatchObject({
      current: { number: 2, author: "alice", message: "why", variables: { A: "1" } },
    });
    expect([...site.cluster.records.keys()].filter((key) => key.includes("trial"))).toEqual([]);
  });

  test("changes the release, the command, and the check of all process types together", async () => {
    const site = await Site.running(1, WITH_WORKER);
    const worker = site.add({ id: "vm1", type: "mailer", protocol: "none" });
    await site.pass(3);
    const processes = { ...WITH_WORKER.processes, web: { command: ["other", "server"], check: "/up", count: 3 } };
    const { plan } = await site.deploy({ ...V2, settings: { ...SETTINGS, processes } });
    await site.pass(1);
    expect(plan.changes.settings.map(({ name }) => name)).toEqual(["web.command", "web.count", "web.check"]);
    expect([site.runs, worker.launcher.peakCount]).toEqual(["v2 v2 v2 | v2", 2]);
    const { program } = site.machines[0]!.launcher.running[0]!.launch.spec;
    expect(program).toMatchObject({ command: ["other", "server"], check: { type: "http", path: "/up" } });
    await site.deploy({ settings: SETTINGS });
    await site.pass(1);
    expect([site.runs, await site.problems()]).toEqual(["v2 v2 | ", []]);
  });

  test("of eight processes that need 50 s each does not time out, because progress is counted in processes", {
    tags: "slow",
  }, async () => {
    const site = await Site.running(1, {
      ...SETTINGS,
      strategy: "rolling",
      processes: { web: { command: "server", count: 8, maxSurge: 1 } },
    });
    site.script("v2", { startMs: 50_000 });
    expect((await site.deploy(V2)).rollout?.warnings).toEqual([expect.stringContaining("got no requests")]);
  });

  test("waits for a fetch that takes longer than a stage may", async () => {
    const site = await Site.running(1);
    site.script("v2", { fetchMs: 30_000 });
    expect((await site.deploy(v2With({ stageTimeout: 10_000 }))).status).toBe("done");
  });

  test("includes a machine that starts meanwhile, and skips one in maintenance or dead", async () => {
    const site = await Site.running(3);
    await site.client.services.setMode({ name: "shop", id: "vm2", mode: "maintenance" });
    site.machines[2]!.crash();
    const { result } = await site.deployUntil("switch", V2);
    site.add({ id: "vm4" });
    const { rollout } = await result();
    expect(rollout?.stages.filter(({ step }) => step === "switch").flatMap(({ instances }) => instances)).toEqual([
      "vm1",
      "vm4",
    ]);
    expect(rollout?.warnings?.at(-1)).toContain("skipped vm2 (maintenance), vm3 (absent)");
    await site.pass(5);
    expect(site.machines[1]!.runs).toBe("v2 v2");
  });

  test("repairs a broken instance in the first switch, without a canary there", async () => {
    const site = await Site.running(2);
    for (const process of site.machines[1]!.launcher.running) process.become("fails");
    await site.pass(3);
    const { stages } = (await site.deploy(V2)).rollout!;
    const added = (step: string) => stages.filter((stage) => stage.step === step).flatMap(({ instances }) => instances);
    expect([added("compare"), added("switch")]).toEqual([["vm1"], ["vm2", "vm1"]]);
  });

  test("lets exclusive instances take turns, each drained for its turn", async () => {
    const site = await Site.running(2, {
      ...SETTINGS,
      stages: ["100%"],
      processes: { web: { command: "server", maxSurge: 0 } },
    });
    const states = new Set<string>();
    site.onTick = () => states.add([...site.cluster.instances.values()].map(({ state }) => state).join());
    await site.deploy(V2);
    expect([site.runs, [...states].sort()]).toEqual([
      "v2 | v2",
      ["draining,passing", "passing,draining", "passing,passing"],
    ]);
  });

  test("is verified at the new version after the start, during each soak, and at its end", async () => {
    const site = await Site.running(1);
    const calls: VerifiedStage[] = [];
    await site.deploy(V2, { verify: (stage) => calls.push(stage) });
    expect(calls.map(({ stage }) => stage)).toEqual([2, 4, 4, 5, 5]);
    expect(calls[0]).toMatchObject({
      instances: [{ name: "vm1", address: "vm1.invalid:3000" }],
      signal: { aborted: true },
    });
  });

  test("is verified although its release is already current", async () => {
    const site = await Site.running(1);
    const change = { release: "v2", commit: "a".repeat(40), settings: { ...SETTINGS, fetch: "get $COMMIT" } };
    await site.deploy(change, { force: true });
    expect((await site.deploy(change)).status).toBe("unchanged");
    await expect(site.deploy(change, { verify: () => false })).rejects.toThrow("the verification failed");
  });
});

describe("a bad deploy is rolled back", () => {
  test("if its canary crashes, before a second machine tries it", async () => {
    const site = await Site.running(2);
    site.script("v2", { behavior: "exits" });
    const failure = { instance: "vm1", reason: "a process exited with code 1", output: ["last line of v2"] };
    await expect(site.deploy(V2)).rejects.toMatchObject({
      ...failed(failure),
      following: { followed: ["vm1"], behind: [] },
    });
    expect([site.runs, site.machines[1]!.launcher.started.length]).toEqual(["v1 v1 | v1 v1", 2]);
    expect(await site.history()).toEqual(["v2 - deploy failed", "v1 #1 deploy current"]);
  });

  test("if one fetch fails, before any process starts", async () => {
    const site = await Site.running(2);
    site.machines[1]!.launcher.scripts["v2"] = { fetchFails: true };
    await expect(site.deploy(V2)).rejects.toMatchObject(failed({ instance: "vm2", output: ["no such tag"] }));
    expect(site.machines[0]!.launcher.started).toHaveLength(2);
  });

  test("if its requests fail", async () => {
    const site = await Site.running(1);
    site.onTick = () => site.machines[0]!.serve(5, "v2");
    const failure = { reason: expect.stringContaining("POST /orders failed for"), output: ["last line of v2"] };
    await expect(site.deploy(V2)).rejects.toMatchObject(failed(failure));
    expect(site.machines[0]!.launcher.started).toHaveLength(3);
  });

  test("if it gets fewer requests than were demanded", async () => {
    const site = await Site.running(1);
    await expect(site.deploy(v2With({ minRequests: 5 }))).rejects.toThrow("at least 5 are required");
    site.onTick = () => site.machines[0]!.serve(1);
    expect((await site.deploy(v2With({ minRequests: 5 }))).status).toBe("done");
  });

  test("if a process fails late in the soak after the switch, and the command waits until the old ones are back", async () => {
    const site = await Site.running(2);
    const { status } = await site.deployUntil("switch", V2);
    await site.pass(3.5);
    site.machines[0]!.launcher.running.at(-1)!.become("fails");
    expect([await status(), site.runs]).toEqual(["failed", "v1 v1 | v1 v1"]);
  });

  test("if the old version becomes unhealthy beside the canary for ten seconds", async () => {
    const site = await Site.running(1);
    const { result } = await site.deployUntil("compare", V2);
    for (const process of site.machines[0]!.launcher.running.slice(0, 2)) process.become("fails");
    expect(await result()).toMatchObject(
      failed({ reason: expect.stringContaining("became unhealthy beside the canary") }),
    );
  });

  test.for([
    { verify: () => false, reason: "it returned false" },
    { verify: () => Promise.reject(new Error("no login")), reason: "no login" },
    { verify: () => new Promise(() => {}), reason: "no result within 2 min" },
  ])("if its verification says: $reason", async ({ verify, reason }) => {
    const site = await Site.running(1);
    await expect(site.deploy(V2, { verify })).rejects.toMatchObject(
      failed({ reason: `the verification failed: ${reason}` }),
    );
  });

  test("if it makes no progress", async () => {
    const site = await Site.running(1);
    site.script("v2", { startMs: 50_000 });
    await expect(site.deploy(v2With({ stageTimeout: 10_000 }))).rejects.toThrow(
      "did not become healthy with the change within 10 s",
    );
  });

  test("if a machine that has switched dies, however short the rest of the soak is", async () => {
    const site = await Site.running(1);
    const { result } = await site.deployUntil("switch", V2);
    await site.pass(4.5);
    site.machines[0]!.crash();
    expect(await result()).toMatchObject({
      ...failed({ reason: "it stopped, or lost its connection to the cluster" }),
      following: { behind: [{ name: "vm1" }] },
    });
  });

  test("if its dister run restarts, which never comes back with the trial", async () => {
    const site = await Site.running(1);
    const { result } = await site.deployUntil("switch", V2);
    site.machines[0]!.reboot();
    expect(await result()).toMatchObject(failed({ reason: "its dister run was restarted" }));
    await site.pass(2);
    expect(site.runs).toBe("v1 v1");
  });

  test("if it changes the protocol, which a forced deploy does by opening the instance again", async () => {
    const site = await Site.running(1);
    const change = { settings: { ...SETTINGS, processes: { web: { command: "server", protocol: "tcp" } } } } as const;
    await expect(site.deploy(change)).rejects.toThrow("only a deploy with --force");
    await site.deploy({ settings: { ...change.settings, stageTimeout: 1_000 } }, { force: true });
    expect(await site.machines[0]!.instance.outgrown).toBe("tcp");
  });

  test("by its signal, and by another program", async () => {
    const site = await Site.running(1);
    const ending = new AbortController();
    const first = await site.deployUntil("switch", V2, { signal: ending.signal });
    ending.abort();
    expect(await first.status()).toBe("aborted");
    const second = await site.deployUntil("switch", V2);
    await abortRollout(site.client, "shop", site.parts);
    expect(await second.result()).toMatchObject({
      rollout: { status: "aborted", failure: { reason: "aborted by alice" } },
    });
    expect([site.runs, (await site.read()).head?.current.number]).toEqual(["v1 v1", 1]);
    await expect(abortRollout(site.client, "shop")).rejects.toThrow("no rollout of shop is running");
  });

  test("when its command dies, and the next deploy waits for that by itself", async () => {
    const site = await Site.running(1);
    const { link, status } = await site.deployUntil("switch", V2);
    link.isCut = true;
    expect((await site.deploy({ release: "v3" })).status).toBe("done");
    link.isCut = false;
    expect(await status()).toBe("interrupted");
    expect(await site.history()).toEqual(["v3 #2 deploy current", "v2 - deploy interrupted", "v1 #1 deploy replaced"]);
  });
});

describe("an outage", () => {
  test.for(["compare", "switch"] as const)(
    "of 20 s during the %s only pauses a deploy, and is no soak",
    async (step) => {
      const site = await Site.running(2);
      const { status } = await site.deployUntil(step, V2);
      site.cluster.isDown = true;
      await site.pass(20);
      // Nobody could stop a canary now, so it stops by itself.
      expect(site.machines[0]!.runs).toBe(step === "compare" ? "v1 v1" : "v1 v2 v2");
      site.cluster.isDown = false;
      await site.pass(3);
      const { rollout } = (await site.read()).rollouts[0]!;
      expect(rollout.stages[currentStage(rollout)]).toMatchObject({ step, size: step === "switch" ? "1" : "100%" });
      expect(await status()).toBe("done");
      if (step === "switch") expect(site.machines[0]!.launcher.started).toHaveLength(4);
    },
  );

  test("of the command alone rolls back the change, and the stages begin again when the command is back", async () => {
    const site = await Site.running(1);
    const { link, status } = await site.deployUntil("switch", V2);
    link.isCut = true;
    await site.pass(15);
    expect([site.runs, (await site.history())[0]]).toEqual(["v1 v1", "v2 - deploy interrupted"]);
    link.isCut = false;
    expect(await status()).toBe("done");
  });

  test.for([
    { what: "of more than two minutes", seconds: 130, jumpMs: 0 },
    { what: "on a laptop that was closed", seconds: 15, jumpMs: 3_600_000 },
  ])("$what ends the deploy", async ({ seconds, jumpMs }) => {
    const site = await Site.running(1);
    const { link, status } = await site.deployUntil("switch", V2);
    link.isCut = true;
    await site.pass(seconds);
    site.clock.jumpWall(jumpMs);
    link.isCut = false;
    expect([await status(), site.runs]).toEqual(["interrupted", "v1 v1"]);
  });

  test("that loses the reply to the commit stores one version, and says so", async () => {
    const site = await Site.running(1);
    const { link, status } = await site.deployUntil("switch", v2With({ stages: ["100%"] }));
    link.losesReply = true;
    expect([await status(), link.losesReply, (await site.history()).length]).toEqual(["done", false, 2]);
  });
});

describe("without a rollout", () => {
  test("a version is stored only if there is no instance at all, or by force", async () => {
    const site = await Site.running(1);
    site.machines[0]!.link.isCut = true;
    await site.pass(16);
    await expect(site.deploy(V2)).rejects.toThrow("no instance of shop can try the change: vm1 is absent");
    expect(await site.deploy(V2, { force: true })).toMatchObject({
      status: "stored",
      following: { behind: [{ name: "vm1" }] },
    });
    site.machines[0]!.link.isCut = false;
    await site.pass(5);
    expect(site.runs).toBe("v2 v2");
  });

  test("a deploy fails if its instances are listed, but none answers", async () => {
    const site = await Site.running(1);
    site.machines[0]!.link.isCut = true;
    await expect(site.deploy(V2)).rejects.toThrow("no instance is left to try the change");
  });

  test("the same content and a dry run make no version, but a restart does", async () => {
    const site = await Site.running(1);
    expect(await site.deploy({ settings: SETTINGS, variables: { A: "1" } })).toMatchObject({
      status: "unchanged",
      following: { followed: ["vm1"] },
    });
    expect(await site.deploy(V2, { dryRun: true })).toMatchObject({
      status: "planned",
      plan: { version: { number: 2 } },
    });
    expect(site.machines[0]!.launcher.started).toHaveLength(2);
    await site.finish(restart(site.client, "shop", site.parts));
    expect([await site.history(), site.machines[0]!.launcher.started.length]).toEqual([
      ["v1 #2 restart current", "v1 #1 deploy replaced"],
      4,
    ]);
  });

  test("a second deploy is refused while the first is alive", async () => {
    const site = await Site.running(1);
    const { status } = await site.deployUntil("compare", V2, { soak: 60_000 });
    await expect(site.deploy({ release: "v3" })).rejects.toMatchObject({ code: "DISTER_ERR_LOCK_HELD" });
    expect(await status()).toBe("done");
  });

  test("the last 50 versions stay, and changes that race lose no variable", { tags: "slow" }, async () => {
    const site = new Site();
    const edits = Array.from({ length: 55 }, (_, at) => ({ service: "shop", variables: { [`V${at}`]: "1" } }));
    await site.finish(Promise.all(edits.map((edit) => deploy(site.client, edit, site.parts))));
    const { versions, head } = await site.read();
    expect([versions.length, versions[0]!.number, Object.keys(head!.current.variables).length]).toEqual([50, 6, 55]);
  });

  test("a release is fetched under a new id, and a change of variables keeps that id", async () => {
    const site = new Site();
    for (const change of [{ release: "v1", settings: SETTINGS }, { variables: { A: "2" } }, V2])
      await site.deploy(change);
    const [first, second, third] = (await site.read()).versions;
    expect([first!.fetchId, second!.fetchId, third!.fetchId]).toEqual(
      [first, first, third].map((one) => one!.runId.slice(0, 8)),
    );
  });

  test.for([
    [{ release: "../x" }, {}, "the name of a release"],
    [{ variables: { RELEASE: "v2" } }, {}, "only a deploy changes it"],
    [{ variables: { "A B": "1" } }, {}, "the name of a variable"],
    [{ variables: { A: "x".repeat(200_000) } }, {}, "at most 131072 characters"],
    [{ variables: { A: "2" }, secret: ["B"] }, {}, "B should be sealed"],
    [{ variables: { A: "2" }, secret: ["A"] }, {}, "shop has no key pair"],
    [{ settings: { processes: { Web: { command: "x" } } } }, {}, "settings.processes.Web: the name of a process type"],
    [V2, { soak: 1_000 }, "the soak must be 0, or at least 6 s"],
    [V2, { soak: -1 }, "soak must be a duration"],
    [v2With({ responseTimeout: 600_000 }), {}, "response-timeout can be at most"],
    [V2, { message: "x".repeat(2_000) }, "message"],
  ] as const)("wrong input %# changes nothing", async ([change, options, message]) => {
    const site = await Site.running(1);
    await expect(site.deploy(change, options)).rejects.toThrow(message);
    expect(await site.history()).toHaveLength(1);
  });

  test("a release for a mistyped name is refused", async () => {
    await expect(new Site().deploy(V2)).rejects.toMatchObject({ code: "DISTER_ERR_SERVICE_NOT_FOUND" });
  });

  test("the plan warns of overrides, of types that run nowhere, and of a directory without the release", async () => {
    const site = await Site.running(0, { ...WITH_WORKER, cwd: "/srv" });
    const { launcher } = site.add({ id: "vm1", overrides: { command: ["own"], checkCommand: "true" } });
    await site.pass(3);
    expect(launcher.running[0]!.launch.spec.program).toMatchObject({
      command: ["own"],
      count: 2,
      checkIntervalMs: 10_000,
    });
    expect((await site.deploy(V2, { dryRun: true, soak: 0 })).plan.warnings).toEqual([
      "the command line of dister run on vm1 overrides these settings: command, check-command",
      "no machine runs the process type mailer",
      expect.stringContaining("cwd does not contain $RELEASE"),
    ]);
    expect(await site.problems()).toEqual(["the process type mailer of shop runs nowhere"]);
  });
});

describe("scale", () => {
  const scaled = (site: Site, counts: Record<string, number | undefined>) =>
    site.finish(scale(site.client, "shop", counts, site.parts));

  test("replaces no process, changes the weight, and outlasts deploys, rollbacks, and a start without the cluster", async () => {
    const site = await Site.running(1);
    const [vm1] = site.machines;
    expect((await scaled(site, { web: 4 })).following).toMatchObject({ followed: ["vm1"] });
    expect([vm1!.launcher.running.map(({ pid }) => pid), site.cluster.instances.get("shop/vm1")?.weight]).toEqual([
      [1, 2, 3, 4],
      400,
    ]);
    await site.deploy(V2);
    await site.rollback();
    vm1!.link.isCut = true;
    vm1!.reboot();
    await site.pass(3);
    expect(site.runs).toBe("v1 v1 v1 v1");
    vm1!.link.isCut = false;
    await site.pass(3);
    await scaled(site, { web: undefined });
    expect(site.runs).toBe("v1 v1");
  });

  test("to 0 takes a port out of use, but a worker stays healthy", async () => {
    const site = await Site.running(1, WITH_WORKER);
    site.add({ id: "vm1", type: "mailer", protocol: "none" });
    await site.pass(3);
    await scaled(site, { web: 0, mailer: 0 });
    expect([site.runs, (await site.read()).instances.map(({ state }) => state)]).toEqual([
      " | ",
      ["critical", "passing"],
    ]);
  });

  test("refuses an unknown type, a count out of range, and two exclusive processes", async () => {
    const site = await Site.running(0, { processes: { web: { command: "server", port: 8_000 } } });
    await expect(scaled(site, { wbe: 2 })).rejects.toThrow("shop has no process type wbe. Its types are web");
    await expect(scaled(site, { web: 257 })).rejects.toThrow("the count of web");
    await expect(scaled(site, { web: 2 })).rejects.toThrow("web has a fixed port");
  });
});
