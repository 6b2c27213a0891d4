// Measures what dister costs a small machine, beside Consul. It runs the programs of the built package, as they are installed.

import { execFileSync, spawnSync } from "node:child_process";
import { lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Child, reservePorts, until } from "@dister/testing/internal";
import { consulLibrary } from "./libraries.ts";
import { alternate, fill, load, median, tableRow } from "./load.ts";
import { requirePrograms } from "./programs.ts";
import { CONSUL_SETTINGS, memoryMibOf, System } from "./systems.ts";

const BIN = join(import.meta.dirname, "../../../apps/cli/bin");
const { values } = parseArgs({
  options: {
    parts: { type: "string", default: "command,run,agent,server,log" },
    // The scripts of another installation, such as that of an earlier release.
    dister: { type: "string", default: join(BIN, "dister.js") },
    disterd: { type: "string", default: join(BIN, "disterd.js") },
    entries: { type: "string", default: "500000" },
    "without-consul": { type: "boolean", default: false },
  },
});
const hasConsul = !values["without-consul"];
if (hasConsul) requirePrograms("consul");
const hasEtcd = spawnSync("etcd", ["--version"]).error === undefined;
const COMMAND_RUNS = 20;
/** A process counts as idle this long after its start. */
const IDLE_MS = 20_000;
const SERVER = 'require("node:http").createServer((_, reply) => reply.end("ok")).listen(process.env.PORT)';

const disterd = [process.execPath, values.disterd];

const directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
const systems: System[] = [];
const children: Child[] = [];

const show = (name: string, ...cells: (number | undefined)[]): void =>
  console.log(tableRow(name, [...cells.map((cell) => cell?.toFixed(cell < 10 ? 2 : 0) ?? "")]));
const urlOf = ({ ports }: System): string => `http://127.0.0.1:${ports[0]}`;

async function started(starting: Promise<System>): Promise<System> {
  systems.push(await starting);
  return systems.at(-1)!;
}

function start(command: readonly string[]): Child {
  children.push(new Child(command, { cwd: directory, env: { PATH: process.env["PATH"]! } }));
  return children.at(-1)!;
}

const startDister = () => started(System.dister("dister", { program: disterd }));
const startConsul = async () => (hasConsul ? started(System.consul(async (port) => consulLibrary(port))) : undefined);

/** Returns the CPU time of one run of a command in milliseconds, from the total of this process's ended children. */
function cpuMsOf([program, ...args]: readonly string[]): number {
  const childrenMs = (): number => {
    const fields = readFileSync("/proc/self/stat", "utf8").split(") ")[1]!.split(" ");
    return (Number(fields[13]) + Number(fields[14])) * 10;
  };
  const beforeMs = childrenMs();
  for (let run = 0; run < COMMAND_RUNS; run++) execFileSync(program!, args);
  return (childrenMs() - beforeMs) / COMMAND_RUNS;
}

async function measureCommand(): Promise<void> {
  const dister = await startDister();
  const consul = await startConsul();
  const commands = [
    [process.execPath, "-e", "0"],
    [process.execPath, values.dister, "--api", urlOf(dister), "kv", "get", "ready"],
    ...(consul ? [["consul", "kv", "get", `-http-addr=${urlOf(consul)}`, "ready"]] : []),
  ];
  const [empty, ...others] = await alternate(commands, 5, async (command) => cpuMsOf(command));
  show("kv get: CPU time, ms", ...others.map(median));
  show("  over that of node -e 0", ...others.map((rounds) => median(rounds.map((ms, at) => ms / empty![at]!))));
}

async function measureRun(): Promise<void> {
  const dister = await startDister();
  const [port] = await reservePorts(1);
  const run = (name: string, ...args: string[]): Child =>
    start([process.execPath, values.dister, "--api", urlOf(dister), "run", name, `--state-dir=${name}`, ...args]);
  const worker = run("worker", "--protocol=none", "--", "sleep", "600");
  const web = run("web", `--listen=${port}`, "--check=/", "--", process.execPath, "-e", SERVER);
  await until(async () => (await fetch(`http://127.0.0.1:${port}`).catch(() => undefined))?.ok === true, "the proxy");
  for (let count = 0; count < 1_000; count++) await (await fetch(`http://127.0.0.1:${port}`)).text();
  await delay(IDLE_MS);
  show("dister run: private MiB", memoryMibOf(worker.pid, "RssAnon"));
  show("  with a proxy, after 1,000 calls", memoryMibOf(web.pid, "RssAnon"));
}

