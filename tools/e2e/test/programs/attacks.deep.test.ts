// Everything that a visitor can send has a bound: while each attack runs against a real `dister run`, ordinary callers lose no
// request, and the memory stays low.

import { existsSync, readFileSync } from "node:fs";
import { request } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import { Child, reservePort, startCaddy, startNginx, until, WEB_SERVERS } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { ATTACKS } from "./attacker.ts";
import { Site } from "./site.ts";

const MEMORY_MIB_MAX = 200;
/** Unread uploads have reached 216 MiB, and unread downloads behind Caddy 202 MiB. */
const MEMORY_WITH_FULL_BUFFERS_MIB_MAX = 250;
/** Near its limit, the system resets connections at random, and so only some runs would show a lost request. */
const TCP_MEMORY_SHARE_MAX = 0.95;
/** The size of `/file` in patient-shop.cjs, which is more than the buffers of the system take. */
const FILE_BYTES = 64 << 20;
const TCP_LIMITS_FILE = "/proc/sys/net/ipv4/tcp_mem";

let cluster: TestCluster;
let siteCount = 0;
beforeAll(async () => {
  cluster = await startTestCluster(1);
});
afterAll(() => cluster.stop());

/** nginx passes WebSockets on. Its temporary files are small, because each unread download would otherwise take a gigabyte of the disk. */
const NGINX_DIRECTIVES = `proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;
  proxy_max_temp_file_size 1m;`;
/** As docs/deploys/proxy.md advises. Otherwise the sockets of nginx fill the memory for TCP, even if the proxy closes all of its own. */
const NGINX_LISTEN = "sndbuf=256k";
const FRONTS = { nginx: (port: number) => startNginx(port, NGINX_DIRECTIVES, NGINX_LISTEN), caddy: startCaddy };

async function startShop(front?: keyof typeof FRONTS) {
  const site = new Site(cluster, `attacked-${++siteCount}`);
  const { port } = await reservePort();
  site.copy("patient-shop.cjs");
  await site.run(["--listen", String(port), "--check", "/", "--count", "2", "--", "node", "patient-shop.cjs"]);
  if (front === undefined) return { site, port };
  const server = await FRONTS[front](port);
  onTestFinished(server.stop);
  return { site, port: server.port };
}

/** Sends one request on a new connection, as nginx does. Returns what went wrong, if anything did. */
function call(port: number, body: string, path = "/"): Promise<string | undefined> {
  return new Promise<string | undefined>((resolve, reject) => {
    const options = { host: "127.0.0.1", port, path, method: body === "" ? "GET" : "POST", agent: false };
    const outgoing = request(options, (reply) => {
      const judge = (echo: string) => (reply.statusCode === 200 && echo === body ? undefined : echo);
      text(reply).then(judge).then(resolve, reject);
    });
    outgoing.on("error", reject).end(body);
  }).catch(String);
}

/** Returns the share of the machine's memory for TCP that is in use. A container does not see the limit, and gets 0. */
function tcpMemoryShare(): number {
  if (!existsSync(TCP_LIMITS_FILE)) return 0;
  const pages = /^TCP:.* mem (\d+)/m.exec(readFileSync("/proc/net/sockstat", "utf8"))![1];
  return Number(pages) / Number(readFileSync(TCP_LIMITS_FILE, "utf8").split("\t")[2]);
}

/** Sends ordinary GETs and POSTs until a promise settles. */
async function callUntil(port: number, end: Promise<unknown>) {
  const seen = { count: 0, failures: [] as string[], slowestMs: 0, tcpShare: 0 };
  let isOver = false;
  const loops = ["", "order", "x".repeat(200_000)].map(async (body) => {
    for (; !isOver; await sleep(20)) {
      const startMs = performance.now();
      const failure = await call(port, body);
      if (failure !== undefined) seen.failures.push(failure);
      seen.count++;
      seen.slowestMs = Math.max(seen.slowestMs, Math.round(performance.now() - startMs));
      seen.tcpShare = Math.max(seen.tcpShare, tcpMemoryShare());
    }
  });
  await end.finally(() => (isOver = true));
  await Promise.all(loops);
  return seen;
}

