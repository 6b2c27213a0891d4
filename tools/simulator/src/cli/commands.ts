import { COMMANDS_PER_RUN, runCommands } from "../commands/command-run.ts";

/** Simulates a sequence of commands for each seed, and prints each violation with its steps. Returns true if there is none. */
export async function runManyCommands({ from, seeds }: { from: number; seeds: number }): Promise<boolean> {
  let violationCount = 0;
  for (let seed = from; seed < from + seeds; seed++) {
    const { steps, violation } = await runCommands(seed);
    if (violation === null) continue;
    violationCount++;
    console.log([`pnpm sim --commands --seed ${seed}: ${violation.message}`, ...steps].join("\n    "));
  }
  console.log(`${seeds} seeds with ${COMMANDS_PER_RUN} commands each, ${violationCount || "no"} violations`);
  return violationCount === 0;
}
