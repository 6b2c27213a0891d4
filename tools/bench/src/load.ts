import type { BenchClient } from "./client.ts";
import { KEYS, type System, type Target } from "./systems.ts";

export const KINDS = ["put", "get", "local-get"] as const;
export type Kind = (typeof KINDS)[number];

export interface Measured {
  readonly perSecond: number;
  /** Latencies in milliseconds. */
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  /** CPU time of all servers per operation. */
  readonly cpuUs: number;
  readonly rssMib: number;
}

const BATCH_KEYS = 250;
export const VALUE = "v".repeat(128);
export const keyAt = (number: number): string => `app/k${String(number).padStart(6, "0")}`;

/** Keeps this many calls in flight, spread over all nodes: each client sends its next call after a reply. */
export async function load(system: Target, kind: Kind, connections: number, seconds: number): Promise<Measured> {
  const { ports, keys } = system;
  // Another node first in each round: otherwise a single connection would use the leader of one system by chance.
  const first = system.loads++;
  const opened = Array.from({ length: connections }, (_, at) => system.connect(ports[(first + at) % ports.length]!));
  const clients = await Promise.all(opened);
  const latencies: number[] = [];
  const startMs = performance.now();
  const endMs = startMs + seconds * 1_000;
  const cpuUs = system.cpuUs();
  const run = async (client: BenchClient, from: number): Promise<void> => {
    // Scattered keys, which differ between the connections.
    for (let number = from * 7_919; performance.now() < endMs; number += 104_729) {
      const sentMs = performance.now();
      await (kind === "put"
        ? client.put(keyAt(number % keys), VALUE)
        : client.get(keyAt(number % keys), kind === "local-get"));
      latencies.push(performance.now() - sentMs);
    }
  };
  await Promise.all(clients.map(run));
  const tookSeconds = (performance.now() - startMs) / 1_000;
  const usedUs = system.cpuUs() - cpuUs;
  for (const client of clients) client.close();
  latencies.sort((a, b) => a - b);
  const count = latencies.length;
  return {
    ...{ perSecond: count / tookSeconds, p50: percentile(latencies, 0.5), p99: percentile(latencies, 0.99) },
    ...{ p999: percentile(latencies, 0.999), cpuUs: usedUs / count, rssMib: system.rssMib() },
  };
}

export function percentile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))]!;
}

export const median = (numbers: readonly number[]): number => numbers.toSorted((a, b) => a - b)[numbers.length >> 1]!;

/** Writes every key once, which also warms up the code. Keys beyond the usual number are written in batches, for dister only. */
export async function fill(system: System, keys = KEYS): Promise<void> {
  const { ports } = system;
  system.keys = keys;
  for (let from = KEYS; from < keys; from += BATCH_KEYS) {
    const pairs = Array.from({ length: Math.min(BATCH_KEYS, keys - from) }, (_, at) => [keyAt(from + at), VALUE]);
    await system.call("/kv", Object.fromEntries(pairs));
  }
  const opened = Array.from({ length: 192 }, (_, at) => system.connect(ports[at % ports.length]!));
  const clients = await Promise.all(opened);
  let next = 0;
  await Promise.all(
    clients.map(async (client) => {
      while (next < Math.min(keys, KEYS)) await client.put(keyAt(next++), VALUE);
      client.close();
    }),
  );
}
