// Measures what writes and reads cost a server in a small and in a large fleet, of which a fifth is away. The exit code is 1 if a cost
// that must not follow the size of the fleet does.

import { parseArgs } from "node:util";
import { LIMITS, NO_LOGGER } from "@dister/types";
import { openStore } from "../../../../packages/store/src/index.ts";
import { Fleet, FREQUENT } from "../../../../packages/store/test/fleet.ts";
import { READS, Readers } from "./readers.ts";

const { values } = parseArgs({ options: { sizes: { type: "string", default: "500,5000" } } });
const ROUND_MS = 100;
/** A larger state misses the CPU's caches more often, so some growth remains. A scan of ten times the state grows about tenfold. */
const GROWTH_MAX = 3;
const ONCE = "once: ";

const msByRow = new Map<string, number[]>();
const record = (row: string, ms: number) => msByRow.set(row, [...(msByRow.get(row) ?? []), ms]);

/** Returns CPU time, which other programs on the machine do not change. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

async function once<T>(row: string, work: () => Promise<T>): Promise<T> {
  const startMs = cpuMs();
  const result = await work();
  record(ONCE + row, cpuMs() - startMs);
  return result;
}

/** Returns the time of one call in the fastest of three rounds. */
async function msEach(work: (nth: number) => Promise<unknown>): Promise<number> {
  const rounds: number[] = [];
  while (rounds.length < 3) {
    const startMs = cpuMs();
    let count = 0;
    while (cpuMs() < startMs + ROUND_MS) await work(count++);
    rounds.push((cpuMs() - startMs) / count);
  }
  return Math.min(...rounds);
}

async function copy({ store }: Fleet): Promise<void> {
  const other = await openStore({ path: ":memory:", logger: NO_LOGGER });
  const source = await store.snapshot();
  const sink = await other.restore(source.position, source.membership);
  for await (const chunk of source.chunks) await sink.write(chunk);
  await sink.commit();
  source.close();
  await other.close();
}

for (const size of values.sizes.split(",").map(Number)) {
  const fleet = await once("all machines boot", () => Fleet.of(size));
  await once("a snapshot is written and restored", () => copy(fleet));
  const present = size - Math.min(size / 5, LIMITS.leasesPerWriteMax);
  const lost = Array.from({ length: size - present }, (_, at) => present + at);
  await once("a fifth of the leases end", () => fleet.lose(lost));
  for (const [row, work] of Object.entries(FREQUENT)) record(row, await msEach((nth) => work(fleet, nth % present)));
  const readers = await once("the Consul API and DNS start", () => Readers.of(fleet));
  for (const [row, work] of Object.entries(READS)) record(row, await msEach((nth) => work(readers, nth % present)));
  await readers.close();
  await fleet.store.close();
}
for (const [row, costs] of msByRow) {
  const times = costs.map((ms) => `${ms.toFixed(3)} ms`.padStart(13)).join("");
  const growth = costs.at(-1)! / costs[0]!;
  const hasFailed = growth > GROWTH_MAX && !row.startsWith(ONCE);
  console.log(`${row.padEnd(64)}${times}; growth ${growth.toFixed(1)}${hasFailed ? ", too much" : ""}`);
  if (hasFailed) process.exitCode = 1;
}
