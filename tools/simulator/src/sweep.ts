import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { Coverage } from "./simulation/coverage.ts";
import type { WorkerReport } from "./worker.ts";
import { reportsOf } from "./worker-process.ts";

const WORKER = fileURLToPath(new URL("worker.ts", import.meta.url));
/** Number of violations after which a worker stops. */
const VIOLATIONS_MAX = 5;

/** Totals of all runs so far. */
export interface Sweep {
  seeds: number;
  simulatedMs: number;
  events: number;
  operations: number;
  readonly outages: number[];
  readonly coverage: Coverage;
  readonly violations: WorkerReport["violations"][number][];
}

/**
 * Runs seeds in parallel.
 * @param options - first seed, number of seeds, and number of worker processes.
 * @param onProgress - called after each report of a worker.
 */
export async function sweep(
  options: { readonly from: number; readonly seeds: number; readonly jobs: number; readonly services?: boolean },
  onProgress: (sweep: Sweep) => void = () => {},
): Promise<Sweep> {
  const { from, seeds, jobs, services = false } = options;
  const coverage = new Coverage();
  const total: Sweep = { seeds: 0, simulatedMs: 0, events: 0, operations: 0, outages: [], coverage, violations: [] };
  const onReport = (report: WorkerReport): void => {
    total.seeds += report.seeds;
    total.simulatedMs += report.simulatedMs;
    total.events += report.events;
    total.operations += report.operations;
    total.outages.push(...report.outages);
    coverage.add(Coverage.from(report.coverage));
    total.violations.push(...report.violations);
    onProgress(total);
  };
  const partitions = Array.from({ length: jobs }, (_, job) => ({
    from: from + job,
    count: Math.ceil((seeds - job) / jobs),
  }));
  const argsOf = (partition: Record<string, number>): string[] => [
    ...Object.entries({ ...partition, step: jobs, violationsMax: VIOLATIONS_MAX }).flatMap(([name, value]) => [
      `--${name}`,
      String(value),
    ]),
    ...(services ? ["--services"] : []),
  ];
  await Promise.all(partitions.map((partition) => runWorker(argsOf(partition), onReport)));
  return total;
}

/** Median and maximum of the outages with a half-working leader, in election timeouts; 0 without any. */
export function outageSummary({ outages }: Sweep): { median: number; max: number } {
  const sorted = outages.toSorted((a, b) => a - b);
  return { median: sorted[sorted.length >> 1] ?? 0, max: sorted.at(-1) ?? 0 };
}

async function runWorker(args: readonly string[], onReport: (report: WorkerReport) => void): Promise<void> {
  const flags = ["--conditions=@dister/source", "--disable-warning=ExperimentalWarning"];
  const child = spawn(process.execPath, [...flags, WORKER, ...args], { stdio: ["ignore", "pipe", "inherit"] });
  const code = await reportsOf(child, onReport);
  if (code !== 0) throw new Error(`worker exited with code ${code}: ${args.join(" ")}`);
}
