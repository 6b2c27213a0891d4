import { get } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { LIMITS } from "@dister/types";
import { median } from "./load.ts";
import { System } from "./systems.ts";

/** Measures how long `/health/live` takes on a new connection, while other callers keep a node busy with expensive choices. */
const { values } = parseArgs({
  options: {
    callers: { type: "string", default: "64" },
    instances: { type: "string", default: String(LIMITS.serviceInstancesMax) },
    probes: { type: "string", default: "5" },
    path: {
      type: "string",
      default: `/api/v1/services/shop/balance/many?policy=hash&key=a&count=${LIMITS.balanceCountMax}`,
    },
  },
});
const BATCH = 500;
const PAUSE_MS = 200;

const system = await System.dister("dister", { nodes: 1 });

/** Returns the milliseconds that a request takes on a new connection. */
function timeOf(path: string): Promise<number> {
  const startMs = performance.now();
  return new Promise((resolve, reject) => {
    get({ host: "127.0.0.1", port: system.ports[0], path, agent: false }, (reply) => {
      const check = (body: string) =>
        reply.statusCode === 200 ? resolve(performance.now() - startMs) : reject(new Error(body));
      text(reply).then(check, reject);
    }).on("error", reject);
  });
}

async function timesOf(path: string): Promise<number[]> {
  const timesMs: number[] = [];
  while (timesMs.length < Number(values.probes)) {
    await delay(PAUSE_MS);
    timesMs.push(await timeOf(path));
  }
  return timesMs;
}

try {
  const instances = Array.from({ length: Number(values.instances) }, (_, at) => ({
    id: `i${at}`,
    host: "127.0.0.1",
    port: 1 + at,
    checks: [],
  }));
  for (let from = 0; from < instances.length; from += BATCH)
    await system.call("/api/v1/batch/set-services", [{ name: "shop", instances: instances.slice(from, from + BATCH) }]);
  const aloneMs = median(await timesOf(values.path));
  let isBusy = true;
  const callers = Array.from({ length: Number(values.callers) }, async () => {
    while (isBusy) await timeOf(values.path);
  });
  const probesMs = await timesOf("/health/live").finally(() => (isBusy = false));
  await Promise.all(callers);
  const longestMs = Math.max(...probesMs);
  console.log(`one expensive request alone: ${aloneMs.toFixed(0)} ms`);
  console.log(
    `/health/live beside ${values.callers} callers: ${median(probesMs).toFixed(0)} ms, at most ${longestMs.toFixed(0)} ms`,
  );
  console.log(`the longest probe has waited for ${(longestMs / aloneMs).toFixed(1)} expensive requests`);
} finally {
  await system.stop();
}
