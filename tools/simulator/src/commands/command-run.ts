// Searches sequences of the commands that change a service. The operations, instances, supervisors, and routers are real. The
// cluster is in memory and never fails, so each outcome is known in advance. `../deployments` has the faults of machines.

import { SETTINGS, Site } from "../../../../packages/deploy/test/site.ts";
import { Random } from "../simulation/random.ts";
import { Violation } from "../simulation/violation.ts";
import { Operator } from "./operator.ts";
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
  const strategy = random.pick(["canary", "canary", "rolling", "recreate"] as const);
  const web = { command: "server", count: strategy === "recreate" ? 1 : 1 + random.below(3) };
  const settings = {
    ...SETTINGS,
    strategy,
    soak: 30_000,
    autoRollback: random.chance(0.3),
    notify: "page-me",
    processes: { web },
  };
  const machineCount = 1 + random.below(3);
  const shop = new Shop(await Site.running(machineCount, settings), settings);
  const operator = new Operator(shop, random);
  const { steps } = operator;
  steps.push(`${machineCount} machines with ${JSON.stringify(settings)}`);
  try {
    await shop.site.pass(BASELINE_SECONDS);
    for (let count = 0; count < COMMANDS_PER_RUN; count++) await operator.step();
    await operator.sendBuyers();
    return { steps, violation: null };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { steps, violation: { invariant: error.invariant, message: error.message } };
  }
}
