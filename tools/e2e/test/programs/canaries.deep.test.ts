// Harmful and harmless releases of an API with one caller, whose health check always passes, behind nginx. The tests print what they have seen.

import { once } from "node:events";
import { symlinkSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import { readWithLists } from "@dister/deploy/internal/browser";
import { until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, type TestContext, test, vi } from "vitest";
import { isInstalled, ROOT } from "../programs.ts";
import { Site } from "./site.ts";

const PER_SECOND = 50;
/** A caller gives up after this time, which is longer than the time after which the proxy repeats a hanging GET. */
const CALLER_TIMEOUT_MS = 30_000;
const SETUPS = [
  { name: "1 instance", instanceCount: 1, options: ["--soak", "15s"], runCount: 3 },
  { name: "3 instances", instanceCount: 3, options: ["--soak", "15s"], runCount: 3 },
  { name: "3 instances and the default options", instanceCount: 3, options: [], runCount: 1 },
];
type Setup = (typeof SETUPS)[number];

// The tests mostly wait for soaks.
vi.setConfig({ maxConcurrency: 4 });

let cluster: TestCluster;
let serviceCount = 0;
beforeAll(async () => {
  cluster = await startTestCluster(3);
});
afterAll(() => cluster.stop());

/** Sends GETs and POSTs in turn while some work runs, without retries. Returns those that have failed, such as `POST 500`. */
async function failuresDuring(url: string, work: () => Promise<unknown>): Promise<string[]> {
  const results: Promise<string[]>[] = [];
  const send = async (method: string): Promise<string[]> => {
    try {
      // `fetch` needs several times as much CPU time, which the tests beside this one would lack.
      const sent = request(`${url}/order`, { method, signal: AbortSignal.timeout(CALLER_TIMEOUT_MS) });
      const [reply] = await once(sent.end(method === "POST" ? "an order" : undefined), "response");
      return (await textOf(reply)) === "ok" ? [] : [`${method} ${reply.statusCode}`];
    } catch (error) {
      return [`${method} ${(error as NodeJS.ErrnoException).code}`];
    }
  };
  let dueMs = performance.now();
  const timer = setInterval(() => {
    // After a pause of this process, only one second is made up for. A larger burst would cause the next pause.
    const nowMs = performance.now();
    for (dueMs = Math.max(dueMs, nowMs - 1_000); dueMs <= nowMs; dueMs += 1_000 / PER_SECOND) {
      results.push(send(results.length % 2 === 0 ? "GET" : "POST"));
    }
  }, 1_000 / PER_SECOND);
  await work().finally(() => clearInterval(timer));
  return (await Promise.all(results)).flat();
}

async function startShop({ instanceCount, options, runCount }: Setup, context: TestContext) {
  const service = `shop${++serviceCount}`;
  const site = new Site(cluster, service, "NODE_ENV=production", context);
  site.copy("harmful-shop.cjs", "server.cjs");
  symlinkSync(join(ROOT, "tools/e2e/node_modules"), join(site.directory, "node_modules"));
  await site.storeRelease("first");
  const releases = ["--cwd", "releases/$RELEASE", "--fetch", "cp ../../server.cjs ."];
  const url = await site.serve([...releases, "--check", "/up", "--", "node", "server.cjs"], instanceCount);
  let releaseCount = 0;
  const command = async (code: number, args: readonly string[]): Promise<string> => {
    const child = site.dister(args);
    expect((await child.ended).code, child.output).toBe(code);
    return child.output;
  };
  return {
    site,
    rollout: async () => (await readWithLists(cluster.client, service)).rollouts.at(-1)!.rollout,
    deploy: (code: number, harm: string) =>
      command(code, ["deploy", service, `r${++releaseCount}`, `HARM=${harm}`, ...options]),
    rollBack: () => command(0, ["rollback", service]),
    release: async () => (await fetch(`${url}/order`)).headers.get("X-Version"),
    /** Repeats a change under load, and returns the failed requests of each run. */
    async repeat(change: () => Promise<unknown>): Promise<string[][]> {
      const runs: string[][] = [];
      while (runs.length < runCount) runs.push(await failuresDuring(url, () => change().then(() => site.settled())));
      const counts = runs.map((failed) =>
        [...Map.groupBy(failed, String)].map(([kind, all]) => `${all.length} x ${kind}`),
      );
      process.stdout.write(
        `${context.task.name}: failed: ${counts.map((kinds) => kinds.join(", ") || "none").join(" | ")}\n`,
      );
      return runs;
    },
  };
}

describe.skipIf(!isInstalled("nginx")).concurrent("at 50 requests a second", () => {
  for (const [what, harm] of [
    ["all requests", "all"],
    ["5 in 100 requests", "some"],
  ] as const) {
    test.for(SETUPS)(`a release that fails ${what} is rolled back, with $name`, async (setup, context) => {
      const shop = await startShop(setup, context);
      const runs = await shop.repeat(async () => {
        const output = await shop.deploy(10, harm);
        expect(output).toMatch(/failed for \d+ of [\d,]+ requests with r\d, and for 0 of [\d,]+ with first/);
        expect(output).toContain("the table orders is missing");
      });
      const counts = runs.map(({ length }) => length).sort((a, b) => a - b);
      expect(counts[counts.length >> 1]).toBeLessThanOrEqual(40);
      expect(runs.join()).not.toContain("GET");
      expect(await shop.release()).toBe("first");
    });
  }

  test.for(SETUPS)(
    "a release whose requests hang is rolled back before the switch, with $name",
    async (setup, context) => {
      const shop = await startShop(setup, context);
      await shop.repeat(async () => {
        await shop.deploy(10, "hang");
        expect((await shop.rollout()).stages.findLast(({ instances }) => instances)?.step).toBe("compare");
      });
    },
  );

  test.for(SETUPS)("a release passes while the database is down for 10 s, with $name", async (setup, context) => {
    const shop = await startShop(setup, context);
    const outage = async (): Promise<void> => {
      await shop.site.reports((processes) => processes.some(({ role }) => role === "canary"));
      await until(async () => (await shop.site.report())?.traffic?.judged?.new.requests);
      shop.site.write("database-is-down");
      await sleep(10_000);
      shop.site.remove("database-is-down");
    };
    await shop.repeat(async () => {
      await Promise.all([shop.deploy(0, "none"), outage()]);
      expect((await shop.rollout()).traffic!.new.errors).toBeGreaterThan(0);
    });
  });

  test.for(SETUPS)("a release passes with 20 errors in 100 in its first second, with $name", async (setup, context) => {
    const shop = await startShop(setup, context);
    expect((await shop.repeat(() => shop.deploy(0, "cold"))).join()).not.toContain("GET");
  });

  test.for(SETUPS)("a good release and its rollback fail no request, with $name", async (setup, context) => {
    const shop = await startShop(setup, context);
    const runs = await shop.repeat(async () => {
      await shop.deploy(0, "none");
      expect(await shop.release()).toMatch(/^r\d$/);
      const deployed = await shop.rollout();
      await shop.rollBack();
      // A rollback is no rollout. `pnpm bench rollback` measures its time.
      expect(await shop.rollout()).toEqual(deployed);
      expect(await shop.release()).toBe("first");
    });
    expect(runs.flat()).toEqual([]);
  });
});
