// The release command: the real operations, instances, and supervisors on a manual clock.

import { deployKeys } from "@dister/model/deploys";
import { describe, expect, test } from "vitest";
import * as api from "../src/index.ts";
import { SETTINGS, Site } from "./site.ts";

const settings = { ...SETTINGS, releaseCommand: "migrate" };
const V2 = { release: "v2", settings };
const released = (site: Site): string[] => site.machines.flatMap((machine) => machine.released);
const hasStarted = (site: Site, release: string): boolean =>
  site.machines.some(({ launcher }) => launcher.started.some((one) => one.release === release));
const statusOf = async (site: Site) => api.releaseJobOf(await site.read())?.status;

/** Returns a site that runs `v1`, and a deploy of `v2` whose release command has begun, and takes a minute. */
async function releasing(options: api.DeployOptions = {}) {
  const site = await Site.running(3);
  site.script("v2", { taskMs: 60_000 });
  const running = api.deploy(site.client, { service: "shop", ...V2 }, { ...site.parts, ...options });
  const result = running.catch((error: api.RolloutError) => error);
  await site.until(() => released(site).length > 0);
  await site.pass(2);
  return { site, runner: site.machines.find((one) => one.released.length > 0)!, result: () => site.finish(result) };
}

describe("a deploy", () => {
  test.for([false, true])("runs it once, before any new process, and shows its output; force: %s", async (force) => {
    const outputs: (readonly string[] | undefined)[] = [];
    const { site, result } = await releasing({ force, onProgress: ({ job }) => outputs.push(job?.output) });
    await site.pass(50);
    expect([hasStarted(site, "v2"), outputs.at(-1)]).toEqual([false, ["migrate begins"]]);
    expect(await result()).toMatchObject({ status: force ? "stored" : "done" });
    await site.pass(5);
    expect([released(site), site.runs, outputs.at(-1)]).toEqual([
      ["v2"],
      "v2 v2 | v2 v2 | v2 v2",
      ["migrate begins", "migrate ends"],
    ]);
  });

  test.for([false, true])("changes no process and stores nothing if it fails; force: %s", async (force) => {
    const site = await Site.running();
    site.script("v2", { taskFails: true });
    await expect(site.deploy(V2, { force })).rejects.toThrow(/vm\d: the release command exited with code 1/);
    expect([hasStarted(site, "v2"), await site.history(), await site.problems()]).toEqual([
      false,
      ["v2 - deploy failed", "v1 #1 deploy current"],
      [],
    ]);
  });

  test("does not run it if the fetch fails, or if it is skipped", async () => {
    const site = await Site.running();
    site.machines[1]!.launcher.scripts["v2"] = { fetchMs: 5_000, fetchFails: true };
    await expect(site.deploy(V2)).rejects.toThrow("fetch");
    await site.deploy({ release: "v3", settings }, { releaseCommand: "skip" });
    expect(released(site)).toEqual([]);
  });

  test("runs it although the reply to the claim is lost", async () => {
    const site = await Site.running(1);
    const [machine] = site.machines;
    const onProgress = ({ rollout }: api.RolloutProgress) => {
      if (rollout.stages[api.currentStage(rollout)]!.step === "release") machine!.link.losesReply ??= true;
    };
    await site.deploy(V2, { onProgress });
    expect(released(site)).toEqual(["v2"]);
  });
});

test("no change of variables, restart, or rollback runs it", async () => {
  const site = await Site.running();
  await site.deploy(V2);
  await site.deploy({ release: "v3" });
  await site.deploy({ variables: { A: "2" } });
  await site.finish(api.restart(site.client, "shop", site.parts));
  await site.rollback({ release: "v2" });
  expect(released(site).sort()).toEqual(["v2", "v3"]);
});

