// What one pause does to a client node with a thousand cached services on a slow machine. Signals let the node run for only a part of the time.

import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { connect } from "@dister/client";
import { LIMITS } from "@dister/types";
import { memoryMibOf } from "../systems.ts";
import { DISTERD, lossCount, resolverAt, SERVER_COUNT, startDister } from "./cluster.ts";

const { values } = parseArgs({
  options: {
    // The part of the time in which the client node runs.
    percent: { type: "string", default: "10" },
    seconds: { type: "string", default: "60" },
    // The script of another installation.
    disterd: { type: "string", default: DISTERD },
  },
});
const PAUSE_MS = 3_000;

await using cluster = await startDister([values.disterd]);
const { child, ports } = cluster.nodes[SERVER_COUNT]!;
await using client = connect({ urls: `http://127.0.0.1:${ports.api}` });
const names = Array.from({ length: LIMITS.servicesPerWriteMax }, (_, at) => `s${at}`);
await client.services.register(
  names.map((name) => ({ name, instances: [{ host: "127.0.0.1", port: 80, checks: [] }] })),
);
for (const name of names) await client.balance(name);
const before = { mib: memoryMibOf(child.pid, "VmRSS"), lossCount: lossCount(cluster) };

async function pause(ms: number): Promise<void> {
  child.process.kill("SIGSTOP");
  await delay(ms);
  child.process.kill("SIGCONT");
}

await pause(PAUSE_MS);
const resolver = resolverAt(ports);
const queries: Promise<boolean>[] = [];
for (let tenth = 0; tenth < 10 * Number(values.seconds); tenth++) {
  if (tenth % 5 === 0)
    queries.push(
      resolver.resolve4("s0.service.consul").then(
        () => true,
        () => false,
      ),
    );
  await delay(Number(values.percent));
  await pause(100 - Number(values.percent));
}
const failedCount = (await Promise.all(queries)).filter((isAnswered) => !isAnswered).length;
console.log(`losses of the server: ${lossCount(cluster) - before.lossCount}`);
console.log(`failed DNS queries: ${failedCount} of ${queries.length}`);
console.log(`resident MiB: ${before.mib.toFixed(0)} before, and at most ${memoryMibOf(child.pid, "VmHWM").toFixed(0)}`);
