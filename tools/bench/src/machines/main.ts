// Measures what machines cost their three servers, on ordinary days and on bad ones. docs/internals/performance.md describes it.

import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { ROOT } from "@dister/build";
import { checkOut } from "../checkout.ts";
import { cutsNetwork, DAYS, type DayName, type DayResult, runDay, takeFailures } from "./bad-days.ts";
import { type Cluster, type ClusterOptions, untilInUse, withCluster } from "./cluster.ts";
import { type ChangeCost, measureChanges, measureDrains, measureRest, measureViews, type Rest } from "./costs.ts";
import { hasOwnNetwork, runInOwnNetwork } from "./network.ts";
import { COMMON_SERVICE, GROUP_SERVICE, type Work } from "./plan.ts";
import { plotSvg } from "./plot-svg.ts";
import {
  type Comparable,
  dayTable,
  failureText,
  memoryLine,
  ratioLines,
  restLines,
  type SizeResult,
  sizeTable,
  spreadText,
} from "./report.ts";

const { values } = parseArgs({
  options: {
    /** One fleet grows from each size to the next. */
    machines: { type: "string", default: "100,500,1000,5000" },
    /** `real` or `light`. */
    work: { type: "string", default: "real" },
    /** The length of each measurement. */
    seconds: { type: "string", default: "20" },
    /** The bad days, at the last size: `all`, `none`, or their names. */
    days: { type: "string", default: "all" },
    "outage-seconds": { type: "string", default: "60" },
    /** A commit, or a checkout with installed packages, with which the CPU time of the servers is compared. */
    against: { type: "string" },
    /** The commit or the checkout of the servers, and of the client nodes. */
    servers: { type: "string", default: ROOT },
    nodes: { type: "string", default: ROOT },
    /** Runs whole nodes in place of stand-ins. */
    whole: { type: "boolean", default: false },
    /** Directories for CPU profiles and for logs. */
    profile: { type: "string" },
    logs: { type: "string" },
    svg: { type: "string" },
  },
});

const SERVED_MS = 120_000;
/** The small changes are many, because the CPU time of a few would vanish in the noise. */
const CHANGES = {
  common: { count: 10, service: COMMON_SERVICE, receivers: "all machines" },
  group: { count: 50, service: GROUP_SERVICE, receivers: "one group" },
};
const sizes = values.machines.split(",").map(Number);
const seconds = Number(values.seconds);
const days = ({ all: Object.keys(DAYS), none: [] }[values.days] ?? values.days.split(",")) as DayName[];
const work = values.work as Work;
const kind = values.whole ? "whole" : "stand-in";
if (!sizes.every((size, at) => Number.isInteger(size) && size > (sizes[at - 1] ?? 4)))
  throw new Error("--machines needs rising numbers, from 5");
if (!days.every((day) => day in DAYS))
  throw new Error(`--days needs all, none, or some of ${Object.keys(DAYS).join()}`);
if (!["real", "light"].includes(work)) throw new Error("--work needs real or light");
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

using checkouts = new DisposableStack();
const installed = new Map<string, string>();
const roots = { servers: rootOf(values.servers), nodes: rootOf(values.nodes) };
const against = values.against && rootOf(values.against);
if (days.some(cutsNetwork) && !hasOwnNetwork()) {
  // The checkouts are installed first, because the namespace reaches no registry.
  const directories = Object.entries({ ...roots, against }).filter(([, root]) => root !== undefined);
  process.exitCode = await runInOwnNetwork(directories.map(([option, root]) => `--${option}=${root}`));
} else await run();

function rootOf(source: string): string {
  return installed.getOrInsertComputed(source, () => checkouts.use(checkOut(source)).root);
}

async function run(): Promise<void> {
  const other = against === undefined ? undefined : await measureOther(against);
  await withCluster({ roots, ...optionsIn(".") }, async (cluster) => {
    const own = await measureSizes(cluster, async (results) => {
      await measureMore(cluster, results.at(-1)!.rest);
      if (values.svg !== undefined) writeFileSync(values.svg, plotSvg(results));
    });
    console.log(`\n${sizeTable(own.results)}`);
    if (other !== undefined) console.log(`\n${ratioLines(own, other, values.against!).join("\n")}`);
    if (values.profile !== undefined) await profileLast(cluster, own.results.at(-1)!);
    await runDays(cluster);
  });
}

