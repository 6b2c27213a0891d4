// The cases of strategies and continued bakes that `pnpm sim --commands` does not draw.

import { describe, expect, test } from "vitest";
import { abortRollout, accept, purge, type RolloutError, type Settings, scale } from "../src/internal.ts";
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

describe("recreate", () => {
  async function halted(): Promise<Site> {
    const site = await withCaller(RECREATE);
    await expect(site.deploy({ release: "v2" })).rejects.toThrow("POST /orders failed");
    await site.pass(2);
    return site;
  }

  test("halts a version that fails its callers, also across a reboot without the cluster", async () => {
    const site = await halted();
    expect(await site.problems()).toContainEqual(expect.stringContaining("still runs the failed v2 (#2)"));
    for (const machine of site.machines) {
      machine.link.isCut = true;
      machine.reboot();
    }
    await site.pass(5);
    expect(site.runs).toBe("v2 | v1");
  });

  test("does not call a halted version unchanged, or get used to its failures", async () => {
    const site = await halted();
    await site.pass(60);
    await expect(site.deploy({ variables: { A: "1" } })).rejects.toThrow("POST /orders failed");
    await site.pass(5);
    expect(site.runs).toBe("v2 | v1");
    await site.rollback();
    expect(site.runs).toBe("v1 | v1");
  });

  test("lets a person accept a halted version for all instances", async () => {
    const site = await halted();
    site.onTick = () => {};
    await accept(site.client, "shop", site.parts);
    await site.pass(5);
    expect([site.runs, (await site.read()).alert]).toEqual(["v2 | v2", undefined]);
  });

  test("halts after a failed verification too", async () => {
    const site = await Site.running(1, RECREATE);
    const { rollout } = await site
      .deploy({ release: "v2" }, { verify: () => false })
      .catch((error: RolloutError) => error);
    await site.pass(5);
    expect([rollout?.isHalted, site.runs]).toEqual([true, "v2"]);
  });

  test.for<Settings>([RECREATE, { ...SETTINGS, processes: { web: { command: "server", strategy: "recreate" } } }])(
    "holds for a change of variables, with %j",
    async (settings) => {
      const site = await Site.running(1, settings);
      const { plan } = await site.deploy({ variables: { A: "2" } });
      expect([plan.strategies, site.machines[0]!.launcher.peakCount]).toEqual([{ web: "recreate" }, 1]);
    },
  );
});

describe("a rollout with recreate that does not finish", () => {
  async function switched(settings = RECREATE) {
    const site = await Site.running(2, settings);
    const caller = new AbortController();
    const rollout = await site.deployUntil("switch", { release: "v2" }, { signal: caller.signal });
    const seen = new Set<string>();
    site.onTick = () => void seen.add(site.runs.split(" | ")[0]!);
    return { site, first: site.machines[0]!, caller, seen, ...rollout };
  }

  async function cutOff(site: Site, links: readonly { isCut: boolean }[], meanwhile = () => {}): Promise<void> {
    for (const link of links) link.isCut = true;
    meanwhile();
    await site.pass(90);
    for (const link of links) link.isCut = false;
  }

  const ENDS: Record<string, (rollout: Awaited<ReturnType<typeof switched>>) => unknown> = {
    "Ctrl-C": ({ caller }) => caller.abort(),
    "rollout abort": ({ site }) => abortRollout(site.client, "shop", site.parts),
    "the end of its lease": ({ site, link }) => cutOff(site, [link]),
    "the loss of the machine": ({ site, first }) => cutOff(site, [first.link]),
    "a reboot": ({ first }) => first.reboot(),
    "a reboot without the cluster": ({ site, link, first }) => cutOff(site, [link, first.link], () => first.reboot()),
  };

  test.for(Object.keys(ENDS))("never starts the old code again after %s", async (end) => {
    const rollout = await switched();
    const { site, seen, result } = rollout;
    await ENDS[end]!(rollout);
    expect((await result()).rollout?.isHalted).toBe(true);
    await site.pass(40);
    expect([site.runs, seen.has("v1")]).toEqual(["v2 | v1", false]);
    expect(await site.problems()).toContainEqual(expect.stringContaining("v2 (#2)"));
    expect(await site.history()).toEqual(["v2 #2 deploy current", "v1 #1 deploy replaced"]);
  });

  test.for<[string, (site: Site) => Promise<unknown>, string, string]>([
    ["a rollback", (site) => site.rollback(), "v1 | v1", "rolled back"],
    ["accept", (site) => accept(site.client, "shop", site.parts), "v2 | v2", "current"],
    ["the same deploy", (site) => site.deploy({ release: "v2" }), "v2 | v2", "replaced"],
    ["a repair", (site) => site.deploy({ release: "v3" }), "v3 | v3", "replaced"],
  ])("is ended by %s after its command was killed", async ([, decide, runs, status]) => {
    const { site, link, seen } = await switched();
    link.isCut = true;
    await site.pass(40);
    await decide(site);
    await site.pass(5);
    expect([site.runs, seen.has("v1"), await site.problems()]).toEqual([runs, runs === "v1 | v1", []]);
    expect((await site.history()).slice(-2)).toEqual([`v2 #2 deploy ${status}`, "v1 #1 deploy replaced"]);
  });

  test("halts again if the same deploy is repeated and aborted", async () => {
    const { site, caller, result } = await switched();
    caller.abort();
    await result();
    await site.deployUntil("switch", { release: "v2" });
    await site.until(() => site.runs === "v2 | v2");
    await abortRollout(site.client, "shop", site.parts);
    await site.pass(20);
    expect(site.runs).toBe("v2 | v2");
  });

  test("goes back only where the version fails its check", async () => {
    const { site, seen, result } = await switched();
    site.machines[1]!.launcher.scripts["v2"] = { behavior: "fails" };
    await result();
    await site.pass(20);
    expect([site.runs, seen.has("v1")]).toEqual(["v2 | v1", false]);
  });

  test("does not go back because a further machine cannot fetch the release", async () => {
    const { site, seen, result } = await switched();
    site.add({ id: "vm3" }).launcher.scripts["v2"] = { fetchMs: 100, fetchFails: true };
    expect((await result()).rollout?.isHalted).toBe(true);
    await site.pass(20);
    expect(seen.has("v1")).toBe(false);
  });

  test("keeps the release that has proved to work while its machine was cut off", async () => {
    const { site, link, first } = await switched();
    await cutOff(site, [link, first.link], () => first.reboot());
    await site.pass(40);
    expect(first.held.kept).toBe("v2");
  });

  test("does not spread a first version", async () => {
    const site = new Site();
    for (const id of ["vm1", "vm2"]) site.add({ id, overrides: { command: ["server"] } });
    await site.pass(5);
    await site.deployUntil("switch", { release: "v1", settings: RECREATE });
    await abortRollout(site.client, "shop", site.parts);
    await site.pass(20);
    expect(site.machines.map(({ runs }) => runs === "v1")).toEqual([true, false]);
  });

  test("goes back if a rollback aborts it", async () => {
    const { site, result } = await switched();
    await site.rollback();
    expect([(await result()).rollout?.isHalted, site.runs]).toEqual([undefined, "v1 | v1"]);
  });

  test("goes back with auto-rollback", async () => {
    const { site, link } = await switched({ ...RECREATE, autoRollback: true });
    link.isCut = true;
    await site.pass(40);
    expect(site.runs).toBe("v1 | v1");
  });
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
    const site = await Site.running(1, { ...SETTINGS, fetch: "build $COMMIT" });
    const code = { release: "v2", commit: "a".repeat(40) };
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
