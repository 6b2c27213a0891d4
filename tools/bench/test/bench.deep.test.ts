import { execFile, spawnSync } from "node:child_process";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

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

test("a few machines print what they cost their servers, and a row for a bad day", async () => {
  const options = ["--machines=10", "--seconds=0.5", "--days=vanish"];
  // Other tests can starve the stand-ins, so the promises of the day may be broken, which sets the exit code.
  const stdout = await bench("machines/main", options).catch((failed: { stdout: string; stderr: string }) => {
    return failed.stdout + failed.stderr;
  });
  expect(stdout).toMatch(/^ {2}an idle agent: [\d.]+ % of a core, \d+ MiB$/m);
  expect(stdout).toMatch(/^ {2}a change for all machines: \d+ ms, at most \d+ ms; /m);
  expect(stdout).toMatch(/^10( +[\d.]+){6}$/m);
  expect(stdout).toMatch(/^vanish( +[\d.]+){7} +\w+\nvanish: the machines are away after /m);
});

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
test.skipIf(consul === undefined || ["wrk", "dnsperf"].some((name) => spawnSync(name, ["-h"]).error))(
  "a short comparison with Consul prints a ratio for each kind of request",
  async () => {
    const options = ["--rows=wakes|put|A, 5|balance", "--rounds=1", "--seconds=1"];
    const env = { ...process.env, PATH: `${dirname(consul!)}:${process.env["PATH"]}` };
    const stdout = await bench("discovery", options, env);
    expect(stdout.match(/ \d+ +\d+ +\d+\.\d\d$/gm)).toHaveLength(4);
  },
);

test.skipIf(consul === undefined || spawnSync("unshare", ["--net", "ip", "link"]).status !== 0)(
  "after each failure, dister and Consul come to return only the survivor",
  async () => {
    const stdout = await bench("failures/main", ["--runs=1"]);
    expect(stdout.match(/ \d+\.\d \(/g), stdout).toHaveLength(3 * 5);
  },
);