async function expectUnharmed(
  { site, port }: Awaited<ReturnType<typeof startShop>>,
  name: string,
  mibMax = MEMORY_MIB_MAX,
): Promise<void> {
  const attacker = new Child([process.execPath, join(import.meta.dirname, "attacker.ts"), String(port), name]);
  onTestFinished(() => void attacker.process.kill("SIGKILL"));
  const { count, failures, slowestMs, tcpShare } = await callUntil(port, attacker.prints(/full strength/));
  const peakMib = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${site.pid}/status`, "utf8"))![1]) / 1_024;
  const memory = `${peakMib.toFixed(0)} MiB, and ${(100 * tcpShare).toFixed(0)} % of the memory for TCP`;
  console.info(`${name}: ${memory}; ${count} requests, the slowest in ${slowestMs} ms`);
  await attacker.signal("SIGKILL");
  expect(failures).toEqual([]);
  expect(peakMib).toBeLessThan(mibMax);
  expect(tcpShare).toBeLessThan(TCP_MEMORY_SHARE_MAX);
  expect((await site.settled()).flatMap(({ lastEnd }) => lastEnd ?? [])).toEqual([]);
}

describe.runIf(process.platform === "linux")("ordinary callers lose no request", () => {
  test.for(Object.keys(ATTACKS))("during an attack with %s", async (name) => {
    const fillsBuffers = name === "uploads that the program does not read";
    await expectUnharmed(await startShop(), name, fillsBuffers ? MEMORY_WITH_FULL_BUFFERS_MIB_MAX : MEMORY_MIB_MAX);
  });

  test.for([
    [256, "idle connections"],
    [1_024, "bodies that trickle in"],
  ] as const)("with only %s open files, and %s", async ([fileCount, name]) => {
    const shop = await startShop();
    await shop.site.execute(["prlimit", `--nofile=${fileCount}`, `--pid=${shop.site.pid}`]);
    await expectUnharmed(shop, name);
  });
});

describe.for(["nginx", "caddy"] as const)("behind %s", (front) => {
  test.skipIf(!existsSync(WEB_SERVERS[front])).for(Object.keys(ATTACKS))(
    "ordinary callers lose no request to %s",
    async (name) => {
      await expectUnharmed(
        await startShop(front),
        name,
        front === "caddy" ? MEMORY_WITH_FULL_BUFFERS_MIB_MAX : MEMORY_MIB_MAX,
      );
    },
  );
});

test.runIf(process.platform === "linux")(
  "downloads go on while bodies that trickle in use up the open files",
  async () => {
    const shop = await startShop();
    await shop.site.execute(["prlimit", "--nofile=1024", `--pid=${shop.site.pid}`]);
    const downloads = await Promise.all(Array.from({ length: 5 }, () => fetch(`http://127.0.0.1:${shop.port}/file`)));
    await expectUnharmed(shop, "bodies that trickle in");
    for (const download of downloads) expect((await download.arrayBuffer()).byteLength).toBe(FILE_BYTES);
    expect(shop.site.log).toMatch(/closed \d+ of the unfinished requests/);
  },
);

test.runIf(process.platform === "linux")(
  "if idle connections already fill the open files, the proxy recovers, and blames no process",
  async () => {
    const { site, port } = await startShop();
    const idle = Array.from({ length: 600 }, () => connect(port, "127.0.0.1").on("error", () => {}));
    onTestFinished(() => void idle.map((socket) => socket.destroy()));
    expect(await call(port, "")).toBeUndefined();
    await site.execute(["prlimit", "--nofile=256", `--pid=${site.pid}`]);
    await until(async () => (await call(port, "")) === undefined);
    expect((await callUntil(port, sleep(5_000))).failures).toEqual([]);
    expect(site.log).not.toContain("fails its check");
    await site.stop();
  },
);

test("a GET that crashes its process ends only that process, and the other callers stay served", async () => {
  const { site, port } = await startShop();
  const crashCount = 8;
  const crash = async (): Promise<void> => {
    for (let count = 0; count < crashCount; count++) await Promise.all([call(port, "", "/crash"), sleep(5_000)]);
  };
  const { count, failures } = await callUntil(port, crash());
  console.info(`${failures.length} of ${count} requests have failed in ${crashCount} crashes`);
  expect((await site.settled()).reduce((sum, { restarts }) => sum + restarts, 0)).toBe(crashCount);
  // Each of the three callers can have one request at a process when it crashes.
  expect(failures.length).toBeLessThanOrEqual(3 * crashCount);
});
