// Starts and ends the instances of the workload `health`, in each of the ways to register.

import type { CheckDefinition, Client } from "@dister/client";
import type { AgentMachine } from "../machines/agent-machine.ts";
import { callConsul } from "./consul-call.ts";
import type { Instance } from "./site.ts";

/** The TTL of all leases and reports. */
export const TTL_MS = 9_000;
const SCRIPT = "/check-shop";

/** Starts the program of an instance, and registers it. @param operator - a client on another machine. */
export async function start(instance: Instance, operator: Client): Promise<void> {
  const { service: name, tags, machine, port, way, check } = instance;
  const program = machine.startProgram(name);
  const { client, host } = program;
  const id = idOf(instance);
  const checks = CHECKS[check];
  instance.program = program;
  instance.isUninstalled = false;
  if (way === "library") await client.register(name, { port }, { id, tags, ttlMs: TTL_MS, check: checks });
  else if (way === "Consul API") await callConsul(machine, "PUT", "agent/service/register", forConsul(instance));
  else if (way === "service file") {
    machine.files.set(`${port}.json`, { service: forConsul(instance) });
    machine.running!.node.agent.reload();
  } else {
    const instances = [{ id, host: machine.address, port, tags, checks }];
    await (way === "operator" ? operator : client).services.register({ name, instances });
  }
  const report = async (): Promise<void> => {
    while (instance.program === program) {
      client.services.report({ name, id }, { timeoutMs: TTL_MS }).catch(() => undefined);
      await host.sleep(TTL_MS / 3);
    }
  };
  if (check === "ttl") void report();
}

/** Starts the node of a machine. */
export async function boot(machine: AgentMachine): Promise<void> {
  await machine.startAgent();
  machine.running!.node.agent.start(true);
}

/** Stops the node of a machine as SIGTERM does. */
export async function stopNode(machine: AgentMachine): Promise<void> {
  await machine.running!.node.agent.announceStop();
  machine.killAgent();
}

export function crash(instance: Instance): void {
  if (instance.program !== undefined) instance.program.host.isAlive = false;
  instance.program = undefined;
}

/** Stops the program of an instance, and removes its registration. */
export async function remove(instance: Instance, operator: Client): Promise<void> {
  const { machine, port, way, program } = instance;
  if (way === "library" && program !== undefined) await program.client.close();
  else if (way === "Consul API") await callConsul(machine, "PUT", `agent/service/deregister/${port}`);
  else if (way === "service file") {
    machine.files.delete(`${port}.json`);
    machine.running!.node.agent.reload();
  } else await operator.services.removeInstances([{ name: instance.service, id: idOf(instance) }]);
  crash(instance);
}

const CHECKS: Readonly<Record<Instance["check"], CheckDefinition[]>> = {
  tcp: [{ type: "tcp", intervalMs: 2_000 }],
  script: [{ type: "custom", script: SCRIPT, intervalMs: 2_000 }],
  ttl: [{ type: "ttl", ttlMs: TTL_MS }],
  none: [],
};

function forConsul({ service, tags, machine, port, check }: Instance): object {
  const checks = {
    tcp: [{ tcp: `${machine.address}:${port}`, interval: "2s" }],
    script: [{ args: [SCRIPT], interval: "2s" }],
    ttl: [{ ttl: `${TTL_MS}ms` }],
    none: [],
  };
  return { name: service, id: String(port), port, tags, checks: checks[check] };
}

/** The id that the Consul API would give the instance. */
function idOf({ machine, port }: Instance): string {
  return `${port}@${machine.name}`;
}
