// Measures what a write costs the state machine in a small and in a large fleet, of which a fifth is away.

import { parseArgs } from "node:util";
import { CatalogNodes } from "@dister/model/consul-catalog";
import { LIMITS, NO_LOGGER } from "@dister/types";
import { openStore } from "../src/index.ts";
import { Fleet, FREQUENT, nameOf } from "../test/fleet.ts";

const { values } = parseArgs({ options: { sizes: { type: "string", default: "100,5000" } } });
const ROUND_MS = 200;
const NO_MEMBERS = [] as const;
const members = () => NO_MEMBERS;
let nodes: CatalogNodes | undefined;

const REPEATED: typeof FREQUENT = {
  ...FREQUENT,
  "a node restarts, and Consul's catalog finds it": async (fleet, at) => {
    await fleet.join(at);
    nodes = CatalogNodes.of({ members, state: fleet.store }, nodes);
    nodes.get(nameOf(at));
  },
  "a machine is drained and resumed": async (fleet, at) => {
    for (const mode of ["draining", "active"] as const)
      await fleet.write({ type: "machineMode", name: nameOf(at), mode });
  },
  "the leader writes the time": (fleet) => fleet.write({ type: "serviceStatus", changes: [] }),
  "the usage of all owners is read": async ({ store }) => void store.owners().map((owner) => store.usage(owner)),
};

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
  record(`once: ${row}`, cpuMs() - startMs);
  return result;
}

/** Returns the time of one call in the fastest of three rounds. */
async function msEach(work: (nth: number) => Promise<void>): Promise<number> {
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
  for (const [row, work] of Object.entries(REPEATED)) record(row, await msEach((nth) => work(fleet, nth % present)));
  await fleet.store.close();
}
for (const [row, costs] of msByRow) {
  const times = costs.map((ms) => `${ms.toFixed(3)} ms`.padStart(13)).join("");
  console.log(`${row.padEnd(60)}${times}; growth ${(costs.at(-1)! / costs[0]!).toFixed(1)}`);
}