describe("with rerun", () => {
  const commit = "a".repeat(40);
  const rerun = { releaseCommand: "rerun" } as const;

  test.for([
    ["a fetch of its commit", { fetch: "get $COMMIT" }],
    ["no fetch", { fetch: undefined }],
    ["the strategy recreate", { fetch: "get $COMMIT", strategy: "recreate" }],
  ] as const)("a deploy of the current release runs the command that was skipped, with %s", async ([, own]) => {
    const site = await Site.running();
    const change = { release: "v2", commit, settings: { ...settings, ...own } };
    await site.deploy(change, { releaseCommand: "skip" });
    const { status, plan } = await site.deploy(change, rerun);
    expect([status, released(site), plan.isRecreate]).toEqual(["done", ["v2"], "strategy" in own]);
  });

  test.for([
    [undefined, "warn"],
    ["rollback", "rollback"],
  ] as const)("and bake: %s, the running bake goes on with the mode %s", async ([bake, mode]) => {
    const site = await Site.running();
    const change = { release: "v2", commit, settings: { ...settings, bake, fetch: "get $COMMIT" } };
    await site.deploy(change, { releaseCommand: "skip" });
    await site.deploy(change, rerun);
    const now = await site.read();
    expect([now.head!.bakeTarget?.release, api.bakeMode(now.head!.bake!, now.bake!)]).toEqual(["v1", mode]);
  });

  test("a change that would not run the command is refused", async () => {
    const site = await Site.running();
    await expect(site.deploy({ release: "v2" }, rerun)).rejects.toThrow("has no release command");
    await site.deploy(V2);
    const advice = "dister deploy shop v2 --rerun-release-command";
    await expect(site.deploy({ variables: { A: "2" } }, rerun)).rejects.toThrow(advice);
    await expect(site.finish(api.restart(site.client, "shop", { ...site.parts, ...rerun }))).rejects.toThrow(advice);
  });
});

test("a deploy with skip ends the doubt about an outcome although it changes nothing", async () => {
  const site = await Site.running();
  const current = { release: "v2", commit: "a".repeat(40), settings: { ...settings, fetch: "get $COMMIT" } };
  const skip = { releaseCommand: "skip" } as const;
  await site.deploy(current, skip);
  site.script("v3", { taskMs: 60_000 });
  const change = { service: "shop", release: "v3", commit: "b".repeat(40) };
  const lost = api.deploy(site.client, change, site.parts).catch(() => undefined);
  await site.until(() => released(site).length > 0);
  site.machines.find((one) => one.released.length > 0)!.reboot();
  await site.finish(lost);
  await site.deploy({ variables: {} }, skip);
  expect(await statusOf(site)).toBe("unknown");
  expect([(await site.deploy(current, skip)).status, await site.problems()]).toEqual(["unchanged", []]);
});

describe("while it runs", () => {
  test("an abort does not end it, a rollback works, and the next deploy waits", async () => {
    const { site, result } = await releasing();
    await site.rollback();
    expect([(await result()).rollout?.status, await statusOf(site)]).toEqual(["aborted", "running"]);
    const waits: string[] = [];
    const options = { ...site.parts, releaseCommand: "rerun", onWait: (line: string) => waits.push(line) } as const;
    const next = api.deploy(site.client, { service: "shop", release: "v3", settings }, options);
    await site.pass(45);
    expect([released(site), waits]).toEqual([
      ["v2"],
      [expect.stringMatching(/release command of v2 is running on vm/)],
    ]);
    expect((await site.finish(next)).status).toBe("done");
  });

  test("its instance keeps serving, and stops only afterwards", async () => {
    const { site, runner } = await releasing();
    const stopped = runner.instance.drain().then(() => runner.instance.stop());
    await site.pass(50);
    expect(runner.runs).toBe("v1 v1");
    await site.finish(stopped);
    expect(await statusOf(site)).toBe("succeeded");
  });

  test("an outage of the cluster does not make it run twice", async () => {
    const { site, result } = await releasing();
    site.cluster.isDown = true;
    await site.pass(70);
    site.cluster.isDown = false;
    expect([await result(), released(site)]).toMatchObject([{ status: "done" }, ["v2"]]);
  });

  test.for([
    ["rerun", ["v2", "v2"]],
    ["skip", ["v2"]],
  ] as const)("its machine dies, and the next deploy needs a decision: %s", async ([releaseCommand, runs]) => {
    const { site, runner, result } = await releasing();
    runner.reboot();
    expect((await result()).rollout?.failure?.reason).toContain("the outcome of the release command is unknown");
    expect(await site.problems()).toEqual([expect.stringMatching(/release command of v2 on vm\d is unknown/)]);
    await expect(site.deploy(V2)).rejects.toThrow("--rerun-release-command or --skip-release-command");
    await site.deploy({ variables: { A: "2" } });
    await site.deploy(V2, { releaseCommand });
    expect([released(site), await site.problems()]).toEqual([runs, []]);
  });

  test("a machine that was only cut off reports the outcome when it is back", async () => {
    const { site, runner, result } = await releasing();
    runner.link.isCut = true;
    await result();
    await site.pass(30);
    expect(await statusOf(site)).toBe("unknown");
    runner.link.isCut = false;
    await site.pass(15);
    expect([await statusOf(site), await site.problems()]).toEqual(["succeeded", []]);
  });
});

