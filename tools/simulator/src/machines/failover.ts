import type { World } from "../applications/world.ts";
import type { AgentMachine } from "./agent-machine.ts";

const SERVICE = "db";
const IDS = ["primary", "standby1", "standby2"];
const TTL_MS = 3_000;
const REPORT_MS = 500;

/**
 * A story of the workload `machines`: a primary and one of its two standbys fall silent together.
 * Callers with the policy `first` must get the other standby.
 */
export async function failOver(world: World, machine: AgentMachine): Promise<void> {
  const { host, client } = machine.startProgram(SERVICE);
  const survivor = world.simulation.random(`${host.name} survivor`).pick(IDS.slice(1));
  const checks = [{ type: "ttl", ttlMs: TTL_MS } as const];
  const instances = IDS.map((id, at) => ({ id, host: machine.address, port: 5_432 + at, checks }));
  await client.services.register({ name: SERVICE, instances });
  const balancer = await client.balancer(SERVICE, { policy: "first" });
  for (const reporting of [IDS, [survivor]]) {
    for (let passedMs = 0; passedMs < 4 * TTL_MS; passedMs += REPORT_MS) {
      await host.sleep(REPORT_MS);
      for (const id of reporting) await client.services.report({ name: SERVICE, id });
    }
    for (const { id } of [balancer.pick(), await client.balance(SERVICE, { policy: "first" })]) {
      if (id !== reporting[0]) world.fail("failover", `a caller gets ${id} instead of ${reporting[0]}`);
    }
  }
  await client.services.removeInstances(IDS.map((id) => ({ name: SERVICE, id })));
  await client.close();
}
