import { execFile, spawnSync } from "node:child_process";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { ROOT } from "@dister/build";
import { expect, test } from "vitest";
import { LINES } from "../src/sweep/lines.ts";

async function bench(name: string, options: readonly string[], env = process.env): Promise<string> {
  const script = new URL(`../src/${name}.ts`, import.meta.url).pathname;
  const args = ["--conditions=@dister/source", script, ...options];
  return (await promisify(execFile)(process.execPath, args, { env })).stdout;
}

test("a short benchmark of three nodes prints a row per workload", async () => {
  const options = ["--kinds=put", "--connections=4", "--rounds=1", "--seconds=0.2", "--empty"];
  const stdout = await bench("cluster", options);
  expect(stdout).toMatch(/^put, 4 at once, dister +\d+ +[\d.]+/m);
});

test("a short benchmark through the client prints a row per cell, with its log entries", async () => {
  const cells = "--cells=put:1,get:4,cas:4,lock:2,watch:6,watch-apart:6";
  const options = ["--systems=dister", cells, "--rounds=1", "--seconds=0.1"];
  const stdout = await bench("clients", options);
  expect(stdout.match(/^[\w-]+:\d+, dister( +[\d.]+){6}$/gm)).toHaveLength(6);
  expect(stdout).toMatch(/^get:4, dister .* 0\.0\d$/m);
});

test("every call of the sweep succeeds at both sizes", async () => {
  const stdout = await bench("sweep/main", ["--rounds=1", "--seconds=0"]);
  const [lines = ""] = stdout.split("The worst costs");
  expect(lines.match(/( +[\d.]+){5}$/gm)).toHaveLength(LINES.length);
});

test("the sweep prints the ratios to another checkout", async () => {
  expect(await bench("sweep/main", ["--rows=http kv.get", `--against=${ROOT}`])).toMatch(/^http kv.get( +[\d.]+){7}$/m);
});

test("a short search for stalls has a row for each change of many instances", async () => {
  const options = ["--keys=100", "--services=100", "--rounds=1", "--seconds=0", "--only=instances|leases"];
  expect((await bench("stalls", options)).match(/ too long; \d+ elections$/gm)).toHaveLength(5);
});

test.each([
  ["chart", [], "consul, etcd, wrk"],
  ["clients", [], "etcd, consul"],
  ["cluster", ["--against=etcd"], "etcd"],
  ["discovery", [], "consul, wrk"],
  ["footprint", [], "consul"],
  ["write", [], "etcd"],
  ["serving", [], "nginx, wrk"],
  ["stalls", [], "curl"],
  ["aging/main", [], "consul"],
  ["failures/main", [], "consul"],
  ["releases/main", ["--real"], "nginx"],
  ["redmine/main", [], "nginx"],
])("%s names its missing programs, and ends", async (name, options, missing) => {
  const stderr = expect.stringContaining(`needs on the PATH: ${missing}\n`);
  await expect(bench(name, options, { PATH: "/nonexistent" })).rejects.toMatchObject({ code: 2, stderr });
});

test("a short measurement of starts and failures prints a line per time", async () => {
  const stdout = await bench("times", ["--keys=100", "--rounds=1", "--idle-seconds=0.1"]);
  expect(stdout.match(/\d+ ms, at most \d+ ms$/gm)).toHaveLength(3);
  expect(stdout).toMatch(/an idle node of three uses [\d.]+ % of a core/);
});

test("a small fleet prints its costs and times, and loses no instance", async () => {
  const options = ["--connections=20", "--services=10", "--samples=5", "--ttl-seconds=6"];
  const stdout = await bench("fleet", options);
  expect(stdout.match(/^at rest, \w+: [\d.]+ % of a core, \d+ MiB$/gm)).toHaveLength(3);
  expect(stdout.match(/: p50 \d+ ms, p99 \d+ ms, at most \d+ ms; CPU time/gm)).toHaveLength(3);
  expect(stdout).toMatch(/^live instances lost: 0; watches that started again: 0$/m);
});

/** Other tests can starve the stand-ins, so the promises of a day may be broken, which sets the exit code. */
function machines(...options: string[]): Promise<string> {
  return bench("machines/main", ["--machines=10", "--seconds=0.5", ...options]).catch(
    (failed: { stdout: string; stderr: string }) => failed.stdout + failed.stderr,
  );
}

test("a few machines with the real work print what they cost their servers, and a row for a bad day", async () => {
  const stdout = await machines("--days=vanish");
  expect(stdout).toMatch(/^ {2}an idle agent: [\d.]+ % of a core, \d+ MiB$/m);
  expect(stdout).toMatch(/^ {2}a machine costs a server -?\d+ KiB, from 0 to 10 machines$/m);
  expect(stdout).toMatch(/^ {2}a change for all machines: \d+ ms, at most \d+ ms; /m);
  expect(stdout).toMatch(/^ {2}machines replaced: 1\n {2}since the fleet grew: \d+ failed answers, \d+ lost locks/m);
  expect(stdout).toMatch(/^10( +[\d.]+){6}$/m);
  expect(stdout).toMatch(/^vanish( +[\d.]+){11} +\w+\nvanish: the machines are away after /m);
});

