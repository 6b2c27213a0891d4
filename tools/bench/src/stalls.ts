import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { freePorts } from "../../../apps/daemon/test/daemons.ts";
import { fill, keyAt, median, percentile } from "./load.ts";
import { System } from "./systems.ts";

/** Measures for how long large requests block a node: the longest of the local reads that run back to back meanwhile. */
const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "1000000" },
    services: { type: "string", default: "10000" },
    rounds: { type: "string", default: "5" },
  },
});
const PATHS = [
  ...["/health", "/kv?limit=1000", "/service", "/service?limit=1000", "/service?format=prometheus-sd"],
  ...["/watch?service=*&wait=0", "/metrics", "/cluster/status", "/v1/kv/k0?recurse", "/v1/kv/k0?keys&separator=9"],
];
const BATCH = 100;

const [consulPort] = await freePorts(1);
const system = await System.dister("dister", { nodes: 1, firstFlags: [`--ConsulPort=${consulPort}`] });
try {
  await fill(system, Number(values.keys));
  const register = (from: number, count: number): Promise<string> => {
    const node = [{ host: "127.0.0.1", port: 1, ttl: 86_400_000, interval: 86_400_000 }];
    return system.call(
      "/service",
      Array.from({ length: count }, (_, at) => ({ name: `s${from + at}`, type: "ttl", node })),
    );
  };
  for (let from = 0; from < Number(values.services); from += BATCH) await register(from, BATCH);
  const probe = await system.connect(system.ports[0]!);
  const measure = async (name: string, work: () => Promise<unknown>, rounds = Number(values.rounds)) => {
    const [longest, usual]: [number[], number[]] = [[], []];
    for (let round = 0; round < rounds; round++) {
      const waits: number[] = [];
      const state = { isDone: false };
      const working = work().finally(() => (state.isDone = true));
      while (!state.isDone) {
        const startMs = performance.now();
        await probe.get(keyAt(0), true);
        waits.push(performance.now() - startMs);
      }
      await working;
      waits.sort((a, b) => a - b);
      longest.push(waits.at(-1)!);
      usual.push(percentile(waits, 0.99));
    }
    console.log(`${name.padEnd(32)} p99 ${median(usual).toFixed(1)} ms, at most ${median(longest).toFixed(1)} ms`);
  };
  // In another process, so that receiving a large reply does not delay the reads.
  const get = async (path: string): Promise<void> => {
    const port = path.startsWith("/v1/") ? consulPort : system.ports[0];
    const curl = spawn("curl", ["--fail", `http://127.0.0.1:${port}${path}`], { stdio: "ignore" });
    if ((await once(curl, "exit"))[0] !== 0) throw new Error(`GET ${path} failed`);
  };
  await measure("checkpoint and backup", () => get("/cluster/snapshot"), 1);
  await measure("nothing else", () => delay(1_000));
  for (const path of PATHS) await measure(path, () => get(path));
  // The health checks follow a moment later.
  await measure("registration of a service", () => register(0, 1).then(() => delay(300)));
  probe.close();
} finally {
  await system.stop();
}
