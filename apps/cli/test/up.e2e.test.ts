import { spawn } from "node:child_process";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { eventually, isRunning, withFlags } from "@dister/testing/internal";
import { afterEach, beforeEach, expect, test } from "vitest";
import { EXIT } from "../src/index.ts";
import { run } from "../src/run.ts";
import { Capture } from "./capture.ts";
import { freeBase, isFree } from "./free-base.ts";

const DAEMON = fileURLToPath(new URL("fake-daemon.mjs", import.meta.url));
const HOST = "127.0.0.1";
let directory: string;
let basePort: number;
let io: Capture;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "dister-up-"));
  basePort = await freeBase();
  io = new Capture({ PATH: process.env["PATH"] });
});
afterEach(() => rm(directory, { recursive: true, force: true }));

const up = (...more: readonly string[]): Promise<number> =>
  run(["up", ...withFlags(["--data", directory, "--base-port", String(basePort)], more)], io, { daemon: DAEMON });
const pidsIn = (text: string): number[] =>
  [...text.matchAll(/^node\d +http:\S+ +(\d+)/gm)].map(([, pid]) => Number(pid));

test("up starts three nodes, prints their addresses and the process id of the leader, and stops on a signal", async () => {
  const ended = up();
  await io.seen(/Ctrl-C/);
  const pids = pidsIn(io.out);
  expect(pids).toHaveLength(3);
  expect(io.out).toContain(`-X PUT -d hello http://${HOST}:${basePort + 12}/api/v1/keys/greeting\n`);
  expect(io.out).toContain(`dister --api http://${HOST}:${basePort + 2} status\n`);
  expect(io.out).toContain(`kill -9 ${pids[0]}    # the leader`);
  const [, printed] = /^node2 \| warn starting (.*)$/m.exec(io.out)!;
  expect(JSON.parse(printed!)).toEqual({
    cwd: join(directory, "node2"),
    flags: {
      Name: "node2",
      Group: "default.group.dister",
      SavePath: join(directory, "node2"),
      LogPath: "",
      MinNode: "3",
      Peers: `${HOST}:${basePort},${HOST}:${basePort + 10},${HOST}:${basePort + 20}`,
      Ip: HOST,
      Listen: HOST,
      ApiHost: HOST,
      RaftPort: String(basePort + 10),
      ReplPort: String(basePort + 11),
      ApiPort: String(basePort + 12),
    },
  });
  expect((await stat(join(directory, "node2"))).mode & 0o777).toBe(0o700);
  io.signal();
  expect(await ended).toBe(EXIT.done);
  expect(io.out).toContain("node3 | stopped\n");
  expect(io.out.match(/(?<=node3 \| )\w+ stopping/g), "a stop shows only errors").toEqual(["error stopping"]);
  expect(pids.map(isRunning)).toEqual([false, false, false]);
  expect(io.listeners).toBe(0);
});

test("up --json prints one document with the nodes, and other lines to standard error", async () => {
  const ended = up("--json", "--nodes", "2");
  await io.seen(/\n/);
  io.signal();
  expect(await ended).toBe(EXIT.done);
  const { data } = JSON.parse(io.out) as { data: { nodes: object[] } };
  expect(data.nodes[0]).toEqual({
    name: "node1",
    api: `http://${HOST}:${basePort + 2}`,
    ports: { raft: basePort, repl: basePort + 1, api: basePort + 2 },
    data: join(directory, "node1"),
    pid: expect.any(Number),
    leader: true,
  });
  expect(io.err).toContain("node2 | warn starting");
});

test("up says when its nodes take long to become ready, and stops on a signal meanwhile", async () => {
  io.env["FAKE"] = "node2:never-ready";
  const ended = up("--nodes", "2");
  await eventually(() => expect(io.err).toContain("raise --nodes"));
  io.signal();
  expect(await ended).toBe(EXIT.done);
  expect(io.out).not.toContain("Ctrl-C");
});

test("up restarts a killed node, and shows its new process id in place of the steps of its start", async () => {
  const ended = up("--nodes", "2");
  await io.seen(/Ctrl-C/);
  process.kill(pidsIn(io.out)[0]!, "SIGKILL");
  await io.seen(/node1 ended: killed by SIGKILL; restarting\nnode1 \| warn starting.*\nnode1 runs again, .* \d+\n/);
  await io.seen(/node1 is now the leader, with the process id \d+\n/);
  expect(io.out).not.toMatch(/\| info|node2 is now/);
  io.signal();
  expect(await ended).toBe(EXIT.done);
});

test("up fails if a node ends before the cluster is ready, and stops the others", async () => {
  io.env["FAKE"] = "node2:wrong-config";
  expect(await up()).toBe(EXIT.failed);
  expect(io.out).toContain("node2 | disterd: wrong configuration\n");
  expect(io.err).toContain("node2 ended before the cluster was ready: exit code 78");
  expect(await isFree(HOST, basePort + 2)).toBe(true);
});

test("the nodes of up end if up is killed", async () => {
  const script = fileURLToPath(new URL("up-child.ts", import.meta.url));
  const args = ["--conditions=@dister/source", script, DAEMON, directory, String(basePort)];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  child.stdout.setEncoding("utf8").on("data", (text: string) => io.stdout.write(text));
  await io.seen(/Ctrl-C/);
  const pids = pidsIn(io.out);
  expect(pids.map(isRunning)).toEqual([true, true]);
  child.kill("SIGKILL");
  await eventually(() => expect(pids.map(isRunning)).toEqual([false, false]));
});

test("up fails if its nodes end, even if another cluster answers on the same ports", async () => {
  const first = up();
  await io.seen(/Ctrl-C/);
  const second = new Capture({ PATH: process.env["PATH"], FAKE: "node1:wrong-config" });
  const args = ["up", "--data", directory, "--base-port", String(basePort)];
  expect(await run(args, second, { daemon: DAEMON })).toBe(EXIT.failed);
  expect(second.err).toMatch(/node\d ended before the cluster was ready/);
  io.signal();
  expect(await first).toBe(EXIT.done);
});
