// The one file of `npm run executable`, with no Node.js in the PATH, and with a temporary directory that does not exist.

import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildExecutable } from "@dister/build";
import { Child, eventually, reservePorts, until } from "@dister/testing/internal";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { freeBase } from "../../../apps/cli/test/free-base.ts";
import { run } from "../src/run.ts";
import { currentVersion } from "../src/staged.ts";

const work = mkdtempSync(join(tmpdir(), "dister executable-"));
afterAll(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
const bin = join(work, "bin");
const DISTER = buildExecutable(bin);
for (const program of ["sh", "sleep"]) symlinkSync(`/bin/${program}`, join(bin, program));
const ENV = { PATH: bin, HOME: work, TMPDIR: join(work, "missing") };

const dister = (args: string[], env: Record<string, string> = {}) => run("dister", args, work, { ...ENV, ...env });

function start(command: readonly string[], env: Record<string, string> = {}): Child {
  const child = new Child(command, { cwd: work, env: { ...ENV, ...env } });
  onTestFinished(async () => void (await child.signal("SIGTERM")));
  return child;
}

it("the file is the command line, and the daemon through its link or its first argument", async () => {
  const version = currentVersion();
  for (const [command, stdout] of [
    [["dister"], `${version}\n`],
    [["disterd"], `disterd ${version}\n`],
    [["dister", "disterd"], `disterd ${version}\n`],
  ] as const) {
    expect(await start([...command, "--version"]).ended).toMatchObject({ code: 0, stdout, stderr: "" });
  }
  expect((await start(["disterd", "--Unknown"]).ended).code).toBe(78);
});

it("the file prints the licenses of dister, its libraries, the console, and Node.js", async () => {
  expect(await dister(["--help"])).toContain("dister --licenses");
  const text = await dister(["--licenses"]);
  for (const title of [/The dister authors/, /^better-sqlite3 /m, /^preact /m, /^Node\.js v/m])
    expect(text).toMatch(title);
});

it("dister up runs three nodes with the console, and dister run keeps a program running", async () => {
  const base = await freeBase();
  const up = start(["./bin/dister", "up", `--base-port=${base}`]);
  await up.prints(/Press Ctrl-C/);
  expect(up.output).toContain("./bin/dister ");
  const env = { DISTER_URL: `http://127.0.0.1:${base + 22}` };
  const page = await fetch(`${env.DISTER_URL}/ui/main.js`);
  expect([page.status, page.headers.get("content-encoding")]).toEqual([200, "gzip"]);

  start(["dister", "run", "worker", "--protocol=none", "--", "sleep", "600"], env);
  await until(async () => (await dister(["ps"], env).catch(() => "")).includes("passing"));
  await dister(["kv", "put", "color", "blue"], env);
  await dister(["snapshot", "save", "saved.backup"], env);
  expect(await dister(["snapshot", "keys", "saved.backup"])).toContain('"blue"');
});

it("a node writes its database in a thread, also after an upgrade has removed its file", async () => {
  const directory = join(work, "removed");
  mkdirSync(directory);
  copyFileSync(DISTER, join(directory, "disterd"));
  const [raft, repl, api] = await reservePorts(3);
  const flags = [
    ...["--MinNode=1", "--Ip=127.0.0.1", "--Listen=127.0.0.1", `--SavePath=${directory}`],
    ...[`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${api}`],
  ];
  const env = { DISTER_URL: `http://127.0.0.1:${api}` };
  const node = start([join(directory, "disterd"), ...flags]);
  await eventually(() => dister(["kv", "put", "color", "ultramarine"], env));
  rmSync(join(directory, "disterd"));
  // A purge writes a new database, with a new thread.
  await dister(["kv", "put", "password", "tiger"], env);
  await dister(["kv", "rm", "--purge", "password"], env);
  // All threads share one SQLite, which is in memory, where no other user can change it.
  const code = readFileSync(`/proc/${node.pid}/maps`, "utf8").match(/^.* r-xp .*(memfd:|\.node).*$/gm);
  expect(code).toEqual([expect.stringContaining("/memfd:")]);
  expect((await node.signal("SIGTERM")).code, node.output).toBe(0);
  expect(readFileSync(join(directory, "dister.db/state.db"), "latin1")).toContain("ultramarine");

  start(["disterd", ...flags]);
  expect(await eventually(() => dister(["kv", "get", "color"], env))).toBe("ultramarine\n");
});

it("init and join start secured nodes, and leave stops a node that was started through the link", async () => {
  const [first, second] = [join(work, "first"), join(work, "second")];
  const setUp = async (command: string[], directory: string) => {
    const options = ["--dir", directory, "--address=127.0.0.1", `--base-port=${await freeBase()}`];
    const { code, stdout, stderr } = await start(["dister", ...command, ...options]).ended;
    expect(code, stderr).toBe(0);
    return { stdout, pid: Number(/started process (\d+)/.exec(stderr)![1]) };
  };
  const { stdout } = await setUp(["init", "--name=first"], first);
  onTestFinished(async () => void (await dister(["leave", "--dir", first, "--force", "--yes"])));
  const { pid } = await setUp(["join", stdout.match(/dister_join_\S+/g)!.at(-1)!, "--name=second"], second);
  process.kill(pid, "SIGTERM");
  await eventually(() => expect(readFileSync(join(second, "disterd.log"), "utf8")).toContain('"msg":"stopped"'));

  const linked = start(["disterd", "--cfg", join(second, "dister.json")]);
  await linked.prints(/node started/);
  await dister(["leave", "--dir", second, "--force", "--yes"]);
  expect((await linked.ended).code).toBe(0);
});
