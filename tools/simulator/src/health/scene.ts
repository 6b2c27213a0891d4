import type { Client } from "@dister/client";
import type { World } from "../applications/world.ts";
import type { AgentMachine } from "../machines/agent-machine.ts";
import type { Random } from "../simulation/random.ts";
import type { Site } from "./site.ts";

/** What the events of the workload `health` work with. */
export interface Scene {
  readonly world: World;
  readonly random: Random;
  readonly site: Site;
  /** The machine of the callers, to which nothing happens. */
  readonly caller: AgentMachine;
  /** A client on that machine. */
  readonly operator: Client;
}

export function wait({ world }: Scene, ms: number): Promise<void> {
  return world.simulation.sleep(ms, "the event continues");
}