test("a few machines with the light work print the ratios to another checkout", async () => {
  const stdout = await machines("--work=light", "--days=none", `--against=${ROOT}`);
  expect(stdout).toMatch(/^ {2}at rest: \S+ \([\d.]+ to [\d.]+ % of a core\) in total/m);
  expect(stdout).toMatch(/^ {2}a change for all machines: \S+ \(-?[\d.]+ to -?[\d.]+ ms\)$/m);
});

test.skipIf(spawnSync("unshare", ["--map-root-user", "--net", "ip", "link"]).status !== 0)(
  "a few machines are served beside a paused follower, and beside a leader that they cannot reach",
  async () => {
    const stdout = await machines("--days=paused-follower,cut-leader");
    expect(stdout.match(/^(?:paused-follower|cut-leader)( +[\d.]+){11} +\w+$/gm), stdout).toHaveLength(2);
  },
);

test.skipIf(spawnSync("nginx", ["-v"]).status !== 0)(
  "with real processes behind nginx, a release that fails every request is rolled back, and a good release is stored",
  async () => {
    const times = ["--baseline=600", "--margin-seconds=1", "--watch-minutes=0"];
    const options = ["--real", "--cases=all-500,plain", "--loads=1x20", "--jobs=2", ...times];
    const stdout = await bench("releases/main", options);
    expect(stdout).toMatch(/^bad +all-500 +1 +0 +0 /m);
    expect(stdout).toMatch(/^good plain +0 +0 +1 /m);
  },
);

test("the steps of a single write are counted at the leader and at a follower", async () => {
  const stdout = await bench("write", ["--counts"]);
  expect(stdout.match(/^ {2}syncs +\d+\.\d$/gm)).toHaveLength(2);
});

test("a minute of aging has no errors", async () => {
  const stdout = await bench("aging/main", ["--minutes=1", "--without-consul"]);
  expect(stdout).toMatch(/^minute 1, round \d+( +\d+ \(\d+\)){2}\nErrors: \{\}$/m);
});

test("a short search for leaks compares the heaps of all four nodes", async () => {
  const stdout = await bench("aging/leaks", ["--warm-up=15", "--operations=150", "--rest-minutes=0"]);
  expect(stdout.match(/^ {2}all +\d+ +-?\d+$/gm)).toHaveLength(4);
});

test("after a pause, a client node with a full cache answers every DNS query", async () => {
  expect(await bench("aging/pause", ["--percent=50", "--seconds=5"])).toContain("failed DNS queries: 0 of 10");
});

const consul = process.env["CONSUL_PROGRAM"];
test.skipIf(consul === undefined || spawnSync("wrk", ["-h"]).error !== undefined)(
  "a short comparison with Consul prints a ratio for each kind of request",
  async () => {
    const options = ["--rows=wakes|put|A, 5|balance", "--rounds=1", "--seconds=1"];
    const env = { ...process.env, PATH: `${dirname(consul!)}:${process.env["PATH"]}` };
    const stdout = await bench("discovery", options, env);
    expect(stdout.match(/ \d+ +\d+ +\d+\.\d\d$/gm)).toHaveLength(4);
  },
);

const canRunLan = consul !== undefined && spawnSync("unshare", ["--net", "ip", "link"]).status === 0;

test.skipIf(!canRunLan)("in two sites, no request crosses, a drain loses none, and a lost site leaves", async () => {
  const stdout = await bench("failures/main", ["--sites"]);
  expect(stdout).toMatch(/addresses of the other site( +0 of [1-9]\d+){3} +[1-9]/);
  expect(stdout).toMatch(/^drained zone\n +lost requests of 3 callers +0$/m);
  expect(stdout).toMatch(/live instances that have left( +0){3}/);
  expect(stdout.match(/, s( +\d+\.\d){3}/g), stdout).toHaveLength(5);
  expect(stdout).toMatch(/all nodes agree again, s +\d/);
});

test.skipIf(!canRunLan)("after each failure, dister and Consul come to return only the survivor", async () => {
  const stdout = await bench("failures/main", ["--runs=1"]);
  expect(stdout.match(/ \d+\.\d \(/g), stdout).toHaveLength(3 * 5);
});

test.skipIf(spawnSync("wrk", ["-h"]).error !== undefined)(
  "a short comparison with and without zones prints a ratio for DNS and for balancing",
  async () => {
    const stdout = await bench("discovery", ["--zones", "--rows=2000", "--rounds=1", "--seconds=1"]);
    expect(stdout.match(/ \d+ +\d+ +\d+\.\d\d$/gm)).toHaveLength(3);
  },
);
