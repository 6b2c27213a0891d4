import { planFaults } from "../faults/plan.ts";
import { OUTAGE_TIMEOUTS } from "../progress-phase.ts";
import { runSeed } from "../run.ts";
import { shrink } from "../shrink.ts";
import { COVERAGE_GOALS, type CoverageGoal, SERVICE_GOALS } from "../simulation/coverage.ts";
import { settingsOf } from "../simulation/settings.ts";
import { outageSummary, type Sweep, sweep } from "../sweep.ts";
import { replayCommand } from "./replay.ts";

/** Interval between two lines of progress. */
const PROGRESS_MS = 30_000;
/** Minimum number of seeds for which all coverage goals are required. */
const SEEDS_FOR_COVERAGE = 1_000;

/** Runs many seeds and prints the results. Returns true if there is no violation and all coverage goals are reached. */
export async function runMany(options: {
  from: number;
  seeds: number;
  jobs: number;
  services: boolean;
}): Promise<boolean> {
  const goals = options.services ? [...COVERAGE_GOALS, ...SERVICE_GOALS] : COVERAGE_GOALS;
  const startedMs = performance.now();
  const minutes = (): number => (performance.now() - startedMs) / 60_000;
  let printedMs = startedMs;
  let printedViolations = 0;
  const total = await sweep(options, ({ seeds, simulatedMs, violations }) => {
    // Printed at once, so that a violation can be investigated before all seeds have finished.
    for (; printedViolations < violations.length; printedViolations++)
      console.log(`seed ${violations[printedViolations]!.seed} violates ${violations[printedViolations]!.invariant}`);
    if (performance.now() - printedMs < PROGRESS_MS) return;
    printedMs = performance.now();
    console.log(
      `${seeds} seeds, ${hours(simulatedMs)} h simulated, ${minutes().toFixed(1)} min, ${violations.length} violations`,
    );
  });
  printTotals(total, { from: options.from, minutes: minutes(), goals });
  for (const violation of total.violations) await printViolation(violation, options.services);
  const missing = goals.filter((goal) => total.coverage.count(goal) === 0);
  const isIncomplete = options.seeds >= SEEDS_FOR_COVERAGE && missing.length > 0;
  if (isIncomplete) console.log(`coverage goals not reached: ${missing.join("; ")}`);
  const isSlow = options.seeds >= SEEDS_FOR_COVERAGE && outageSummary(total).median > OUTAGE_TIMEOUTS.median;
  if (isSlow) console.log(`the median outage is above ${OUTAGE_TIMEOUTS.median} election timeouts`);
  console.log(total.violations.length === 0 ? "no violations" : `${total.violations.length} violations`);
  return total.violations.length === 0 && !isIncomplete && !isSlow;
}

function hours(simulatedMs: number): string {
  return (simulatedMs / 3_600_000).toFixed(2);
}

function printTotals(
  total: Sweep,
  { from, minutes, goals }: { from: number; minutes: number; goals: readonly CoverageGoal[] },
): void {
  const { seeds, simulatedMs, events, operations, coverage } = total;
  console.log(`\n${seeds} seeds from ${from}, clusters of 1 to 7 voters, ${minutes.toFixed(1)} minutes`);
  console.log(`${hours(simulatedMs)} simulated hours, ${hours(simulatedMs / minutes)} per minute`);
  console.log(`${events} events, ${operations} client operations`);
  const { median, max } = outageSummary(total);
  const outages = `${median.toFixed(1)} election timeouts in the median, ${max.toFixed(1)} at most`;
  console.log(`${total.outages.length} half-working leaders: no commit for ${outages}`);
  for (const goal of goals) console.log(`  ${String(coverage.count(goal)).padStart(9)}  ${goal}`);
}

async function printViolation(
  { seed, invariant, message }: Sweep["violations"][number],
  services: boolean,
): Promise<void> {
  console.log(`\nseed ${seed} violates ${invariant}: ${message}`);
  const planned = planFaults(settingsOf(seed));
  const numbers = planned.map(({ number }) => number);
  const stillFails = async (faults: readonly number[]): Promise<boolean> =>
    (await runSeed(seed, { faults, services })).violation?.invariant === invariant;
  const remaining = await shrink(numbers, stillFails);
  console.log(`${remaining.length} of ${planned.length} faults are enough:`);
  for (const number of remaining) {
    const { kind, atMs, durationMs } = planned[number]!;
    console.log(`  ${number} ${kind} at ${atMs.toFixed(0)} ms for ${durationMs.toFixed(0)} ms`);
  }
  console.log(`replay: ${replayCommand(seed, { faults: remaining, services })}`);
}
