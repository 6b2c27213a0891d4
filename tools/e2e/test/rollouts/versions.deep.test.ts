// A site with a worker and a dister.yaml, behind a real nginx that repeats no request. The tests print what they have measured.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import { readApplication } from "@dister/deploy/internal/browser";
import { until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, type TestContext, test } from "vitest";
import { Site } from "../programs/site.ts";
import { isInstalled } from "../programs.ts";
import { Load } from "./load.ts";

/** The reply of order-site.cjs. */
interface Order {
  readonly release: string;
  readonly file: string;
  readonly pid: number;
  readonly job: string;
}

const SHARED_SETTINGS = "cwd: releases/$RELEASE\nfetch: cp ../../source/$RELEASE/* .\n";

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster(3);
});
afterAll(() => cluster.stop());

/** Returns a site whose directory has the sources of some releases. @param startFiles - the name of the site's file, by release. */
function siteWith(service: string, startFiles: Readonly<Record<string, string>>, context: TestContext): Site {
  const site = new Site(cluster, service, "", context);
  const source = (file: string) => readFileSync(join(import.meta.dirname, file));
  for (const [release, file] of Object.entries(startFiles)) {
    site.write(`source/${release}/${file}`, source("order-site.cjs"));
    site.write(`source/${release}/worker.cjs`, source("order-worker.cjs"));
  }
  site.createDirectory("queue");
  return site;
}

/** Runs a command that must succeed, and returns its output. */
async function succeed(site: Site, ...args: string[]): Promise<string> {
  const child = site.dister(args);
  expect((await child.ended).code, child.output).toBe(0);
  return child.output;
}

function ordersOf(load: Load, from = 0): Order[] {
  return load.answers.slice(from).map((answer) => JSON.parse(answer));
}

/** Waits until only this many processes of a type are left, all serving, and returns them. */
function settled(service: string, type: string, count: number) {
  return until(async () => {
    const { instances } = await readApplication(cluster.client, service);
    const all = instances.flatMap((instance) => (instance.type === type && instance.report?.processes) || []);
    return all.length === count && all.every(({ state }) => state === "serving") && all;
  }, `${service} has ${count} processes of the type ${type}`);
}

describe.skipIf(!isInstalled("nginx")).concurrent("under load through nginx", () => {
  test("a deploy changes the release, the command, and the check; a rollback reverts them; scale replaces nothing", async (context) => {
    const site = siteWith("shop", { v1: "server.cjs", v2: "app.cjs" }, context);
    const describeShop = (file: string, check: string) =>
      site.write(
        "dister.yaml",
        `service: shop\n${SHARED_SETTINGS}soak: 10s\nstrategy: canary\nprocesses:
          web: { command: node ${file}, check: ${check}, count: 2 }
          mailer: { command: node worker.cjs, protocol: none }`,
      );
    describeShop("server.cjs", "/up");
    await succeed(site, "deploy", "shop", "v1", `DATA=${site.directory}`);
    const url = await site.serve([], 2);
    await site.run(["--name", "1", "--process", "mailer"]);
    const load = new Load("nginx", (init) => fetch(`${url}/orders`, init));
    context.onTestFinished(() => load.stop());

    /** Expects that exactly these processes answer and work, with this release. Returns their pids. */
    const expectRunning = async (release: string, file: string, counts = { web: 4, mailer: 1 }): Promise<number[]> => {
      const web = await settled("shop", "web", counts.web);
      const all = [...web, ...(await settled("shop", "mailer", counts.mailer))];
      expect(new Set(all.map((process) => process.release))).toEqual(new Set([release]));
      const from = load.answers.length;
      await until(() => web.every(({ pid }) => ordersOf(load, from).some((order) => order.pid === pid)));
      const orders = ordersOf(load, from);
      expect(orders.filter((order) => order.release !== release || order.file !== file)).toEqual([]);
      await until(() => site.lines("done").includes(`${orders.at(-1)!.job} ${release}`));
      expect(load.failures).toEqual([]);
      return all.map(({ pid }) => pid!);
    };
    await expectRunning("v1", "server.cjs");

    describeShop("app.cjs", "/health");
    const deployed = await succeed(site, "deploy", "shop", "v2");
    expect(deployed).toContain("web.command: node server.cjs -> node app.cjs\nweb.check: /up -> /health");
    await expectRunning("v2", "app.cjs");

    // The dister.yaml in the directory still describes v2.
    await succeed(site, "rollback", "shop");
    const before = await expectRunning("v1", "server.cjs");

    await succeed(site, "scale", "shop", "web=4", "mailer=3");
    expect(await expectRunning("v1", "server.cjs", { web: 8, mailer: 3 })).toEqual(expect.arrayContaining(before));
    await succeed(site, "scale", "shop", "web=1", "mailer=1");
    expect(before).toEqual(expect.arrayContaining(await expectRunning("v1", "server.cjs", { web: 2, mailer: 1 })));

    await load.stop();
    const jobs = ordersOf(load).map(({ job }) => job);
    await context.expect.poll(() => site.lines("done").length).toBeGreaterThanOrEqual(jobs.length);
    const done = site.lines("done").map((line) => line.split(" ")[0]!);
    expect(done.toSorted()).toEqual(jobs.toSorted());
    expect(load.failures).toEqual([]);
    process.stdout.write(`${jobs.length} requests, ${load.failures.length} failed; ${done.length} jobs done\n`);
  });

  test("with eight processes that need 20 s to start, a deploy finishes, and a rollback takes less than 50 s", async (context) => {
    const site = siteWith("slow", { good: "server.cjs", harmful: "server.cjs" }, context);
    const processes = "strategy: canary\nprocesses: { web: { command: node server.cjs, check: /up, count: 8 } }";
    site.write("dister.yaml", `service: slow\n${SHARED_SETTINGS}${processes}`);
    await succeed(site, "deploy", "slow", "good", `DATA=${site.directory}`, "START_SECONDS=20");
    const url = await site.serve([]);
    let lastHarmMs = 0;
    const load = new Load("nginx", async (init) => {
      const response = await fetch(`${url}/orders`, init);
      if ((await response.clone().text()).includes("harmful")) lastHarmMs = performance.now();
      return response;
    });
    context.onTestFinished(() => load.stop());

    // The harm is of a kind that no rollout can see.
    const deployMs = performance.now();
    await succeed(site, "deploy", "slow", "harmful");
    const tookMs = performance.now() - deployMs;
    expect((await settled("slow", "web", 8)).map(({ release }) => release)).toEqual(Array(8).fill("harmful"));

    const rollbackMs = performance.now();
    await succeed(site, "rollback", "slow");
    expect((await settled("slow", "web", 8)).map(({ release }) => release)).toEqual(Array(8).fill("good"));
    const from = load.answers.length;
    await until(() => new Set(ordersOf(load, from).map(({ pid }) => pid)).size >= 8);
    await load.stop();

    const harmMs = lastHarmMs - rollbackMs;
    process.stdout.write(
      `The deploy took ${tookMs.toFixed(0)} ms. The last harmful reply came ${harmMs.toFixed(0)} ms after the rollback began. ` +
        `${load.answers.length} requests, ${load.failures.length} failed\n`,
    );
    expect(harmMs).toBeGreaterThan(0);
    expect(harmMs).toBeLessThan(50_000);
    expect(load.failures).toEqual([]);
  });
});