describe("at the first deploy", () => {
  async function installed(script: { taskMs?: number; taskFails?: boolean }) {
    const site = new Site();
    await site.deploy({ release: "v1", settings });
    const backup = site.cluster.backUp();
    site.add({ id: "vm1" });
    site.add({ id: "vm2", overrides: { command: "own" } });
    site.script("v1", script);
    await site.pass(5);
    return { site, restore: backup };
  }

  test("one machine runs it, and no machine starts anything before its end, even without the cluster", async () => {
    const { site } = await installed({ taskMs: 30_000 });
    const waiting = site.machines.find((one) => one.released.length === 0)!;
    waiting.link.isCut = true;
    waiting.reboot();
    await site.pass(10);
    expect([released(site), site.runs, await site.problems()]).toEqual([["v1"], " | ", []]);
    waiting.link.isCut = false;
    await site.pass(25);
    expect([released(site), site.runs]).toEqual([["v1"], "v1 v1 | v1 v1"]);
  });

  test.for<[string, (site: Site) => Promise<unknown>]>([
    ["an installation", (site) => api.retryReleaseCommand(site.client, "shop", site.parts)],
    ["the same deploy", (site) => site.deploy({ release: "v1", settings })],
    ["a change of variables", (site) => site.deploy({ variables: { A: "1" } })],
  ])("a failure starts nothing, and %s tries again", async ([, retry]) => {
    const { site } = await installed({ taskFails: true });
    await site.pass(60);
    expect([released(site), site.runs]).toEqual([["v1"], " | "]);
    expect(await site.problems()).toEqual([expect.stringMatching(/^shop does not start v1 \(#1\), because .* code 1/)]);
    site.script("v1", {});
    await retry(site);
    await site.pass(10);
    expect([released(site), site.runs, await site.problems()]).toEqual([["v1", "v1"], "v1 v1 | v1 v1", []]);
    expect(site.cluster.records.has(deployKeys("shop").hold)).toBe(false);
  });

  test("a pending command from a backup does not run again", async () => {
    const { site, restore } = await installed({});
    restore();
    for (const machine of site.machines) machine.reboot();
    await site.pass(30);
    expect([released(site), site.runs, await statusOf(site)]).toEqual([["v1"], "v1 v1 | v1 v1", "unknown"]);
  });
});

test.for([
  [undefined, "warn"],
  ["rollback", "rollback"],
] as const)("with bake: %s, the mode is %s once no old process is left", async ([bake, mode]) => {
  const site = await Site.running();
  await site.deploy({ release: "v2", settings: { ...settings, bake } });
  const now = await site.read();
  expect(api.bakeMode(now.head!.bake!, now.bake!)).toBe(mode);
  site.onTick = () => site.machines[0]!.serve(2, "v2");
  await site.pass(150);
  const expected = mode === "rollback" ? "has rolled back v2" : "may be broken in v2";
  expect(await site.problems()).toContainEqual(expect.stringContaining(expected));
  const oldCount = site.machines[0]!.launcher.started.filter(({ release }) => release === "v1").length;
  expect(oldCount > 2).toBe(mode === "rollback");
});

test("the link to the current release follows a commit and a rollback, and no trial", async () => {
  const site = await Site.running(1);
  const { held } = site.machines[0]!;
  const deploy = await site.deployUntil("switch", { release: "v2" });
  expect(held.linked).toBe("v1");
  await deploy.result();
  await site.pass(1);
  expect(held.linked).toBe("v2");
  await site.rollback();
  expect(held.linked).toBe("v1");
});
