// Searches sequences of the commands that change a service. The operations, instances, supervisors, and routers are real, and the
// cluster is in memory. Only the runs with `recreate` have faults; `../deployments` has them for the other strategies.

import { SETTINGS, Site } from "../../../../packages/deploy/test/site.ts";
import { Random } from "../simulation/random.ts";
import { Violation } from "../simulation/violation.ts";
import { Operator } from "./operator.ts";
import { RecreateRun } from "./recreate-run.ts";
import { Shop } from "./shop.ts";

export const COMMANDS_PER_RUN = 8;
const BASELINE_SECONDS = 30;

export interface CommandsResult {
  readonly steps: readonly string[];
  readonly violation: { readonly invariant: string; readonly message: string } | null;
}

/** Simulates one run. */
export async function runCommands(seed: number): Promise<CommandsResult> {
  const random = Random.of(seed, "commands");
  const steps: string[] = [];
  try {
    await (random.chance(0.4) ? new RecreateRun(random, steps).run() : runOperator(random, steps));
    return { steps, violation: null };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { steps, violation: { invariant: error.invariant, message: error.message } };
  }
}

async function runOperator(random: Random, steps: string[]): Promise<void> {
  const strategy = random.pick(["canary", "canary", "rolling"] as const);
  const web = { command: "server", count: 1 + random.below(3), maxSurge: random.chance(0.25) ? 0 : undefined };
  const settings = { ...SETTINGS, strategy, soak: 30_000, notify: "page-me", processes: { web } };
  const machineCount = 1 + random.below(3);
  const shop = new Shop(await Site.running(machineCount, settings), settings);
  const operator = new Operator(shop, random, steps);
  steps.push(`${machineCount} machines with ${JSON.stringify(settings)}`);
  await shop.site.pass(BASELINE_SECONDS);
  for (let count = 0; count < COMMANDS_PER_RUN; count++) await operator.step();
  await operator.sendBuyers();
}
