import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Child, eventually, until } from "@dister/testing/internal";
import { build } from "esbuild";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from "vitest";
import { TestDirectory } from "../src/testing/test-directory.ts";
import { DaemonCluster } from "./daemons.ts";

const RESTARTS = 50;
const SIDE_BY_SIDE = 10;
const DRAIN_MS = 60_000;
const KILL_MS = 10_000;

const directory = new TestDirectory();
let cluster: DaemonCluster;
let children: Child[];

// A bundle starts several times as fast as the sources.
beforeAll(async () => {
  await build({
    entryPoints: ["instance.ts", "caller.ts"].map((file) => join(import.meta.dirname, "restarts", file)),
    outdir: directory.path,
    outExtension: { ".js": ".mjs" },
    conditions: ["@dister/source"],
    bundle: true,
    platform: "node",
    format: "esm",
    logLevel: "warning",
    banner: { js: 'import { createRequire as from } from "node:module"; const require = from(import.meta.url);' },
  });
});
afterAll(() => directory.remove());

beforeEach(async () => {
  cluster = await DaemonCluster.start(3);
  children = [];
});
afterEach(async () => {
  await Promise.all(children.map((child) => child.signal("SIGKILL")));
  await cluster.close();
});

const currentLeader = (): Promise<number> => eventually(() => cluster.leader());

/** Starts a program, which ends with its input, and waits for its first line. It uses the leader first. */
async function start(program: string, argument: string, firstLine: string): Promise<Child> {
  const leader = await currentLeader();
  const DISTER_URL = [0, 1, 2].map((step) => cluster.url((leader + step) % 3)).join(",");
  const command = [process.execPath, join(directory.path, `${program}.mjs`), argument];
  const child = new Child(command, { env: { DISTER_URL }, hasInput: true });
  children.push(child);
  await until(() => child.output !== "" || child.hasEnded);
  expect(child.output).toMatch(new RegExp(`^${firstLine}`));
  return child;
}

async function stop(child: Child): Promise<string> {
  child.process.stdin.end();
  const { code, stdout, stderr } = await child.ended;
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  return stdout;
}

/** A service under the load of two callers. */
async function startService(drainMs: number) {
  const startInstance = () => start("instance", String(drainMs), "registered");
  const instances = await Promise.all(Array.from({ length: SIDE_BY_SIDE }, startInstance));
  const callers = await Promise.all(["websocket", "http"].map((transport) => start("caller", transport, "calling")));
  let started = 0;
  let ended = 0;
  return {
    restartCount: () => ended,
    failures: () => callers.flatMap(({ output }) => output.match(/^failed.*/gm) ?? []),
    /** Each new instance starts before the old one is drained. */
    async restartUntil(isDone: (startedCount: number) => boolean): Promise<void> {
      const replace = async (first: Child): Promise<void> => {
        for (let instance = first; !isDone(started); ended++) {
          started++;
          const next = await startInstance();
          const pending = (await stop(instance)).match(/^pending.*/gm);
          if (pending !== null) console.log(pending.join("\n"));
          instance = next;
        }
      };
      await Promise.all(instances.map(replace));
      for (const output of await Promise.all(callers.map(stop))) console.log(output.trim().split("\n").at(-1));
    },
  };
}

it("50 restarts of a service fail no request of callers that stall, without retries", async () => {
  const service = await startService(DRAIN_MS);
  await service.restartUntil((count) => count === RESTARTS);
  expect(service.failures()).toEqual([]);
});

it("50 restarts fail no request while the leader is killed every ten seconds", async () => {
  const service = await startService(DRAIN_MS);
  let kills = 0;
  let isOver = false;
  const killLeaders = async (): Promise<void> => {
    while (!isOver) {
      const due = sleep(KILL_MS);
      const before = service.restartCount();
      const leader = await currentLeader();
      await cluster.kill(leader, "SIGKILL");
      kills++;
      cluster.run(leader);
      await eventually(() => cluster.ready());
      // Drains wait for a member that restarts. On a slow machine, that can take the whole period.
      await until(() => isOver || service.restartCount() >= before + SIDE_BY_SIDE);
      await due;
    }
  };
  const restarting = service.restartUntil((count) => count >= RESTARTS && kills >= 3).finally(() => (isOver = true));
  await Promise.all([restarting, killLeaders()]);
  console.log(`${service.restartCount()} restarts, ${kills} leaders killed`);
  expect(service.failures()).toEqual([]);
});

it("restarts fail requests if their drains do not wait", async () => {
  const service = await startService(0);
  await service.restartUntil((count) => count === RESTARTS || service.failures().length > 0);
  expect(service.failures()).not.toEqual([]);
});
