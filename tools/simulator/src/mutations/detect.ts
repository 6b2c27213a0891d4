import { spawn } from "node:child_process";
import type { WorkerReport } from "../worker.ts";
import { reportsOf } from "../worker-process.ts";
import { buildMutant } from "./build.ts";
import type { Mutation } from "./mutation.ts";

/** Result of running the simulator with a mutation. */
export interface DetectionResult {
  readonly name: string;
  readonly isDetected: boolean;
  /** Seed that detected the bug, or the number of seeds without a violation. */
  readonly seeds: number;
  readonly invariant: string;
  readonly message: string;
  readonly seconds: number;
}

/** Maximum time between two reports. A run takes less than a second, so a longer one has an endless loop. */
const REPORT_TIMEOUT_MS = 120_000;

/** Runs seeds with a mutation, starting at 1, until an invariant is violated. */
export async function detectMutation(mutation: Mutation, seedsMax = mutation.seedsMax): Promise<DetectionResult> {
  const worker = await buildMutant(mutation);
  const startedMs = performance.now();
  const flags = [...(mutation.hasServices ? ["--services"] : []), ...(mutation.hasRestores ? ["--restores"] : [])];
  if (mutation.hasGroups) flags.push("--groups");
  if (mutation.hasLifecycle) flags.push("--lifecycle");
  if (mutation.hasCommands) flags.push("--commands");
  if (mutation.workload !== undefined) flags.push("--workload", mutation.workload);
  const child = spawn(process.execPath, [worker, "--from", "1", "--count", String(seedsMax), ...flags], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  let seeds = 0;
  let errors = "";
  let found: WorkerReport["violations"][number] | undefined;
  const startTimer = (): NodeJS.Timeout =>
    setTimeout(() => {
      found ??= { seed: seeds + 1, invariant: "hang", message: `no report for ${REPORT_TIMEOUT_MS / 1000} s` };
      child.kill("SIGKILL");
    }, REPORT_TIMEOUT_MS);
  let timer = startTimer();
  child.stderr.on("data", (data) => (errors += String(data)));
  const code = await reportsOf(child, (report) => {
    clearTimeout(timer);
    timer = startTimer();
    seeds += report.seeds;
    found ??= report.violations[0];
  });
  clearTimeout(timer);
  // A bug can also end the worker, by an unhandled rejection.
  if (found === undefined && code !== 0) found = { seed: seeds + 1, invariant: "exit", message: errors.slice(-2_000) };
  return {
    name: mutation.name,
    isDetected: found !== undefined && mutation.detectedBy.includes(found.invariant),
    seeds: found?.seed ?? seeds,
    invariant: found?.invariant ?? "",
    message: found?.message ?? "",
    seconds: (performance.now() - startedMs) / 1000,
  };
}
