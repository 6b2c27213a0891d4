import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { reservePorts } from "@dister/testing/internal";
import { fill, keyAt, load, median, VALUE } from "./load.ts";
import { MASS_CHANGES } from "./mass-changes.ts";
import { requirePrograms } from "./programs.ts";
import { System } from "./systems.ts";

/** Measures the longest turn of the event loop in any of three nodes with a large state, for each kind of work. */
const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "1000000" },
    services: { type: "string", default: "10000" },
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "3" },
    /** Regular expression for the names of the rows. */
    only: { type: "string", default: "" },
  },
});
requirePrograms("curl");
const PATHS = [
  "/api/v1/keys?limit=1000",
  "/service",
  "/api/v1/services?limit=0",
  "/api/v1/services?limit=1000",
  "/api/v1/prometheus/targets",
  "/api/v1/watch/state?service=*",
  "/metrics",
  "/api/v1/cluster/status",
  "/v1/kv/app/k0?recurse",
  "/v1/kv/app/k0?keys&separator=9",
  "/v1/catalog/services",
  "/v1/health/state/critical",
  "/v1/catalog/node/node0",
  "/v1/health/state/any",
  "/v1/health/service/s0",
  "/v1/agent/services",
  "/v1/agent/checks",
  "/api/v1/cluster/snapshot",
];
/** For Consul, all instances belong to the first node. */
const AT_NODE = "node0";
const BATCH = 100;
const LONG_MS = 10;
/** Time for the work that follows a change, such as new health checks. */
const AFTER_MS = 300;

const [consulPort] = await reservePorts(1);
const system = await System.dister("dister", { firstFlags: [`--ConsulPort=${consulPort}`], probe: "step-probe.ts" });

function register(from: number, count: number): Promise<string> {
  const instance = {
    host: "127.0.0.1",
    port: 1,
    checks: [{ type: "ttl", ttlMs: 86_400_000 }],
    start: "passing",
    machine: AT_NODE,
  };
  const names = Array.from({ length: count }, (_, at) => `s${from + at}`);
  const services = names.map((name) => ({ name, instances: [{ ...instance, id: name }] }));
  return system.call("/api/v1/batch/set-services?replace=true", services);
}

async function get(path: string): Promise<void> {
  const port = path.startsWith("/v1/") ? consulPort : system.ports[0];
  const curl = spawn("curl", ["--fail", `http://127.0.0.1:${port}${path}`], { stdio: "ignore" });
  if ((await once(curl, "exit"))[0] !== 0) throw new Error(`GET ${path} failed`);
}

const term = async (): Promise<number> => JSON.parse(await system.call("/api/v1/cluster/status")).raft.term;

/** @param prepare - by default a registration, so that no reply is cached. */
async function measure(name: string, work: () => Promise<unknown>, prepare = (): Promise<unknown> => register(0, 1)) {
  if (!new RegExp(values.only).test(name)) return;
  const rounds: number[][] = [];
  const firstTerm = await term();
  while (rounds.length < Number(values.rounds)) {
    await prepare();
    await system.askProbes<number>();
    await work();
    await delay(AFTER_MS);
    rounds.push(await system.askProbes<number>());
  }
  const longest = rounds.map((steps) => steps.reduce((a, b) => Math.max(a, b)));
  const all = rounds.flat();
  const times = `${median(longest).toFixed(1)} ms, at most ${Math.max(...longest).toFixed(1)} ms`;
  const long = `${all.filter((ms) => ms > LONG_MS).length} of ${all.length} too long`;
  console.log(`${name.padEnd(32)} ${times}; ${long}; ${(await term()) - firstTerm} elections`);
}

/** The last node joins again without data. Its start is not measured. */
async function replaceNode(): Promise<void> {
  await system.end(2, "SIGKILL", true);
  system.start(2);
  const isListening = (): Promise<unknown> => fetch(`http://127.0.0.1:${system.ports[2]}/health/live`);
  while (!(await isListening().catch(() => false))) await delay(5);
}

try {
  await fill(system, Number(values.keys));
  for (let from = 0; from < Number(values.services); from += BATCH) await register(from, BATCH);
  const seconds = Number(values.seconds);
  await delay(seconds * 1_000);
  await measure("nothing", () => delay(seconds * 1_000));
  for (const path of PATHS) await measure(path, () => get(path));
  await measure("registration of a service", () => register(0, 1));
  await measure("change of the leader", () => system.call("/api/v1/cluster/transfer", {}));
  await measure("log for a new member", () => system.ready(2), replaceNode);
  await measure("puts and checkpoints", () => load(system, "put", 64, seconds));
  for (const length of [1_000, 10_000]) {
    const many = Object.fromEntries(Array.from({ length }, (_, at) => [keyAt(at), VALUE]));
    await measure(`one write of ${length.toLocaleString("en")} keys`, () =>
      system.call("/api/v1/batch/set-keys", many),
    );
  }
  // At least 400 MB in five rounds, so that the first file of the log is removed.
  await measure("writes of 100 KB", async () => {
    for (let count = 0; count < 270 * seconds; count++)
      await system.call("/api/v1/batch/set-keys", { large: "v".repeat(100_000) });
  });
  await measure("snapshot for a new member", () => system.ready(2), replaceNode);
  for (const [name, prepare] of Object.entries(MASS_CHANGES)) {
    let change: () => Promise<unknown>;
    const settle = async (): Promise<void> => {
      change = await prepare(system);
      await delay(1_000);
    };
    await measure(name, () => change(), settle);
  }
} finally {
  await system.stop();
}
