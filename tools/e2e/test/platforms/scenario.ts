// The life of a cluster of one server, which platforms.deep.test.ts runs inside an emulator.
// The ports are fixed, because the network is private.
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join, resolve, sep } from "node:path";
import { connect } from "@dister/client";
import { Child, isOpen, until } from "@dister/testing/internal";
import { z } from "zod";

const BIN = join(import.meta.dirname, "../../../../apps/cli/bin");
const CLIENT_NODE = 5;
const RESTORED = 6;
const UP = 7;
const LARGE = "x".repeat(1_000_000);
/** Emulators are slow. */
const TIMEOUT_MS = 300_000;

const nodes = new Map<number, Child>();
const report = (text: string): void => void process.stdout.write(`${text}\n`);
const lastOutput = (): string =>
  [...nodes].map(([node, { output }]) => `node${node}: ${output.slice(-3_000)}`).join("\n");
const portOf = (node: number): number => 5000 + 10 * node;
const urlOf = (node: number): string => `http://127.0.0.1:${portOf(node) + 2}`;
const clientOf = (node: number) => connect({ urls: urlOf(node), cacheDir: "cache", timeoutMs: TIMEOUT_MS });
const segmentsOf = (node: number): string[] =>
  readdirSync(`node${node}/dister.db/log`).filter((name) => name.endsWith(".dlog"));

function flagsOf(node: number): string[] {
  const port = portOf(node);
  const peer = `127.0.0.1:${portOf(node === RESTORED ? node : 0)}`;
  return [
    ...[
      `--Name=node${node}`,
      `--SavePath=${resolve(`node${node}`)}`,
      `--LogPath=${node === RESTORED ? "logs" : ""}`,
      "--Ip=127.0.0.1",
      "--Listen=127.0.0.1",
    ],
    ...[`--RaftPort=${port}`, `--ReplPort=${port + 1}`, `--ApiPort=${port + 2}`],
    ...["--MinNode=1", `--Peers=${peer}`],
  ];
}

function launch(program: "dister" | "disterd", args: readonly string[]): Child {
  return new Child([process.execPath, join(BIN, `${program}.js`), ...args]);
}

/** Waits for a condition, and fails if a node ends meanwhile. */
async function waitFor(condition: () => boolean | Promise<boolean>): Promise<void> {
  await until(() => {
    for (const [node, child] of nodes) assert(!child.hasEnded, `node${node} has ended`);
    return condition();
  }, lastOutput);
}

async function start(node: number, ...flags: string[]): Promise<Child> {
  const child = launch("disterd", [...flagsOf(node), ...flags]);
  nodes.set(node, child);
  await waitFor(async () => (await fetch(`${urlOf(node)}/health/ready`, {}).catch(() => undefined))?.ok === true);
  return child;
}

async function kill(node: number): Promise<void> {
  const child = nodes.get(node)!;
  // A write can take over a second in an emulator on a busy machine, and the node is right to log that.
  assert.doesNotMatch(child.output, /"level":"error"(?!.*"log write stalled")|EPERM|EBUSY/);
  nodes.delete(node);
  await child.signal("SIGKILL");
}

/** Runs a command against a node, and returns its output. */
function dister(node: number, ...args: string[]): Promise<string> {
  return command("--api", urlOf(node), "--timeout", `${TIMEOUT_MS}ms`, ...args);
}

async function command(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await launch("dister", args).ended;
  assert.equal(code, 0, `dister ${args.join(" ")}: ${stdout}${stderr}`);
  return stdout.trim();
}

async function formCluster(): Promise<void> {
  const server = await start(0, "--BackupsDirectory=backups", `--ChecksCustom=${process.execPath}`);
  await waitFor(() => server.output.includes("backup saved"));
  assert.match((await launch("disterd", flagsOf(0)).ended).stderr, /in use/);
}

async function useCommands(): Promise<void> {
  await dister(0, "kv", "put", "app/color", "red");
  writeFileSync("editor.cjs", 'require("node:fs").writeFileSync(process.argv[2], "blue");');
  process.env["VISUAL"] = `"${process.execPath}" "${resolve("editor.cjs")}"`;
  await dister(0, "kv", "edit", "app/color");
  await dister(0, "kv", "export", "--prefix", "app/", `exported${sep}`);
  await dister(0, "kv", "import", "--prefix", "copy/", "exported", "--yes");
  assert.equal(await dister(0, "kv", "get", "copy/color"), "blue");
  assert.match(await dister(0, "status"), /node0/);
  await dister(0, "service", "add", "web", `127.0.0.1:${portOf(0) + 2}`);
  assert.match(await dister(0, "service", "ls"), /web/);
  assert.equal(await dister(0, "lock", "job", "--", process.execPath, "-p", "6 * 7"), "42");
}

