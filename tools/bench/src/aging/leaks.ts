// Compares heap snapshots of all nodes before and after many operations with names that never repeat.

import { cpSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { eventually, until } from "@dister/testing/internal";
import { tableRow } from "../load.ts";
import { type Cluster, callConsul, DISTERD, startDister } from "./cluster.ts";
import { disterJobs, OPERATIONS_PER_ROUND, Work } from "./work.ts";

const { values } = parseArgs({
  options: {
    operations: { type: "string", default: "1000000" },
    // These operations come first, and fill the caches and histories that have a limit.
    "warm-up": { type: "string", default: "250000" },
    // The rest before each snapshot. Request ids are remembered for 15 minutes.
    "rest-minutes": { type: "string", default: "16" },
    disterd: { type: "string", default: DISTERD },
    // A directory that gets the snapshots, which the developer tools of Chrome can open.
    keep: { type: "string" },
  },
});
const ROUNDS_AT_ONCE = 32;
const KINDS_SHOWN = 5;

interface Snapshot {
  readonly snapshot: { readonly meta: { readonly node_fields: string[]; readonly node_types: [string[]] } };
  readonly nodes: readonly number[];
  readonly strings: readonly string[];
}

/** Returns the KiB of each class of objects, and of each other type of value. */
function sizesIn({ snapshot: { meta }, nodes, strings }: Snapshot): Map<string, number> {
  const sizes = new Map<string, number>();
  for (let at = 0; at < nodes.length; at += meta.node_fields.length) {
    const field = (name: string): number => nodes[at + meta.node_fields.indexOf(name)]!;
    const type = meta.node_types[0][field("type")]!;
    for (const kind of ["all", type === "object" ? strings[field("name")]! : `(${type})`])
      sizes.set(kind, (sizes.get(kind) ?? 0) + field("self_size") / 1024);
  }
  return sizes;
}

async function takeSnapshots({ directory, nodes }: Cluster): Promise<Map<string, number>[]> {
  const sizes: Map<string, number>[] = [];
  const fileName = () => readdirSync(directory).find((name) => name.endsWith(".heapsnapshot"));
  for (const { child, ports } of nodes) {
    child.process.kill("SIGUSR2");
    await until(() => fileName() !== undefined, "a heap snapshot");
    // A node answers again when it has written the file.
    await eventually(() => callConsul(ports, "GET", "kv/ready"));
    const path = join(directory, fileName()!);
    sizes.push(sizesIn(JSON.parse(readFileSync(path, "utf8"))));
    if (values.keep !== undefined) cpSync(path, join(values.keep, fileName()!));
    rmSync(path);
  }
  return sizes;
}

await using cluster = await startDister(["--heapsnapshot-signal=SIGUSR2", values.disterd]);
const work = new Work(cluster, disterJobs);

async function snapshotsAfter(operations: number): Promise<Map<string, number>[]> {
  const endRound = work.roundCount + operations / OPERATIONS_PER_ROUND;
  const repeat = async (): Promise<void> => {
    while (work.roundCount < endRound) await work.round();
  };
  await Promise.all(Array.from({ length: ROUNDS_AT_ONCE }, repeat));
  console.log(`${work.roundCount * OPERATIONS_PER_ROUND} operations have ended. Errors:`, work.errors);
  // The time of the log advances only with writes.
  for (let second = 0; second < 60 * Number(values["rest-minutes"]); second++)
    await Promise.all([delay(1_000), eventually(() => callConsul(cluster.nodes[0]!.ports, "PUT", "kv/ready", second))]);
  return takeSnapshots(cluster);
}

const before = await snapshotsAfter(Number(values["warm-up"]));
const after = await snapshotsAfter(Number(values.operations));
for (const [node, sizes] of after.entries()) {
  const rows = Array.from(sizes, ([kind, kib]) => ({ kind, kib, growth: kib - (before[node]!.get(kind) ?? 0) }));
  const [all, ...kinds] = rows;
  console.log(tableRow(`node ${node}`, ["KiB", "growth"]));
  for (const { kind, kib, growth } of [all!, ...kinds.sort((a, b) => b.growth - a.growth).slice(0, KINDS_SHOWN)])
    console.log(tableRow(`  ${kind}`, [kib.toFixed(0), growth.toFixed(0)]));
}
