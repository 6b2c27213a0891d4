// The resident memory of nodes over an hour of light work, beside Consul. It starts `disterd` as an operator would type it.

import { writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { tableRow } from "../load.ts";
import { requirePrograms } from "../programs.ts";
import { memoryMibOf } from "../systems.ts";
import { type Cluster, DISTERD, lossCount, SERVER_COUNT, startConsul, startDister } from "./cluster.ts";
import { plotSvg } from "./plot-svg.ts";
import { consulJobs, disterJobs, Work } from "./work.ts";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "60" },
    "round-ms": { type: "string", default: "150" },
    // The script of another installation.
    disterd: { type: "string", default: DISTERD },
    "without-consul": { type: "boolean", default: false },
    // The path of an SVG file.
    plot: { type: "string" },
  },
});
if (!values["without-consul"]) requirePrograms("consul");
/** Minute 0 shows nodes that have been idle for this long since their start. */
const IDLE_MS = 30_000;

/** Returns the MiB of the largest server, and of the client node. */
function memoryOf({ nodes }: Cluster, kind: "VmRSS" | "RssAnon"): number[] {
  const all = nodes.map(({ child }) => Math.round(memoryMibOf(child.pid, kind)));
  return [Math.max(...all.slice(0, SERVER_COUNT)), all[SERVER_COUNT]!];
}

await using dister = await startDister([values.disterd]);
await using consul = values["without-consul"] ? undefined : await startConsul();
const clusters = consul ? [dister, consul] : [dister];
const works = clusters.map((cluster) => new Work(cluster, cluster === dister ? disterJobs : consulJobs));
await delay(IDLE_MS);

console.log(tableRow("resident (and private) MiB", ["server", "client", ...(consul ? ["Consul's", "client"] : [])]));
const samples: number[][] = [];
const startMs = performance.now();
for (let minute = 0; minute <= Number(values.minutes); minute++) {
  while (performance.now() < startMs + minute * 60_000)
    await Promise.all([delay(Number(values["round-ms"])), ...works.map((work) => work.round())]);
  const sample = clusters.flatMap((cluster) => memoryOf(cluster, "VmRSS"));
  // The rest is the program's file, which the system can drop from memory at any time.
  const own = clusters.flatMap((cluster) => memoryOf(cluster, "RssAnon"));
  samples.push(sample);
  console.log(
    tableRow(
      `minute ${minute}, round ${works[0]!.roundCount}`,
      sample.map((mib, at) => `${mib} (${own[at]})`),
    ),
  );
}
console.log("Errors:", ...works.map(({ errors }) => errors));
console.log(`The client node of dister lost its server ${lossCount(dister)} times.`);
if (values.plot !== undefined) writeFileSync(values.plot, plotSvg(samples));
