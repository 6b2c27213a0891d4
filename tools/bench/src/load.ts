import { KEYS, type System } from "./systems.ts";

export const KINDS = ["put", "get", "local-get"] as const;
export type Kind = (typeof KINDS)[number];

/** An operation that callers repeat: each starts the next one when its last has ended. */
export interface Work {
  readonly callers: number;
  /** @param count - number of operations that this caller has had. */
  run(caller: number, count: number): Promise<unknown>;
}

export interface Measured {
  readonly count: number;
  readonly perSecond: number;
  /** Latencies in milliseconds. */
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  /** CPU time of all servers per operation. */
  readonly cpuUs: number;
  /** CPU time of this process per operation. */
  readonly clientCpuUs: number;
  readonly rssMib: number;
}

const NAME_CHARS = 36;
const CELL_CHARS = 10;
const BATCH_KEYS = 250;
export const VALUE = "v".repeat(128);
export const keyAt = (number: number): string => `app/k${String(number).padStart(6, "0")}`;

/** Keeps this many calls in flight, spread over all nodes: each client sends its next call after a reply. */
export async function load(system: System, kind: Kind, connections: number, seconds: number): Promise<Measured> {
  const { ports, keys } = system;
  // Another node first in each round: otherwise a single connection would use the leader of one system by chance.
  const first = system.loads++;
  const opened = Array.from({ length: connections }, (_, at) => system.connect(ports[(first + at) % ports.length]!));
  const clients = await Promise.all(opened);
  const run = (caller: number, count: number): Promise<unknown> => {
    const key = scatteredKey(caller, count, keys);
    return kind === "put" ? clients[caller]!.put(key, VALUE) : clients[caller]!.get(key, kind === "local-get");
  };
  const measured = await measure(system, { callers: connections, run }, seconds);
  for (const client of clients) client.close();
  return measured;
}

/** The keys differ between the callers. */
export function scatteredKey(caller: number, count: number, keys: number): string {
  return keyAt((caller * 7_919 + count * 104_729) % keys);
}

export async function measure(system: System, work: Work, seconds: number): Promise<Measured> {
  const latencies: number[] = [];
  const cpuUs = system.cpuUs();
  const clientCpu = process.cpuUsage();
  const startMs = performance.now();
  const endMs = startMs + seconds * 1_000;
  const repeat = async (caller: number): Promise<void> => {
    for (let count = 0; performance.now() < endMs; count++) {
      const sentMs = performance.now();
      await work.run(caller, count);
      latencies.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: work.callers }, (_, caller) => repeat(caller)));
  const tookSeconds = (performance.now() - startMs) / 1_000;
  const { user, system: kernel } = process.cpuUsage(clientCpu);
  const usedUs = system.cpuUs() - cpuUs;
  latencies.sort((a, b) => a - b);
  const count = latencies.length;
  return {
    count,
    perSecond: count / tookSeconds,
    p50: percentile(latencies, 0.5),
    p99: percentile(latencies, 0.99),
    p999: percentile(latencies, 0.999),
    cpuUs: usedUs / count,
    clientCpuUs: (user + kernel) / count,
    rssMib: system.rssMib(),
  };
}

/** Measures the subjects in turn, in alternating order, because the machine's speed changes. Returns the rounds of each. */
export async function alternate<Subject, Result>(
  subjects: readonly Subject[],
  rounds: number,
  run: (subject: Subject) => Promise<Result>,
): Promise<Result[][]> {
  const results = subjects.map((): Result[] => []);
  const order = [...subjects.keys()];
  for (let round = 0; round < rounds; round++) {
    for (const at of round % 2 === 0 ? order : order.toReversed()) results[at]!.push(await run(subjects[at]!));
  }
  return results;
}

/** Divides each rate by that of the baseline in the same round; empty for the baseline itself. */
export function medianRatio(rounds: readonly Measured[], baseline = rounds): string {
  if (rounds === baseline) return "";
  return median(rounds.map(({ perSecond }, round) => perSecond / baseline[round]!.perSecond)).toFixed(2);
}

export function tableRow(name: string, cells: readonly string[]): string {
  return [name.padEnd(NAME_CHARS), ...cells.map((cell) => cell.padStart(CELL_CHARS))].join("").trimEnd();
}

/** Returns the numbers in the row of a table that {@link tableRow} has written. */
export function cellsOf(table: string, name: string): number[] {
  const row = table.split("\n").find((line) => line.startsWith(name.padEnd(NAME_CHARS)));
  return row?.slice(NAME_CHARS).trim().split(/ +/).map(Number) ?? [];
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
    await system.call("/api/v1/batch/set-keys", Object.fromEntries(pairs));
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
