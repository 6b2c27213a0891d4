// The rule `live-instances`: balancing, DNS, the library, the Consul API, and the list of problems agree with what is really alive.

import type { Balancer, Client } from "@dister/client";
import type { NodeProblem } from "@dister/types";
import packet from "dns-packet";
import type { AgentMachine } from "../machines/agent-machine.ts";
import { noInstance } from "../machines/programs.ts";
import { callConsul } from "./consul-call.ts";
import { type Instance, SERVICE, type Site } from "./site.ts";

/** More than a run has instances. */
const COUNT_MAX = 50;

/** What a caller is told. Instances are given by their ports. */
export interface Answers {
  readonly chosen: Readonly<Record<"the library" | "/balance" | "DNS", readonly number[]>>;
  readonly passingInConsul: readonly number[];
  readonly problems: readonly NodeProblem[];
}

/** Returns the ports of a service in DNS. @param name - the service, or a tag, a period, and the service. */
export async function portsInDns({ running }: AgentMachine, name: string): Promise<number[]> {
  const query = packet.encode({ type: "query", questions: [{ type: "SRV", name: `${name}.service.consul` }] });
  const { answers = [] } = packet.decode((await running!.dns.answer(query, "tcp"))!);
  return answers.flatMap((one) => (one.type === "SRV" ? [one.data.port] : []));
}

export async function ask(machine: AgentMachine, client: Client, balancer: Balancer): Promise<Answers> {
  const inDns = await portsInDns(machine, SERVICE);
  const balanced = await client
    .balanceMany(SERVICE, COUNT_MAX)
    .catch((error) => noInstance(error) ?? Promise.reject(error));
  const chosen = {
    "the library": balancer.instances.map(({ port }) => port!),
    "/balance": balanced.map(({ port }) => port!),
    DNS: inDns,
  };
  const entries: { Service: { Port: number } }[] = JSON.parse(
    await callConsul(machine, "GET", `health/service/${SERVICE}?passing`),
  );
  const { nodeProblems: problems } = await client.status();
  return { chosen, passingInConsul: entries.map(({ Service }) => Service.Port), problems };
}

/** Describes each way in which the answers differ from the truth. */
export function* disagreements(site: Site, machines: readonly AgentMachine[], answers: Answers): Generator<string> {
  const passing = [...site.instances].filter((one) => site.passes(one));
  for (const [way, ports] of Object.entries(answers.chosen)) {
    const wrong = passing.length > 0 ? difference(site, ports, passing, passing) : wrongLastResort(site, ports);
    if (wrong !== undefined) yield `${way} ${wrong}`;
  }
  const lists = Object.values(answers.chosen).map((ports) => ports.toSorted((a, b) => a - b).join());
  if (new Set(lists).size > 1) yield `callers get different instances: ${JSON.stringify(answers.chosen)}`;
  const wrong = difference(site, answers.passingInConsul, passing, passing);
  if (wrong !== undefined) yield `the Consul API ${wrong}`;

  // A service ends with the last of its leases.
  const isRegistered = [...site.instances].some(
    ({ way, program, machine }) => way !== "library" || (program && !site.isAway(machine)),
  );
  const all = answers.problems.flatMap((problem) => [problem, ...(problem.effects ?? [])]);
  const down = [...new Set(all.filter(({ type }) => type === "serviceDown").map(({ service }) => service))];
  if (down.join() !== (isRegistered && passing.length === 0 ? SERVICE : ""))
    yield `${passing.length} instances pass, and the services that are called down are [${down.join()}]`;
  for (const machine of machines) {
    const found = answers.problems
      .filter(({ node, type }) => node === machine.name && type !== "check")
      .map(({ type }) => type);
    const expected = site.isAway(machine) ? "machineAway" : site.fullDisks.has(machine) ? "machineCheck" : "";
    if (found.join() !== expected) yield `${machine.name} has the problems [${found.join()}] instead of [${expected}]`;
  }
}

/**
 * Callers must get each live instance that was last seen working, unless another has replaced it. They may get a dead one only if
 * nobody has seen it fail.
 */
function wrongLastResort(site: Site, ports: readonly number[]): string | undefined {
  const allowed = [...site.instances].filter((one) => one.lastSeen !== "failing" && !site.isOnFullDisk(one));
  const required = allowed.filter(
    (one) => one.lastSeen === "working" && one.program !== undefined && !one.mayBeReplaced,
  );
  return difference(site, ports, required, allowed);
}

function difference(site: Site, ports: readonly number[], required: readonly Instance[], allowed: readonly Instance[]) {
  const missing = required.find(({ port }) => !ports.includes(port));
  if (missing !== undefined) return `omits ${described(site, missing.port)}`;
  const extra = ports.find((port) => !allowed.some((one) => one.port === port));
  return extra === undefined ? undefined : `returns ${described(site, extra)}`;
}

export function described(site: Site, port: number): string {
  const instance = [...site.instances].find((one) => one.port === port);
  if (instance === undefined) return `the removed instance ${port}`;
  const { program, machine, way, check, isUninstalled } = instance;
  const facts = [
    way,
    check,
    isUninstalled && "uninstalled",
    site.isAway(machine) && "machine away",
    site.isOnFullDisk(instance) && "full disk",
  ];
  return `the ${program ? "live" : "dead"} instance ${port} on ${machine.name} (${facts.filter(Boolean).join(", ")})`;
}
