import { parseArgs } from "node:util";
import { runClients } from "./applications/client-run.ts";
import { runGroup } from "./bootstrap/group-run.ts";
import { parseWorkload } from "./cli/options.ts";
import { runCommands } from "./commands/command-run.ts";
import { runLifecycle } from "./lifecycle/lifecycle-run.ts";
import { runRestores } from "./restores/restore-run.ts";
import { runSeed } from "./run.ts";
import { Coverage } from "./simulation/coverage.ts";

/** Results of a batch of seeds, which a worker writes to stdout as a line of JSON. */
export interface WorkerReport {
  readonly seeds: number;
  readonly simulatedMs: number;
  readonly events: number;
  readonly operations: number;
  /** See `RunResult.outage`. */
  readonly outages: readonly number[];
  readonly coverage: Record<string, number>;
  readonly violations: readonly { readonly seed: number; readonly invariant: string; readonly message: string }[];
}

/** Nodes create many errors during faults, which is faster with short stack traces. */
Error.stackTraceLimit = 6;

const BATCH_SEEDS = 20;

/** Runs `count` seeds, every `step`-th one starting at `from`, until `violationsMax` violations are found. */
async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      from: { type: "string", default: "1" },
      count: { type: "string", default: "1" },
      step: { type: "string", default: "1" },
      violationsMax: { type: "string", default: "1" },
      services: { type: "boolean", default: false },
      restores: { type: "boolean", default: false },
      groups: { type: "boolean", default: false },
      lifecycle: { type: "boolean", default: false },
      commands: { type: "boolean", default: false },
      workload: { type: "string" },
    },
  });
  const { services } = values;
  const workload = parseWorkload(values.workload);
  const run = (seed: number) => {
    if (workload !== undefined) return runClients(seed, { workload });
    if (values.lifecycle) return runLifecycle(seed);
    if (values.commands) return runCommands(seed);
    if (values.groups) return runGroup(seed);
    return values.restores ? runRestores(seed) : runSeed(seed, { services });
  };
  const from = Number(values.from);
  const count = Number(values.count);
  const step = Number(values.step);
  const violationsMax = Number(values.violationsMax);
  // A run with whole nodes takes seconds, and a worker that reports nothing for long counts as hanging.
  const batchSeeds = workload === undefined && !values.lifecycle && !values.commands ? BATCH_SEEDS : 1;
  let violationCount = 0;
  for (let finished = 0; finished < count && violationCount < violationsMax; finished += batchSeeds) {
    const coverage = new Coverage();
    const violations: WorkerReport["violations"][number][] = [];
    const outages: number[] = [];
    let simulatedMs = 0;
    let events = 0;
    let operations = 0;
    let seeds = 0;
    for (
      let offset = finished;
      offset < Math.min(count, finished + batchSeeds) && violationCount < violationsMax;
      offset++
    ) {
      const seed = from + offset * step;
      const result = await run(seed);
      if ("coverage" in result) {
        coverage.add(result.coverage);
        simulatedMs += result.simulatedMs;
        events += result.events;
        operations += result.operations;
      }
      seeds++;
      if ("outage" in result && result.outage !== undefined) outages.push(result.outage);
      if (result.violation === null) continue;
      violations.push({ seed, ...result.violation });
      violationCount++;
    }
    const report = { seeds, simulatedMs, events, operations, outages, coverage: coverage.toJSON(), violations };
    process.stdout.write(`${JSON.stringify(report)}\n`);
  }
}

await main();
