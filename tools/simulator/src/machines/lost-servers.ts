// Stories of the workload `machines` in which a machine loses its server.

import type { World } from "../applications/world.ts";
import { callConsul } from "../health/consul-call.ts";
import type { AgentMachine } from "./agent-machine.ts";
import { resolve } from "./programs.ts";

/** The longest time for which a write may stand beside a paused follower. */
const WRITE_MS_MAX = 1_000;
/** Time in which a machine has connected to all servers. */
const CONNECT_MS = 30_000;
const QUIET = "quiet";

/**
 * A follower is paused while a machine counts up one key through its Consul API, and another through dister's. No write may stand for
 * a second, fail, or be applied twice, also not when the follower wakes.
 */
export async function pauseFollower(world: World, machine: AgentMachine): Promise<void> {
  const { cluster, simulation } = world;
  const { host, client } = machine.startProgram("writer");
  const random = simulation.random(`${host.name} pause`);
  const keys = { consul: `${host.name} consul`.replaceAll(/\W/g, "-"), api: `${host.name} api` };
  const counts = { consul: 0, api: 0 };
  const countAt = (key: string): number => Number(cluster.history.state.kv(key)?.value ?? 0);
  const writes = {
    async consul(): Promise<boolean> {
      const index = cluster.history.state.kv(keys.consul)?.modifyIndex ?? 0;
      return (await callConsul(machine, "PUT", `kv/${keys.consul}?cas=${index}`, counts.consul + 1)) === "true";
    },
    api: async (): Promise<boolean> => Number((await client.kv.increment(keys.api)).value) === counts.api + 1,
  };
  await host.sleep(CONNECT_MS);
  const { leader } = cluster;
  const followers = cluster.servers.filter((server) => server !== leader);
  const { following } = machine.running!.node.operations.view.client;
  const paused = followers.find(({ member }) => member.id === following) ?? followers[0];
  const pauseMs = random.pick([600, 3_000, 20_000]);
  const endMs = world.nowMs + 1_000 + Math.min(pauseMs, 4_000);
  const writers = (["consul", "api"] as const).map(async (way) => {
    while (world.nowMs < endMs) {
      const startMs = world.nowMs;
      if (!(await writes[way]())) world.fail("second-way", `a write by ${way} was refused, or applied twice`);
      if (world.nowMs - startMs >= WRITE_MS_MAX)
        world.fail("second-way", `a write by ${way} stood for ${world.nowMs - startMs} ms`);
      counts[way]++;
    }
  });
  await host.sleep(500 + 500 * random.next());
  paused?.running?.host.pause(pauseMs, random.pick(["timers", "input"] as const));
  await Promise.all([...writers, host.sleep(pauseMs + 5_000)]);
  for (const way of ["consul", "api"] as const) {
    if (countAt(keys[way]) !== counts[way]) world.fail("second-way", `a woken server has applied a write by ${way}`);
  }
  await client.close();
}

/**
 * A machine has asked DNS for a service once. Its server restarts, and the machine is cut off for a moment while an instance is
 * drained. All servers are lost as soon as the drain is acknowledged.
 */
export async function drainBeforeOutage(world: World, machine: AgentMachine, operator: AgentMachine): Promise<void> {
  const { cluster, simulation } = world;
  const { host, client } = operator.startProgram("operator");
  const random = simulation.random(`${host.name} outage`);
  const [drained, other] = ["198.51.100.1", "198.51.100.2"];
  const instances = [drained, other].map((address) => ({ id: address, host: address, port: 1, checks: [] }));
  await client.services.register({ name: QUIET, instances });
  await host.sleep(1_000);
  await resolve(machine, QUIET);
  const { following } = machine.running!.node.operations.view.client;
  const followed = cluster.servers.find(({ member }) => member.id === following);
  followed?.kill();
  await followed?.start();
  await host.sleep(random.pick([3_000, 6_000, 20_000]));
  const cut = machine.cut(1_000 * random.next());
  const mode = { name: QUIET, id: drained, mode: "draining" } as const;
  const { propagation } = await client.services.setMode(mode, { waitMs: 15_000, minWaitMs: 0 });
  for (const server of cluster.servers) server.kill();
  await Promise.all([cut, host.sleep(4_000)]);
  const hosts = await resolve(machine, QUIET);
  if (propagation?.pending.length === 0 && hosts?.join() !== other)
    world.fail("true-drains", `after an acknowledged drain, DNS on ${machine.name} answers ${hosts?.join()}`);
  await Promise.all(cluster.servers.map((server) => server.start()));
  await host.sleep(15_000);
  await client.services.removeInstances(instances.map(({ id }) => ({ name: QUIET, id })));
  await client.close();
}
