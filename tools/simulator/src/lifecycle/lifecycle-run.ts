// Searches the life of a cluster of whole nodes: an operator restarts, rebuilds, renames, moves, adds, and removes machines under
// writes, and then servers fail and return. `../bootstrap/group-run.ts` has the accidents of the first day, such as late
// addresses and copied configurations.
import { Simulation } from "../simulation/simulation.ts";
import { Trace } from "../simulation/trace.ts";
import { Accidents } from "./accidents.ts";
import { Fleet } from "./fleet.ts";
import { LifecycleInvariants } from "./lifecycle-invariants.ts";
import { Operator } from "./operator.ts";

const STEPS = 6;

export interface LifecycleResult {
  readonly steps: readonly string[];
  /** The number of acknowledged writes. */
  readonly writes: number;
  readonly violation: { readonly invariant: string; readonly message: string } | null;
}

/** Simulates one run. */
export async function runLifecycle(seed: number): Promise<LifecycleResult> {
  const simulation = new Simulation(seed, new Trace(false));
  const random = simulation.random("operator");
  const fleet = new Fleet(simulation);
  const invariants = new LifecycleInvariants(simulation, fleet);
  const operator = new Operator({ fleet, invariants, random });
  const violation = await simulation.violationIn(async () => {
    fleet.network.start(() => {});
    await operator.bootstrap();
    const outageAt = random.below(2 * STEPS);
    for (let step = 0; step < STEPS; step++) {
      if (step === outageAt) await operator.loseDisksForAWhile();
      await operator.step();
    }
    await operator.finish();
    if (random.chance(0.5)) {
      if (random.chance(0.8)) await operator.grow();
      await new Accidents({ fleet, invariants, random, steps: operator.steps }).happen();
    }
    await invariants.checkEnd();
  });
  await Promise.all(fleet.network.machines.map((machine) => machine.close()));
  return { steps: operator.steps, writes: invariants.acknowledged.length, violation };
}