/** The script prints too much and never ends, so the node must kill it. */
async function killScriptOfCheck(): Promise<void> {
  const [port, mark] = [portOf(0) + 9, resolve("checked")];
  const code = `net.createServer().listen(${port}, "127.0.0.1", () => { fs.writeFileSync(process.argv[1], ""); console.log("x".repeat(2000)); })`;
  const script = JSON.stringify([process.execPath, "-e", code, mark]);
  const instance = {
    host: "127.0.0.1",
    port,
    checks: [{ type: "custom", script, intervalMs: 3_600_000, timeoutMs: 60_000 }],
  };
  writeFileSync("service.json", JSON.stringify({ name: "job", instances: [instance] }));
  await dister(0, "service", "add", "service.json");
  await waitFor(async () => existsSync(mark) && !(await isOpen(port)));
  await dister(0, "service", "rm", "job");
}

async function useLibraryThroughClientNode(): Promise<void> {
  await start(CLIENT_NODE, "--Role=client");
  const client = clientOf(CLIENT_NODE);
  await client.kv.set("flags:*", "1");
  const config = await client.config("flags:*", z.number());
  await client.kv.set("flags:*", "2");
  await waitFor(() => config.value === 2);
  await client.close();
  assert.deepEqual(readdirSync("cache"), ["flags%3A*.json"]);
  await kill(CLIENT_NODE);
}

/** Writes until the server has removed its first log segment, which only a checkpoint allows. */
async function compactLog(): Promise<void> {
  const client = clientOf(0);
  const [first] = segmentsOf(0);
  assert(first !== undefined);
  for (let writes = 0; segmentsOf(0).includes(first); writes++) {
    assert(writes < 1_000, "the first log segment is never removed");
    await client.kv.set("large", LARGE + writes);
  }
  await client.close();
}

async function backUpKillAndRestart(): Promise<void> {
  await dister(0, "kv", "put", "last", "only in the log");
  await dister(0, "snapshot", "save", "saved.backup");
  await kill(0);
  const restarted = await start(0);
  assert.equal(await dister(0, "kv", "get", "last"), "only in the log");
  assert.equal(await dister(0, "kv", "get", "app/color"), "blue");
  // The node has never stopped cleanly, so only a checkpoint can have saved entries in its database.
  assert.match(restarted.output.split("\n").find((line) => line.includes("store opened"))!, /"applied":[1-9]/);
  await kill(0);
}

async function restoreAndReset(): Promise<void> {
  mkdirSync(`node${RESTORED}/dister.db`, { recursive: true });
  await command("snapshot", "restore", "saved.backup", ...flagsOf(RESTORED));
  for (const node of [RESTORED, 0]) {
    await start(node);
    assert.equal(await dister(node, "kv", "get", "last"), "only in the log");
    await kill(node);
  }
  await command("node", "reset", "--yes", "--delete", ...flagsOf(0));
  assert(!existsSync("node0/dister.db"));
}

async function runUp(): Promise<void> {
  const up = launch("dister", ["up", "--nodes=1", `--base-port=${portOf(UP)}`]);
  nodes.set(UP, up);
  await waitFor(() => up.output.includes("Press Ctrl-C"));
  await dister(UP, "kv", "put", "greeting", "hello");
  assert((await fetch(`${urlOf(UP)}/ui/`, {})).ok);
  process.kill(Number(/kill -9 (\d+)/.exec(up.output)![1]), "SIGKILL");
  await waitFor(() => up.output.includes("runs again"));
  assert.equal(await dister(UP, "kv", "get", "greeting"), "hello");
  await kill(UP);
  await waitFor(async () => !(await isOpen(portOf(UP))));
}

process.on("uncaughtException", (error) => {
  report(String(error.stack));
  report(lastOutput());
  process.exit(1);
});
for (const step of [
  formCluster,
  useCommands,
  killScriptOfCheck,
  useLibraryThroughClientNode,
  compactLog,
  backUpKillAndRestart,
  restoreAndReset,
  runUp,
]) {
  report(`${Math.round(process.uptime())} s: ${step.name}`);
  await step();
}
report(`passed on ${process.platform} ${process.arch}`);
process.exit(0);
