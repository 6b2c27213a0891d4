// The programs on a simulated machine: instances that register in different ways, and a caller that finds them in different ways.

import type { DnsServer } from "@dister/dns";
import { isDisterError } from "@dister/types";
import packet from "dns-packet";
import type { Host } from "../applications/host.ts";
import type { AgentMachine, Program } from "./agent-machine.ts";

/** `library` has a lease. The others register once, as programs made for Consul do. */
export const KINDS = ["library", "checked library", "checked", "reporting", "unchecked"] as const;

export interface Planned {
  readonly service: string;
  readonly machine: AgentMachine;
  readonly port: number;
  readonly kind: (typeof KINDS)[number];
  /** Of its lease, or of its reports. */
  readonly ttlMs: number;
}

/** Receives the hosts that a caller got for a service; none if it was told that there is no instance. */
export type OnAnswer = (caller: string, service: string, hosts: readonly string[]) => void;

const CALL_MS = 700;

export async function runInstance({ service: name, machine, port, kind, ttlMs }: Planned): Promise<void> {
  const { host, client } = machine.startProgram(name);
  const id = machine.name;
  // A check at loopback still passes when the machine has lost its address.
  const probe = { type: "tcp", host: "127.0.0.1", port, intervalMs: 2_000 } as const;
  const checks = kind === "reporting" ? [{ type: "ttl", ttlMs } as const] : kind.startsWith("checked") ? [probe] : [];
  machine.listening.add(port);
  if (kind.endsWith("library")) return void (await client.register(name, { port }, { id, ttlMs, check: checks }));
  const register = () => client.services.register({ name, instances: [{ id, host: machine.address, port, checks }] });
  while ((await register().catch(ignore)) === undefined) await host.sleep(1_000);
  while (kind === "reporting") {
    void client.services.report({ name, id }, { timeoutMs: ttlMs }).catch(ignore);
    await host.sleep(ttlMs / 3);
  }
}

/** Asks for a service again and again: with the table that `fetch` uses, with `/balance`, and with DNS. */
export async function runCaller(
  machine: AgentMachine,
  { host, client }: Program,
  service: string,
  onAnswer: OnAnswer,
): Promise<void> {
  const balancer = await client.balancer(service);
  const ways = {
    fetch: async () => [balancer.pick().host!],
    "/balance": async () => [(await client.balance(service)).host!],
    DNS: () => resolve(machine, service),
  };
  const callers = Object.entries(ways).map(async ([way, ask]) => {
    for (;;) {
      const hosts = await ask().catch(noInstance);
      if (hosts !== undefined) onAnswer(`${way} on ${machine.name}`, service, hosts);
      await host.sleep(CALL_MS);
    }
  });
  await Promise.all(callers);
}

/** Undefined if the agent does not answer, or fails. */
export async function resolve(
  { running }: { running: { host: Host; dns: DnsServer } | undefined },
  service: string,
): Promise<string[] | undefined> {
  if (running === undefined || running.host.isPaused) return undefined;
  const query = packet.encode({ type: "query", questions: [{ type: "A", name: `${service}.service.consul` }] });
  const { rcode, answers = [] } = packet.decode((await running.dns.answer(query, "udp"))!) as packet.Packet & {
    rcode?: string;
  };
  return rcode === "SERVFAIL" ? undefined : answers.flatMap((one) => (one.type === "A" ? [one.data] : []));
}

/** Undefined for an error that says nothing about the service, because the caller cannot reach its agent. */
export function noInstance(error: unknown): [] | undefined {
  const isAnswer =
    isDisterError(error, "DISTER_ERR_NO_HEALTHY_INSTANCE") || isDisterError(error, "DISTER_ERR_SERVICE_NOT_FOUND");
  return isAnswer && !error.message.includes("not known yet") ? [] : ignore(error);
}

function ignore(error: unknown): undefined {
  if (!isDisterError(error)) throw error;
  return undefined;
}
