// Measures what machines cost their three servers, on ordinary days and on bad ones. docs/internals/performance.md describes it.

import { existsSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { ROOT } from "@dister/build";
import { checkOut } from "../checkout.ts";
import { DAYS, type DayName, type DayResult, runDay } from "./bad-days.ts";
import { type Cluster, untilInUse, withCluster } from "./cluster.ts";
import { measureChanges, measureDrains, measureRest, measureViews, type Rest } from "./costs.ts";
import { COMMON_SERVICE, GROUP_SERVICE } from "./plan.ts";
import { plotSvg } from "./plot-svg.ts";
import { type Comparable, dayTable, ratioLines, restLines, type SizeResult, sizeTable, spreadText } from "./report.ts";

const { values } = parseArgs({
  options: {
    /** One fleet grows from each size to the next. */
    machines: { type: "string", default: "100,500,1000,5000" },
    /** The length of each measurement. */
    seconds: { type: "string", default: "20" },
    /** The bad days, at the last size: `all`, `none`, or their names. */
    days: { type: "string", default: "all" },
    "outage-seconds": { type: "string", default: "60" },
    /** A commit, or a checkout with installed packages, whose servers are measured at rest. */
    against: { type: "string" },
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
const CHANGES = { common: 10, group: 50 };
const sizes = values.machines.split(",").map(Number);
const seconds = Number(values.seconds);
const days = { all: Object.keys(DAYS), none: [] }[values.days] ?? values.days.split(",");
const kind = values.whole ? "whole" : "stand-in";
if (!sizes.every((size, at) => Number.isInteger(size) && size > (sizes[at - 1] ?? 4)))
  throw new Error("--machines needs rising numbers, from 5");
if (!days.every((day) => day in DAYS))
  throw new Error(`--days needs all, none, or some of ${Object.keys(DAYS).join()}`);
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

const other = values.against === undefined ? undefined : await measureOther(values.against);
const directories = { logs: values.logs && resolve(values.logs), profiles: values.profile && resolve(values.profile) };
await withCluster({ root: ROOT, kind, ...directories }, async (cluster) => {
  const empty = other && (await rest(cluster, 0));
  const results: SizeResult[] = [];
  for (const size of sizes) {
    results.push(await measureSize(cluster, size));
    if (values.svg !== undefined) writeFileSync(values.svg, plotSvg(results));
  }
  console.log(`\n${sizeTable(results)}`);
  if (other && empty) console.log(`\n${ratioLines({ empty, results }, other, values.against!).join("\n")}`);
  if (values.profile !== undefined) await profileLast(cluster, results.at(-1)!);
  await runDays(cluster);
});

async function measureOther(against: string): Promise<Comparable> {
  using checkout = existsSync(join(against, "package.json")) ? undefined : checkOut(against);
  const [logs, profiles] = [values.logs, values.profile].map((path) => path && resolve(path, "against"));
  console.log(`${against}:`);
  const measured = await withCluster(
    { root: checkout?.root ?? resolve(against), kind, logs, profiles },
    async (cluster) => {
      const empty = await rest(cluster, 0);
      const results = [];
      for (const size of sizes) results.push({ size, rest: await rest(cluster, size) });
      return { empty, results };
    },
  );
  console.log("\nThis checkout:");
  return measured;
}

/** Grows the fleet, lets the code be compiled, and measures the servers at rest. */
async function rest(cluster: Cluster, size: number): Promise<Rest> {
  const { servers, fleet } = cluster;
  console.log(`${size} machines`);
  if (size > 0) {
    const added = size - fleet.size;
    const { joinMs, bootMs } = await fleet.grow(size);
    print(
      `${added} machines have joined in ${(joinMs / 1_000).toFixed(1)} s, and booted in ${(bootMs / 1_000).toFixed(1)} s`,
    );
    await untilInUse(servers, size);
    await fleet.served(SERVED_MS);
  }
  await delay(seconds * 500);
  const measured = await measureRest(cluster, seconds);
  print(...restLines(measured));
  return measured;
}

async function measureSize(cluster: Cluster, size: number): Promise<SizeResult> {
  const atRest = await rest(cluster, size);
  const changes = async (phase: keyof typeof CHANGES, service: string, receivers: string) => {
    const options = { service, count: CHANGES[phase], seconds, rest: atRest };
    const measured = await measureChanges(cluster, options);
    print(
      `a change for ${receivers}: ${spreadText(measured)}; ${measured.cpuMs.toFixed(1)} ms of the servers' CPU time`,
    );
    return measured;
  };
  await changes("group", GROUP_SERVICE, "one group");
  const change = await changes("common", COMMON_SERVICE, "all machines");
  const drains = await measureDrains(cluster);
  print(`a drain: ${spreadText(drains)}; not acknowledged by ${drains.pendingCount}`);
  print(...(await measureViews(cluster)));
  return { size, rest: atRest, change };
}

/** Repeats the phases of the last size. The profiler costs time and memory, so it must not run while they are measured. */
async function profileLast(cluster: Cluster, { size, rest: atRest }: SizeResult): Promise<void> {
  const { processes } = cluster;
  const changes = { service: COMMON_SERVICE, count: CHANGES.common, seconds, rest: atRest };
  await processes.profile(`${size}-rest`, () => measureRest(cluster, seconds));
  await processes.profile(`${size}-change`, () => measureChanges(cluster, changes));
  await processes.profile(`${size}-drain`, () => measureDrains(cluster));
}

async function runDays(cluster: Cluster): Promise<void> {
  const results: DayResult[] = [];
  try {
    for (const name of days) {
      console.error(`bad day: ${name}`);
      const result = await runDay(cluster, name as DayName, Number(values["outage-seconds"]) * 1_000);
      results.push(result);
      if (!result.isKept) process.exitCode = 1;
      if (result.servedMs === undefined) break;
    }
  } finally {
    if (results.length > 0) console.log(`\n${dayTable(results)}`);
  }
}

function print(...lines: readonly string[]): void {
  for (const line of lines) console.log(`  ${line}`);
}
