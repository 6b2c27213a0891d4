import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { connect } from "@dister/client";
import { reservePorts, until } from "@dister/testing/internal";
import { createNode, type RunningNode } from "../../../apps/daemon/src/index.ts";
import { cpuUsOf, memoryMibOf, System } from "./systems.ts";

/** Measures an idle agent, and what many agents with checks cost the servers. Those are whole client nodes in this process. */
const { values } = parseArgs({
  options: {
    agents: { type: "string", default: "200" },
    checks: { type: "string", default: "20" },
    seconds: { type: "string", default: "60" },
  },
});
const agents = Number(values.agents);
const checks = Number(values.checks);
const seconds = Number(values.seconds);
/** The usual one of Consul's examples. */
const INTERVAL_MS = 10_000;
const STARTS_AT_ONCE = 10;
const DISTERD = join(import.meta.dirname, "../../../apps/daemon/dist/disterd.cjs");

const directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
const system = await System.dister("dister");
const client = connect({ urls: system.ports.map((port) => `http://127.0.0.1:${port}`), transport: "http" });
const nodes: RunningNode[] = [];
let runs = 0;
const target = createServer((socket) => {
  runs++;
  socket.on("error", () => undefined).resume();
});
try {
  await measureIdleAgent();
  await measureServers();
} finally {
  await Promise.all([client.close(), ...nodes.map((node) => node.stop())]);
  target.close();
  await system.stop();
  rmSync(directory, { recursive: true });
}

async function measureIdleAgent(): Promise<void> {
  const [raft, repl, api, consul, dns] = await reservePorts(5);
  const flags = [
    ...["--Role=client", "--Name=idle", `--Peers=${system.peers.join()}`, "--Ip=127.0.0.1", "--Listen=127.0.0.1"],
    ...[`--SavePath=${directory}/idle`, `--LogPath=${directory}/idle-log`, `--RaftPort=${raft}`, `--ReplPort=${repl}`],
    ...[`--ApiPort=${api}`, `--ConsulPort=${consul}`, `--DnsPort=${dns}`],
  ];
  const daemon = spawn(process.execPath, [DISTERD, ...flags], { stdio: ["ignore", "ignore", "inherit"] });
  const ended = once(daemon, "exit");
  try {
    // Its first registration gives it a lease.
    const register = () =>
      fetch(`http://127.0.0.1:${consul}/v1/agent/service/register`, { method: "PUT", body: '{"Name":"idle"}' });
    await until(async () => {
      if (daemon.exitCode !== null) throw new Error("the idle agent has ended");
      return (await register().catch(() => undefined))?.ok === true;
    }, "the idle agent");
    const [percent] = await percentsOf([() => cpuUsOf(daemon.pid!)]);
    console.log(
      `an idle agent: ${percent!.toFixed(2)} % of a core, ${memoryMibOf(daemon.pid!, "VmRSS").toFixed(0)} MiB`,
    );
  } finally {
    daemon.kill();
    await ended;
  }
}

async function measureServers(): Promise<void> {
  await once(target.listen(0, "127.0.0.1"), "listening");
  const names = Array.from({ length: agents }, (_, at) => `machine${at}`);
  const { port: checked } = target.address() as AddressInfo;
  while (names.length > 0) await Promise.all(names.splice(0, STARTS_AT_ONCE).map((name) => startAgent(name, checked)));
  await until(async () => (await passingCount()) === agents * checks, "passing checks");
  const runsBefore = runs;
  const startMs = performance.now();
  const percents = await percentsOf(system.ports.map((_, node) => () => system.cpuUs(node)));
  const rate = ((runs - runsBefore) * 1_000) / (performance.now() - startMs);
  console.log(`${agents} agents: ${await passingCount()} passing checks, ${rate.toFixed(0)} runs per second`);
  for (const [node, port] of system.ports.entries()) {
    const reply = await fetch(`http://127.0.0.1:${port}/api/v1/cluster/status`);
    const { raft } = (await reply.json()) as { raft: { role: string; term: number } };
    const cost = `${percents[node]!.toFixed(1)} % of a core, ${system.rssMib(node).toFixed(0)} MiB`;
    console.log(`${raft.role} in term ${raft.term}: ${cost}`);
  }
}

/** Starts a client node that has one instance of each service. */
async function startAgent(name: string, port: number): Promise<void> {
  const node = await createNode({
    Role: "client",
    Name: name,
    SavePath: join(directory, name),
    Peers: [...system.peers],
    Ip: "127.0.0.1",
    Listen: "127.0.0.1",
    Ports: { raft: 0, repl: 0, api: 0 },
  });
  nodes.push(node);
  const check = { type: "tcp", port, intervalMs: INTERVAL_MS } as const;
  const instances = [{ id: name, host: "127.0.0.1", port: nodes.length, checks: [check] }];
  await using local = connect({ urls: node.url, transport: "http", timeoutMs: 120_000 });
  await local.services.register(Array.from({ length: checks }, (_, at) => ({ name: `service${at}`, instances })));
}

async function passingCount(): Promise<number> {
  const services = await Promise.all(Array.from({ length: checks }, (_, at) => client.services.get(`service${at}`)));
  return services.flatMap((service) => service!.instances).filter(({ state }) => state === "passing").length;
}

/** The share of a core that each process uses after its code is compiled. */
async function percentsOf(cpuUs: readonly (() => number)[]): Promise<number[]> {
  await delay(seconds * 500);
  const beforeUs = cpuUs.map((read) => read());
  await delay(seconds * 1_000);
  return cpuUs.map((read, at) => (read() - beforeUs[at]!) / seconds / 10_000);
}
