// A live worker must not vouch for a version that the site itself has not run.

import { expect, test } from "vitest";
import { scale } from "../src/index.ts";
import { SETTINGS, Site } from "./site.ts";

const mailer = { command: "mailer", protocol: "none" } as const;
const settings = { ...SETTINGS, cwd: "/srv/$RELEASE", fetch: "fetch", processes: { ...SETTINGS.processes, mailer } };

/** Returns a site with one instance of `web`, and one of a worker. */
async function withWorker() {
  const site = await Site.running(1, settings);
  site.add({ id: "vm2", type: "mailer", protocol: "none" });
  await site.pass(3);
  return { site, web: site.machines[0]! };
}

test("a deploy is refused while no instance of web is in use", async () => {
  const { site } = await withWorker();
  Object.assign(site.cluster.instances.get("shop/vm1")!, { state: "maintenance" });
  await expect(site.deploy({ release: "v2" })).rejects.toThrow("no instance of the process type web can try");
});

test("a deploy fails if the instances of web are lost before they have tried it", async () => {
  const { site, web } = await withWorker();
  web.link.isCut = true;
  await expect(site.deploy({ release: "v2" }, { soak: 0 })).rejects.toThrow("no instance of web is left");
  expect(site.runs).toBe("v1 v1 | v1");
});

test("outdated instances of web try the next deploy, and a rollback passes over what they have rejected", async () => {
  const { site, web } = await withWorker();
  web.launcher.scripts["crash"] = { behavior: "exits" };
  await site.deploy({ release: "crash" }, { force: true });
  const { rollout } = await site.deploy({ release: "v3" });
  expect(rollout!.stages.flatMap(({ instances }) => instances)).toContain("vm1");
  await site.rollback();
  expect(site.runs).toBe("v1 v1 | v1");
});

test("a forced release that does not work can be deployed again under its name, and is then fetched again", async () => {
  const { site, web } = await withWorker();
  web.launcher.scripts["v2"] = { behavior: "exits" };
  const first = await site.deploy({ release: "v2" }, { force: true });
  web.launcher.scripts["v2"] = {};
  const { status, plan } = await site.deploy({ release: "v2" });
  expect([status, site.runs]).toEqual(["done", "v2 v2 | v2"]);
  expect(plan.version.fetchId).not.toBe(first.plan.version.fetchId);
});

test("settings without web are refused until web is scaled to 0", async () => {
  const { site } = await withWorker();
  const change = { release: "v2", settings: { ...settings, processes: { mailer } } };
  await expect(site.deploy(change)).rejects.toThrow("dister scale shop web=0");
  await site.finish(scale(site.client, "shop", { web: 0 }, site.parts));
  expect((await site.deploy(change)).status).toBe("done");
});

test("a version that came while web was scaled to 0 does not replace the one to fall back on", async () => {
  const { site, web } = await withWorker();
  web.launcher.scripts["crash"] = { behavior: "exits" };
  await site.finish(scale(site.client, "shop", { web: 0 }, site.parts));
  await site.deploy({ release: "crash" });
  await site.finish(scale(site.client, "shop", { web: 2 }, site.parts));
  await site.pass(5);
  expect(web.runs).toBe("v1 v1");
});

test("a plan warns of a type that is scaled to 0, and of a directory that becomes shared", async () => {
  const { site } = await withWorker();
  await site.finish(scale(site.client, "shop", { web: 0 }, site.parts));
  const { plan } = await site.deploy({ release: "v2", settings: { ...settings, shared: ["data"] } }, { dryRun: true });
  expect(plan.warnings).toEqual([expect.stringContaining("scaled to 0"), expect.stringContaining("has data in data")]);
});
