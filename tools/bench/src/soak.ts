import { parseArgs } from "node:util";
import { keyAt, percentile, VALUE } from "./load.ts";
import { KEYS, System } from "./systems.ts";

/** Writes at a fixed rate and prints one line a minute: memory, disk, and latencies must not grow. */
const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "30" },
    /** Writes per second. */
    rate: { type: "string", default: "2500" },
  },
});

const CONNECTIONS = 192;
const TICK_MS = 5;

const system = await System.dister("dister");
try {
  const connecting = Array.from({ length: CONNECTIONS }, (_, at) => system.connect(system.ports[at % 3]!));
  const idle = await Promise.all(connecting);
  const waiting: number[] = [];
  let latencies: number[] = [];
  let number = 0;
  /** A write waits for a free connection, and this wait counts. */
  const send = async (): Promise<void> => {
    while (waiting.length > 0 && idle.length > 0) {
      const [client, dueMs] = [idle.pop()!, waiting.shift()!];
      number += 7_919;
      client.put(keyAt(number % KEYS), VALUE).then(() => {
        latencies.push(performance.now() - dueMs);
        idle.push(client);
        void send();
      }, fail);
    }
  };
  const startMs = performance.now();
  let due = 0;
  const timer = setInterval(() => {
    const nowMs = performance.now();
    for (; due < ((nowMs - startMs) * Number(values.rate)) / 1_000; due++) waiting.push(nowMs);
    void send();
  }, TICK_MS);
  for (let minute = 1; minute <= Number(values.minutes); minute++) {
    await new Promise((resolve) => setTimeout(resolve, startMs + minute * 60_000 - performance.now()));
    const sorted = latencies.sort((a, b) => a - b);
    latencies = [];
    const at = (share: number): string => percentile(sorted, share).toFixed(0);
    console.log(
      `${minute} min: ${(sorted.length / 60).toFixed(0)}/s, p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, ` +
        `at most ${at(1)} ms, memory ${system.rssMib().toFixed(0)} MiB, disk ${system.diskMib()} MiB`,
    );
  }
  clearInterval(timer);
} finally {
  await system.stop();
}

function fail(error: Error): never {
  throw error;
}
