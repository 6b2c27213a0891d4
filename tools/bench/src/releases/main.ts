// Deploys good and bad releases of a shop, and scores what dister makes of them. The README of this package has the options.

import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Worker } from "node:worker_threads";
import { connect } from "@dister/client";
import { requirePrograms } from "../programs.ts";
import { System } from "../systems.ts";
import { selectCases } from "./cases.ts";
import { runForReal } from "./real-run.ts";
import { type Outcome, parseLoad, type RunPlan } from "./run.ts";
import { type CaseRuns, caseRow, headerRow, sumRows, verdictRows } from "./score.ts";
import { simulate } from "./simulated-run.ts";

const { values } = parseArgs({
  options: {
    real: { type: "boolean", default: false },
    cases: { type: "string", default: "all" },
    loads: { type: "string", default: "1x2,3x20" },
    runs: { type: "string" },
    seed: { type: "string", default: "1" },
    jobs: { type: "string", default: "1" },
    baseline: { type: "string", default: "3600" },
    "watch-minutes": { type: "string", default: "1500" },
    "margin-seconds": { type: "string", default: "60" },
    "stagger-seconds": { type: "string", default: "10" },
    "skip-checks": { type: "boolean", default: false },
    verdicts: { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
  },
});

type Runner = (plan: RunPlan) => Promise<Outcome>;

const cases = [...new Set(values.cases.split(",").flatMap(selectCases))];
const loads = values.loads.split(",").map(parseLoad);
if (values.real) requirePrograms("nginx");
const runCount = Number(values.runs ?? (values.verbose || values.real ? 1 : 10));
const jobCount = Number(values.jobs);
const firstSeed = Number(values.seed);
const common = {
  baselineRequests: Number(values.baseline),
  watchMs: 60_000 * Number(values["watch-minutes"]),
  marginMs: 1_000 * Number(values["margin-seconds"]),
  skipsChecks: values["skip-checks"],
  isVerbose: values.verbose,
};

/** Returns a runner that gives each plan to the next of these runners that is free. */
function pool(runners: Runner[]): Runner {
  const waiting: ((runner: Runner) => void)[] = [];
  return async (plan) => {
    const runner = runners.pop() ?? (await new Promise<Runner>((resolve) => waiting.push(resolve)));
    try {
      return await runner(plan);
    } finally {
      const next = waiting.shift();
      if (next === undefined) runners.push(runner);
      else next(runner);
    }
  };
}

async function score(run: Runner): Promise<void> {
  for (const load of loads) {
    console.log(headerRow(load.name));
    const started = cases.map((chosen) =>
      Promise.all(
        Array.from({ length: runCount }, (_, at) => run({ ...common, case: chosen, load, seed: firstSeed + at })),
      ),
    );
    const all: CaseRuns[] = [];
    const printRows = async (): Promise<void> => {
      for (const [at, outcomes] of started.entries()) {
        all.push({ case: cases[at]!, firstSeed, outcomes: await outcomes });
        console.log(caseRow(all.at(-1)!));
      }
    };
    // After an error, the other runs must end too, because only they can stop their processes.
    const ends = await Promise.allSettled([printRows(), ...started]);
    for (const end of ends) if (end.status === "rejected") throw end.reason;
    const verdicts = values.verdicts || values.verbose ? all.flatMap(verdictRows) : [];
    console.log(["", ...verdicts, ...sumRows(all), ""].join("\n"));
  }
}

function inThread(worker: Worker): Runner {
  return async (plan) => {
    worker.postMessage({ ...plan, case: plan.case.name });
    return (await once(worker, "message"))[0] as Outcome;
  };
}

if (values.real) {
  const system = await System.dister("dister", { nodes: 1 });
  const url = `http://127.0.0.1:${system.ports[0]}`;
  const client = connect({ urls: url });
  try {
    // Sites that start at once, and all play their baseline at once, would overload the machine.
    let turn = Promise.resolve();
    const run: Runner = async (plan) => {
      const before = turn;
      turn = before.then(() => sleep(1_000 * Number(values["stagger-seconds"])));
      await before;
      return await runForReal({ url, client }, plan);
    };
    await score(pool(Array.from({ length: jobCount }, () => run)));
  } finally {
    await client.close();
    await system.stop();
  }
} else if (jobCount === 1) {
  await score(pool([simulate]));
} else {
  const workers = Array.from(
    { length: jobCount },
    () => new Worker(new URL("./simulation-worker.ts", import.meta.url)),
  );
  await score(pool(workers.map(inThread)));
  await Promise.all(workers.map((worker) => worker.terminate()));
}
