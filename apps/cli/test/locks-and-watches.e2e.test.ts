import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { eventually, isRunning } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

/** `dister`, bundled from its sources. */
const MAIN = fileURLToPath(new URL("../dist/dister.cjs", import.meta.url));
const NODE_OPTIONS = "--conditions=@dister/source";

const directory = mkdtempSync(join(tmpdir(), "dister-locks-"));
let url: string;

beforeAll(async () => {
  const node = await startTestNode();
  ({ url } = node);
  return node.stop;
});
afterAll(() => {
  rmSync(directory, { recursive: true, force: true });
});

/** Runs a command in this process. */
async function dister(...argv: string[]): Promise<{ code: number; out: string; err: string }> {
  const io = new Capture({ DISTER_URL: url });
  const code = await run(argv, io);
  return { code, out: io.out, err: io.err };
}

interface Started {
  readonly child: ChildProcess;
  readonly output: Capture;
  /** Exit code, or the name of a signal. */
  readonly ended: Promise<number | string>;
}

/** Starts a command in a process of its own. */
function start(...argv: string[]): Started {
  const env = { ...process.env, DISTER_URL: url, NODE_OPTIONS };
  const child = spawn(process.execPath, [MAIN, ...argv], { env, stdio: ["ignore", "pipe", "pipe"] });
  const output = new Capture();
  child.stdout.setEncoding("utf8").on("data", (text: string) => output.stdout.write(text));
  child.stderr.setEncoding("utf8").on("data", (text: string) => output.stderr.write(text));
  onTestFinished(() => void child.kill("SIGKILL"));
  return { child, output, ended: once(child, "close").then(([code, signal]) => (code ?? signal) as number | string) };
}

test("elect runs the command of a candidate, and prints the leader meanwhile", async () => {
  const candidate = start("elect", "boss", "--value", "first", "--", "sh", "-c", "echo elected; exec sleep 60");
  await candidate.output.seen(/elected/);
  expect(await dister("elect", "boss")).toMatchObject({ code: 0, out: "first\n" });
  candidate.child.kill("SIGTERM");
  await candidate.ended;
  expect(await dister("elect", "boss")).toMatchObject({ code: 4 });
});

