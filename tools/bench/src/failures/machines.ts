// The machines of the benchmark, each with a node of dister and an agent of Consul, and the places where a caller finds them.

import { setTimeout as delay } from "node:timers/promises";
import { type Child, until } from "@dister/testing/internal";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import {
  balancedAddresses,
  dnsAddresses,
  LAN_PORTS,
  type LanMachine,
  type ProgramOptions,
  passingAddresses,
  WEB_SERVICE,
} from "../../../chaos/src/lan.ts";

export const CONSUL_PROGRAM: string = process.env["CONSUL_PROGRAM"] || "consul";

export const CONSUL_PORTS = { http: 9500, dns: 9600 };
export const POLL_MS = 50;
const CHECK_INTERVAL_MS = 2_000;

export const SOURCES: Record<string, () => Promise<string[]>> = {
  "dister balance": balancedAddresses,
  "dister DNS": dnsAddresses,
  "dister health": passingAddresses,
  "Consul DNS": () => dnsAddresses(CONSUL_PORTS.dns),
  "Consul health": () => passingAddresses(CONSUL_PORTS.http),
};

/** Which rows are measured, and how often. */
export interface Plan {
  readonly runs: number;
  readonly rows: RegExp;
}

export interface Victim {
  readonly machine: LanMachine;
  readonly program: Child;
  readonly agents: readonly Child[];
}

export async function startConsul(machine: LanMachine): Promise<Child> {
  machine.write("consul.json", {
    ...(machine.isServer && { server: true, bootstrap_expect: machine.peers.length }),
    node_name: machine.name,
    bind_addr: machine.address,
    data_dir: "consul",
    retry_join: machine.peers,
    retry_interval: "1s",
    ports: CONSUL_PORTS,
    // By default, a reply over UDP has at most three addresses.
    dns_config: { udp_answer_limit: 10 },
    disable_update_check: true,
  });
  const consul = machine.run([CONSUL_PROGRAM, "agent", "-config-file=consul.json", "-config-dir=services"]);
  await consul.prints(/agent running/);
  return consul;
}

export function startAgents(machine: LanMachine): Promise<Child[]> {
  return Promise.all([machine.startNode(), startConsul(machine)]);
}

export async function boot(machine: LanMachine, program: ProgramOptions = {}): Promise<Victim> {
  await machine.signalAll("SIGKILL");
  machine.setCable("up");
  const { port = LAN_PORTS.program } = program;
  const check = { ...WEB_SERVICE.service.check, http: `http://localhost:${port}/` };
  machine.write("services/web.json", { service: { ...WEB_SERVICE.service, port, check } });
  return { machine, program: await machine.startProgram(program), agents: await startAgents(machine) };
}

/** Waits until every source returns the survivor and the victims. */
export async function untilListed(victims: readonly Victim[]): Promise<void> {
  for (const [name, source] of Object.entries(SOURCES)) {
    const isComplete = async () => (await source().catch(() => [])).length === victims.length + 1;
    await until(isComplete, `all addresses from ${name}`);
  }
}

/** Waits so that a fault hits a service that has been stable, at a random moment between two checks. */
export async function untilStable(victims: readonly Victim[]): Promise<void> {
  await untilListed(victims);
  await delay(CONFIG_DEFAULTS.Checks.dampingMs + Math.random() * CHECK_INTERVAL_MS);
}

export function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(30) + cells.map((cell) => cell.padStart(18)).join(""));
}