async function measureAgent(): Promise<void> {
  const dister = await startDister();
  const consul = await startConsul();
  const [raft, repl, api, http, dns, theirHttp, theirDns, serf] = await reservePorts(8);
  const agents = new Map<number, Child>();
  const flags = [
    ...["--Role=client", "--Name=idle", `--Peers=${dister.peers.join()}`, "--Ip=127.0.0.1", "--Listen=127.0.0.1"],
    ...["--SavePath=agent", `--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${api}`],
    ...[`--ConsulPort=${http}`, `--DnsPort=${dns}`],
  ];
  agents.set(http!, start([...disterd, ...flags]));
  if (consul) {
    const ports = `-hcl=ports { http = ${theirHttp}, dns = ${theirDns}, serf_lan = ${serf} }`;
    const own = ["-node=idle", "-data-dir=consul", `-retry-join=${consul.peers[0]}`, ports];
    agents.set(theirHttp!, start(["consul", "agent", ...CONSUL_SETTINGS, ...own]));
  }
  for (const port of agents.keys()) {
    // The first registration gives an agent of dister its lease.
    const request = { method: "PUT", body: '{"Name":"idle"}' };
    const register = () => fetch(`http://127.0.0.1:${port}/v1/agent/service/register`, request).catch(() => undefined);
    await until(async () => (await register())?.ok === true, "an agent");
  }
  await delay(IDLE_MS);
  show("an idle agent: resident MiB", ...[...agents.values()].map(({ pid }) => memoryMibOf(pid, "VmRSS")));
}

async function measureServer(): Promise<void> {
  const ofDister = await startDister();
  const ofConsul = await startConsul();
  const ofEtcd = hasEtcd ? await started(System.etcd()) : undefined;
  const subjects = [ofDister, ofConsul, ofEtcd].filter((system) => system !== undefined);
  await delay(IDLE_MS);
  show("an idle server: resident MiB", ofDister.rssMib(), ofConsul?.rssMib(), ofEtcd?.rssMib());
  for (const system of subjects) await fill(system);
  const results = await alternate(subjects, 7, (system) => load(system, "put", 64, 3));
  const [dister, consul, etcd] = [ofDister, ofConsul, ofEtcd].map((one) => one && results[subjects.indexOf(one)]);
  const of = (rounds: typeof dister, key: "rssMib" | "cpuUs") => rounds && median(rounds.map((one) => one[key]));
  show("a server under load: resident MiB", of(dister, "rssMib"), of(consul, "rssMib"), of(etcd, "rssMib"));
  show("  at its peak", ofDister.peakMib(), ofConsul?.peakMib(), ofEtcd?.peakMib());
  show("  CPU time of a put, us", of(dister, "cpuUs"), of(consul, "cpuUs"), of(etcd, "cpuUs"));
}

/** Returns the MiB that the files in a directory and its subdirectories occupy on the disk. */
function diskMibOf(path: string): number {
  const files = readdirSync(path, { recursive: true, encoding: "utf8" });
  const blocks = files.map((file) => lstatSync(join(path, file), { throwIfNoEntry: false })?.blocks ?? 0);
  return blocks.reduce((sum, count) => sum + count, 0) / 2_048;
}

/** Rewrites 2,000 keys, 300 kB in all, and reports the largest size that the log of the first node reaches. */
async function measureLog(): Promise<void> {
  const logs = [{ system: await startDister(), path: "dister.db/log" }];
  const consul = await startConsul();
  if (consul) logs.push({ system: consul, path: "raft" });
  const peaks = logs.map(() => 0);
  for (const [at, { system, path }] of logs.entries()) {
    system.keys = 2_000;
    for (let written = 0; written < Number(values.entries);) {
      written += (await load(system, "put", 192, 1)).count;
      peaks[at] = Math.max(peaks[at]!, diskMibOf(join(system.directoryOf(0), path)));
    }
  }
  show("the log on disk: most MiB", ...peaks);
}

const PARTS: Record<string, () => Promise<void>> = {
  command: measureCommand,
  run: measureRun,
  agent: measureAgent,
  server: measureServer,
  log: measureLog,
};

console.log(tableRow("", ["dister", hasConsul ? "Consul" : "", hasEtcd ? "etcd" : ""]));
try {
  for (const part of values.parts.split(",")) {
    try {
      await PARTS[part]!();
    } finally {
      await Promise.all(children.splice(0).map((child) => child.signal("SIGTERM")));
      await Promise.all(systems.splice(0).map((system) => system.stop()));
    }
  }
} finally {
  rmSync(directory, { recursive: true });
}
