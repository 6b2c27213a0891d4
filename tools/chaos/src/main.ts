import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rebuildCli, rebuildDaemon } from "@dister/build";
import { removeTree } from "@dister/testing/internal";
import { runCluster } from "./cluster-run.ts";
import { runMachines } from "./machines/machine-run.ts";
import { type Options, optionsOf, USAGE } from "./options.ts";
import { clusterReport, phaseLine, type Report, reportText } from "./report.ts";
import { runRestores } from "./restores/restore-run.ts";
import { runRollouts } from "./rollouts/rollout-run.ts";
import { isInSandbox, runInSandbox } from "./sandbox.ts";
import { bestDiskKind, type DiskKind } from "./small-disk.ts";

/** Exit codes: 0 no violation, 1 violations, 2 wrong usage or an impossible run. */
async function main(): Promise<number> {
  let options: Options;
  try {
    options = optionsOf(process.argv.slice(2), () => Math.floor(Math.random() * 2 ** 31));
  } catch (error) {
    console.error(`${(error as Error).message}\n${USAGE}`);
    return 2;
  }
  return (await runInSandbox({ ownNetwork: options.network === "namespaces" })) ?? (await run(options));
}

async function run(options: Options): Promise<number> {
  if (options.machines && !isInSandbox()) {
    console.log("this machine allows no namespaces, which --machines needs");
    return 2;
  }
  await Promise.all([rebuildDaemon(), rebuildCli()]);
  const directory = mkdtempSync(join(options.directory ?? tmpdir(), "dister-chaos-"));
  const ending = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      // A second signal ends the run immediately.
      if (ending.signal.aborted) process.exit(1);
      console.log("the run ends after this phase");
      ending.abort();
    });
  }
  const diskKind = bestDiskKind(join(directory, "try"));
  if (options.restores !== undefined || options.rollouts || options.machines)
    return runWithoutPhases(options, { directory, diskKind, signal: ending.signal });
  console.log(
    `seed ${options.seed}, ${options.minutes} minutes, disks: ${diskKind}, network: ${options.network}, directory ${directory}`,
  );
  const startedMs = performance.now();
  const clusters = [];
  for (const size of options.nodes) {
    if (ending.signal.aborted) break;
    const result = await runCluster({
      directory: join(directory, `${size}-nodes`),
      size,
      diskKind,
      networkKind: options.network,
      seed: options.seed + size,
      totalMs: (options.minutes * 60_000) / options.nodes.length,
      nemeses: options.nemeses,
      rates: options.rates,
      signal: ending.signal,
      keep: options.keep,
      onPhase: (phase, of) => console.log(phaseLine({ size, of, sinceMs: performance.now() - startedMs }, phase)),
    });
    clusters.push(clusterReport(result));
  }
  const passed = clusters.every(({ violations }) => violations.length === 0);
  const report: Report = { seed: options.seed, minutes: options.minutes, passed, clusters };
  if (passed && !options.keep) removeTree(directory);
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "report.json"), `${JSON.stringify(report, null, 2)}\n`);
  console.log(`\n${reportText(report)}\n\nreport: ${join(directory, "report.json")}`);
  if (!passed) console.log(`all data is in ${directory}; to repeat: ${commandOf(options)}`);
  return passed ? 0 : 1;
}

/** Runs restores, rollouts, or machines, which have no phases. */
async function runWithoutPhases(
  options: Options,
  run: { directory: string; diskKind: DiskKind; signal: AbortSignal },
): Promise<number> {
  const { nodes, seed, minutes, nemeses, network: networkKind, restores: count, machines: plan, keep } = options;
  const what = count === undefined ? `${minutes} minutes of rollouts` : `${count} restores and recoveries`;
  console.log(`seed ${seed}, ${plan ? `machines (${plan})` : what}, directory ${run.directory}`);
  for (const size of nodes) {
    const cluster = { ...run, directory: join(run.directory, `${size}-nodes`), size, networkKind, seed: seed + size };
    const onLine = (line: string): void => console.log(`${size} nodes, ${line}`);
    const totalMs = (minutes * 60_000) / nodes.length;
    let violations: readonly string[];
    if (plan !== undefined) violations = await runMachines({ ...cluster, plan, totalMs, onLine: console.log });
    else if (count !== undefined) violations = await runRestores({ ...cluster, count, onRound: onLine });
    else violations = await runRollouts({ ...cluster, totalMs, nemeses, progress: options.progress, onLine });
    if (violations.length === 0) continue;
    console.log(`${violations.length} violations:\n${violations.slice(0, 20).join("\n")}`);
    console.log(`all data is in ${run.directory}; to repeat: ${commandOf(options)}`);
    return 1;
  }
  if (!keep) removeTree(run.directory);
  console.log("no violations");
  return 0;
}

function commandOf(options: Options): string {
  const { minutes, nodes, seed, nemeses, network, rates, restores, rollouts, progress, machines } = options;
  if (machines) return `pnpm chaos --machines ${machines} --seed ${seed} --minutes ${minutes}`;
  const what = `--minutes ${minutes} --nodes ${nodes.join(",")} --nemesis ${nemeses.join(",")}`;
  const others = [
    restores && `--restores ${restores}`,
    rollouts && "--rollouts",
    progress && "--progress",
    rates.compareAndSet && `--cas-rate ${rates.compareAndSet}`,
    rates.watch && `--watch-rate ${rates.watch}`,
  ];
  return [`pnpm chaos --seed ${seed} --network ${network} ${what}`, ...others.filter(Boolean)].join(" ");
}

const code = await main().catch((error: unknown) => {
  console.error(error);
  return 2;
});
// Open handles can only belong to clusters that have ended.
process.exit(code);
