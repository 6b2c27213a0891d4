import { createSocket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { reservePorts } from "../../../apps/daemon/src/testing/ports.ts";
import { System } from "./systems.ts";

/** Measures what waiting queries of the Consul API cost, and how many DNS questions a core answers. */
const { values } = parseArgs({
  options: { rounds: { type: "string", default: "5" }, seconds: { type: "string", default: "10" } },
});
const [rounds, seconds] = [Number(values.rounds), Number(values.seconds)];
const QUERIES = 500;
/** That of Prometheus. Each query ends and starts again this often, which is all that it costs. */
const WAIT_MS = 120_000;
const QUESTIONS_AT_ONCE = 32;
const TYPES = { A: 1, SRV: 33 };

const [consulPort, dnsPort] = (await reservePorts(2)) as [number, number];
const system = await System.dister("dister", { firstFlags: [`--ConsulPort=${consulPort}`, `--DnsPort=${dnsPort}`] });
try {
  const node = [1, 2, 3].map((n) => ({ host: `127.0.0.${n}`, port: 80, checks: [] }));
  await system.call(
    "/service",
    Array.from({ length: QUERIES }, (_, n) => ({ name: `s${n}`, node })),
  );
  const extra = await medianOf(async () => (await percentWhileWaiting(QUERIES)) - (await percentWhileWaiting(0)));
  console.log(`${QUERIES} blocking queries add ${extra.toFixed(2)} % of a core to three idle nodes`);
  for (const [name, type] of Object.entries(TYPES)) {
    console.log(
      `${(await medianOf(() => answersPerCpuSecond(type))).toFixed(0)} ${name} answers per second of CPU time`,
    );
  }
} finally {
  await system.stop();
}

async function medianOf(measure: () => Promise<number>): Promise<number> {
  const results: number[] = [];
  for (let round = 0; round < rounds; round++) results.push(await measure());
  return results.sort((a, b) => a - b)[rounds >> 1]!;
}

async function percentWhileWaiting(count: number): Promise<number> {
  const ends = Array.from({ length: count }, () => new AbortController());
  const queries = ends.map(async ({ signal }, n) => {
    // The first waits differ, so that the queries end evenly.
    let [index, waitMs] = ["0", Math.ceil((WAIT_MS * (n + 1)) / count)];
    for (;;) {
      const response = await fetch(
        `http://127.0.0.1:${consulPort}/v1/health/service/s${n}?index=${index}&wait=${waitMs}ms`,
        { signal },
      );
      const text = await response.text();
      if (!response.ok) throw new Error(text);
      if (index !== "0") waitMs = WAIT_MS;
      index = response.headers.get("x-consul-index")!;
    }
  });
  await delay(seconds * 300);
  const beforeUs = system.cpuUs();
  await Promise.race([delay(seconds * 1_000), ...queries]);
  const usedUs = system.cpuUs() - beforeUs;
  for (const end of ends) end.abort();
  return usedUs / seconds / 10_000;
}

async function answersPerCpuSecond(type: number): Promise<number> {
  const questions = Array.from({ length: QUERIES }, (_, n) => {
    const name = [`s${n}`, "service", "consul", ""].flatMap((label) => [label.length, ...Buffer.from(label)]);
    return Buffer.of(0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...name, 0, type, 0, 1);
  });
  let answers = 0;
  const socket = createSocket("udp4", (reply) => {
    // Only a reply with all three records counts.
    if (reply.readUInt16BE(6) === 3) socket.send(questions[answers++ % QUERIES]!);
  });
  socket.connect(dnsPort, "127.0.0.1");
  await once(socket, "connect");
  const beforeUs = system.cpuUs();
  for (const question of questions.slice(0, QUESTIONS_AT_ONCE)) socket.send(question);
  await delay(seconds * 200);
  socket.close();
  return (answers * 1e6) / Math.max(1, system.cpuUs() - beforeUs);
}