describe("lock", () => {
  test("runs a command with its token, and exits with its status", async () => {
    const script = 'echo "$DISTER_LOCK_TOKEN $DISTER_LOCK_FENCE"; exit 42';
    const { output, ended } = start("lock", "job", "--", "sh", "-c", script);
    expect(await ended).toBe(42);
    const [, token, fence] = /^(\d+) (\S+)\n$/.exec(output.out)!;
    expect(fence).toBe(`job:${token}`);
    // The lock is free again at once.
    expect(await dister("kv", "put", "a", "1", "--fence", fence!)).toMatchObject({ code: 8 });
    expect(await start("lock", "job", "--wait", "0", "--", "true").ended).toBe(0);
  });

  test("exits with 8 if another owner holds the lock for longer than --wait, and runs nothing", async () => {
    const holder = start("lock", "held", "--value", "first", "--", "sh", "-c", "echo on; exec sleep 60");
    await holder.output.seen(/on\n/);
    const other = start("lock", "held", "--wait", "100ms", "--", "echo", "ran");
    expect(await other.ended).toBe(8);
    expect([other.output.out, other.output.err]).toEqual(["", "ERROR: lock 'held' is held by another lease\n"]);
    holder.child.kill("SIGTERM");
    expect(await holder.ended).toBe(128 + 15);
  });

  test("passes on signals, and keeps the lock until the command has ended", async () => {
    const script = 'trap "sleep 0.5; echo cleaned; exit 7" TERM; echo on; while :; do sleep 0.1; done';
    const { child, output, ended } = start("lock", "signals", "--", "sh", "-c", script);
    await output.seen(/on\n/);
    child.kill("SIGTERM");
    expect(await dister("lock", "signals", "--wait", "0", "--", "true")).toMatchObject({ code: 8 });
    expect(await ended).toBe(7);
    expect(output.out).toBe("on\ncleaned\n");
  });

  test("ends a command that ignores SIGTERM when the lock is lost, and exits with 125", async () => {
    const script = 'trap "echo asked" TERM; echo "on $$"; while :; do sleep 0.1; done';
    const { output, ended } = start("lock", "lost", "--ttl", "5s", "--", "sh", "-c", script);
    const [, pid] = await output.seen(/on (\d+)\n/);
    await endLeaseOf("lost");
    await output.seen(/asked\n/);
    expect(isRunning(Number(pid))).toBe(true);
    expect(await ended).toBe(125);
    expect(isRunning(Number(pid))).toBe(false);
    expect(output.err).toMatch(/^lost the lock 'lost', so the command was stopped: no lease \d+/m);
  });

  test("ends the processes that the command has started", async () => {
    const { child, output, ended } = start(
      "lock",
      "group",
      "--ttl",
      "5s",
      "--",
      "sh",
      "-c",
      "echo on; sleep 60; echo on",
    );
    await output.seen(/on\n/);
    await endLeaseOf("group");
    // The output is closed when all of them have ended.
    expect(await ended).toBe(125);
    expect([output.out, child.exitCode]).toEqual(["on\n", 125]);
  });

  test("kill -9 of the holder ends its command, and the next one gets the lock with a higher token", async () => {
    const script = 'echo "$DISTER_LOCK_TOKEN $$"; exec sleep 60';
    const first = start("lock", "killed", "--ttl", "5s", "--", "sh", "-c", script);
    const [, token, pid] = await first.output.seen(/(\d+) (\d+)\n/);
    const second = start(
      "lock",
      "killed",
      "--",
      "sh",
      "-c",
      `kill -0 ${pid} 2>/dev/null; echo "$DISTER_LOCK_TOKEN $?"`,
    );
    await eventually(async () => expect((await lockNamed("killed")).waiting).toBe(1));
    first.child.kill("SIGKILL");
    expect(await second.ended).toBe(0);
    const [, next, isGone] = /(\d+) (\d)\n/.exec(second.output.out)!;
    expect(Number(next)).toBeGreaterThan(Number(token));
    expect(isGone).toBe("1");
  });

  test.each<[string, number]>([
    ["no-such-command", 127],
    ["/", 126],
  ])("%s cannot be run", async (command, code) => {
    const { output, ended } = start("lock", "x", "--", command);
    expect(await ended).toBe(code);
    expect(output.err).toMatch(/^cannot run "/);
  });

  test("a signal ends the wait", async () => {
    const holder = start("lock", "queue", "--", "sh", "-c", "echo on; exec sleep 60");
    await holder.output.seen(/on\n/);
    const waiting = start("lock", "queue", "--", "echo", "ran");
    await eventually(async () => expect((await lockNamed("queue")).waiting).toBe(1));
    waiting.child.kill("SIGINT");
    expect(await waiting.ended).toBe(128 + 2);
    expect((await lockNamed("queue")).waiting).toBe(0);
    expect(waiting.output.out).toBe("");
  });
});

interface LockState {
  readonly holder: { readonly lease: number } | null;
  readonly waiting: number;
}

async function lockNamed(name: string): Promise<LockState> {
  const response = await fetch(`${url}/api/v1/locks/${name}`);
  return (await response.json()) as LockState;
}

/** Ends a lease like a cluster that has not received its renewals. */
async function endLeaseOf(name: string): Promise<void> {
  const { lease } = (await lockNamed(name)).holder!;
  expect((await fetch(`${url}/api/v1/leases/${lease}`, { method: "DELETE" })).status).toBe(200);
}

describe("watch", () => {
  test("prints the current state, then each change with its time, and exits with 0 on Ctrl-C", async () => {
    const client = connect({ urls: url });
    await client.kv.set("w/old", "1");
    const { child, output, ended } = start("watch", "--prefix", "w/");
    await output.seen(/^put w\/old : 1\n/);
    await eventually(async () => {
      await client.kv.set("w/new", "2");
      expect(output.out).toMatch(/Z put w\/new : 2\n/);
    });
    await client.kv.delete("w/new");
    await output.seen(/Z delete w\/new\n/);
    child.kill("SIGINT");
    expect(await ended).toBe(0);
    expect(output.err).toBe("");
  });

  test("--json prints an object per line, and marks the end of the current state", async () => {
    await dister("kv", "put", "j/a", "1");
    const { child, output, ended } = start("watch", "--prefix", "j/", "--json");
    await output.seen(/"progress"/);
    await dister("kv", "put", "j/a", "2");
    await output.seen(/"value":"2"/);
    child.kill("SIGINT");
    expect(await ended).toBe(0);
    const events = output.out
      .trimEnd()
      .split("\n")
      .map((line) => (JSON.parse(line) as { data: { type: string } }).data);
    expect(events).toMatchObject([{ type: "put", value: "1" }, { type: "progress" }, { type: "put", value: "2" }]);
  });

  test("follows locks, services, and members", async () => {
    const holder = start("lock", "seen", "--value", "me", "--", "sh", "-c", "echo on; exec sleep 60");
    await holder.output.seen(/on\n/);
    const locks = start("watch", "--lock", "seen");
    await locks.output.seen(/^seen: held by me \(token \d+\)\n/);
    const services = start("watch", "--service");
    const members = start("watch", "--members");
    await members.output.seen(/^node1 \(voter\)\n/);
    holder.child.kill("SIGTERM");
    await locks.output.seen(/Z seen: free\n/);
    const file = join(directory, "web.json");
    writeFileSync(
      file,
      JSON.stringify({
        name: "web",
        instances: [{ id: "a", host: "127.0.0.1", checks: [{ type: "ttl", ttlMs: 60_000 }] }],
      }),
    );
    expect(await dister("service", "add", file)).toMatchObject({ code: 0 });
    await services.output.seen(/service web\n.*web a: unknown\n/);
    expect(await dister("service", "rm", "web")).toMatchObject({ code: 0 });
    await services.output.seen(/Z web a: removed\n.*Z delete web\n/);
  });
});

describe("export and import", () => {
  test("restore text and bytes, also when the import is repeated", async () => {
    const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
    const file = join(directory, "bytes");
    writeFileSync(file, bytes);
    expect(await dister("kv", "put", "e/bytes", "--file", file)).toMatchObject({ code: 0 });
    expect(await dister("kv", "put", "e/text", "a\u2028\n\u0001ü")).toMatchObject({ code: 0 });
    const saved = join(directory, "saved");
    expect(await dister("kv", "export", saved, "--prefix", "e/")).toMatchObject({ code: 0 });
    expect(await dister("kv", "rm", "--prefix", "e/")).toMatchObject({ code: 0, out: "deleted 2 keys\n" });
    for (const summary of ["2 added", "2 unchanged"]) {
      expect(await dister("kv", "import", saved)).toMatchObject({ code: 0, out: expect.stringContaining(summary) });
      expect((await dister("kv", "export", "--prefix", "e/")).out).toBe(readFileSync(saved, "utf8"));
    }
    const env = { ...process.env, DISTER_URL: url, NODE_OPTIONS };
    expect(spawnSync(process.execPath, [MAIN, "kv", "get", "--raw", "e/bytes"], { env }).stdout).toEqual(bytes);
  });

  test("more keys than fit into a page are listed, exported, and deleted", async () => {
    const client = connect({ urls: url });
    const pairs = Array.from({ length: 2_500 }, (_, i) => [`m/${String(i).padStart(4, "0")}`, "v"] as const);
    await client.kv.set(pairs);
    const keys = (await dister("kv", "ls", "m/", "--keys")).out.trimEnd().split("\n");
    expect(keys).toEqual(pairs.map(([key]) => key));
    expect((await dister("kv", "export", "--prefix", "m/")).out.split("\n")).toHaveLength(2_501);
    expect(await dister("kv", "rm", "--prefix", "m/", "--yes")).toMatchObject({ out: "deleted 2,500 keys\n" });
    expect((await dister("kv", "ls", "m/")).out).toBe("it's empty\n");
  });
});