/** @param subdirectory - for the logs and the profiles. */
function optionsIn(subdirectory: string): Omit<ClusterOptions, "roots"> {
  const [logs, profiles] = [values.logs, values.profile].map((path) => path && resolve(path, subdirectory));
  return { work, kind, logs, profiles };
}

async function measureOther(root: string): Promise<Comparable> {
  console.log(`${values.against}:`);
  const options = { roots: { servers: root, nodes: root }, ...optionsIn("against") };
  const measured = await withCluster(options, (cluster) => measureSizes(cluster, async () => {}));
  // What fails with the other checkout breaks no promise of this one.
  process.exitCode = 0;
  console.log("\nThis checkout:");
  return measured;
}

/** Measures what two checkouts are compared by, and calls `more` after each size. */
async function measureSizes(cluster: Cluster, more: (results: SizeResult[]) => Promise<void>): Promise<Comparable> {
  console.log("0 machines");
  const empty = await rest(cluster, seconds / 2);
  const results: SizeResult[] = [];
  for (const size of sizes) {
    console.log(`${size} machines`);
    await grow(cluster, size);
    const atRest = await rest(cluster, seconds);
    print(memoryLine(results.at(-1) ?? { size: 0, rest: empty }, { size, rest: atRest }));
    results.push({ size, rest: atRest, change: await changes(cluster, "common", atRest) });
    await more(results);
  }
  return { empty, results };
}

async function grow(cluster: Cluster, size: number): Promise<void> {
  const { fleet } = cluster;
  const added = size - fleet.size;
  const { joinMs, bootMs } = await fleet.grow(size);
  print(
    `${added} machines have joined in ${(joinMs / 1_000).toFixed(1)} s, and booted in ${(bootMs / 1_000).toFixed(1)} s`,
  );
  await untilInUse(cluster);
  await fleet.served(SERVED_MS);
  await reportFailures(cluster, "while the fleet grew");
}

/** Lets the code be compiled, and measures the servers at rest. */
async function rest(cluster: Cluster, forSeconds: number): Promise<Rest> {
  await delay(forSeconds * 500);
  const measured = await measureRest(cluster, forSeconds);
  print(...restLines(measured));
  return measured;
}

async function changes(cluster: Cluster, phase: keyof typeof CHANGES, atRest: Rest): Promise<ChangeCost> {
  const { receivers, ...options } = CHANGES[phase];
  const measured = await measureChanges(cluster, { ...options, seconds, rest: atRest });
  print(`a change for ${receivers}: ${spreadText(measured)}; ${measured.cpuMs.toFixed(1)} ms of the servers' CPU time`);
  return measured;
}

/** Measures the rest of an ordinary day, on which nothing may fail. */
async function measureMore(cluster: Cluster, atRest: Rest): Promise<void> {
  const { fleet } = cluster;
  await changes(cluster, "group", atRest);
  const drains = await measureDrains(cluster);
  print(`a drain: ${spreadText(drains)}; not acknowledged by ${drains.pendingCount}`);
  print(...(await measureViews(cluster)));
  await fleet.loseMachines();
  print(`machines replaced: ${await fleet.replaceMachines()}`);
  await reportFailures(cluster, "since the fleet grew");
}

async function reportFailures(cluster: Cluster, when: string): Promise<void> {
  const failures = await takeFailures(cluster);
  print(`${when}: ${failureText(failures)}`);
  if (failures.length > 0) process.exitCode = 1;
}

/** Repeats the phases of the last size. The profiler costs time and memory, so it must not run while they are measured. */
async function profileLast(cluster: Cluster, { size, rest: atRest }: SizeResult): Promise<void> {
  const { processes } = cluster;
  const options = { ...CHANGES.common, seconds, rest: atRest };
  await processes.profile(`${size}-rest`, () => measureRest(cluster, seconds));
  await processes.profile(`${size}-change`, () => measureChanges(cluster, options));
  await processes.profile(`${size}-drain`, () => measureDrains(cluster));
}

async function runDays(cluster: Cluster): Promise<void> {
  const results: DayResult[] = [];
  // The days that have ended are also printed after an error or a signal.
  process.once("exit", () => {
    if (results.length > 0) console.log(`\n${dayTable(results)}`);
  });
  for (const name of days) {
    console.error(`bad day: ${name}`);
    const result = await runDay(cluster, name, Number(values["outage-seconds"]) * 1_000);
    results.push(result);
    if (!result.isKept) process.exitCode = 1;
    if (result.servedMs === undefined) break;
  }
}

function print(...lines: readonly string[]): void {
  for (const line of lines) console.log(`  ${line}`);
}
