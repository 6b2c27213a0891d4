// Writes the state of a large fleet straight into one member, so that a test needs no thousands of nodes.
import { eventually } from "@dister/testing/internal";
import { type Command, LIMITS } from "@dister/types";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import type { MemberNode } from "../src/index.ts";

/** The number of services apart from `logs`, which runs on every machine. */
const SERVICE_COUNT = 400;
const JOINS_AT_ONCE = 100;
const SERVICES_AT_ONCE = 4;

export const machineName = (number: number): string => `vm${String(number).padStart(4, "0")}`;
const addressOf = (number: number): string => `127.1.${Math.floor(number / 250)}.${1 + (number % 250)}`;

/** Adds machines with four instances each. Their leases outlast any test, and nothing checks their instances. */
export async function plantFleet(member: MemberNode, machineCount: number): Promise<void> {
  const numbers = Array.from({ length: machineCount }, (_, number) => number);
  await writeAll(member, numbers.map(joinOf), JOINS_AT_ONCE);
  const placed = numbers.flatMap((number) => servicesOn(number).map((name) => ({ name, number })));
  const commands = Array.from(
    Map.groupBy(placed, ({ name }) => name),
    ([name, here]): Command => {
      const instances = here.map(({ number }) => ({ host: addressOf(number), port: 9, checks: [] }));
      const service = ServiceSpecSchema.parse({ name, instances });
      const withAgents = service.instances.map((one, at) => ({ ...one, agent: machineName(here[at]!.number) }));
      return { type: "instanceSet", services: [{ ...service, instances: withAgents }] };
    },
  );
  await writeAll(member, commands, SERVICES_AT_ONCE);
}

/** Ends the leases of the first machines, as if those had vanished. */
export async function loseMachines(member: MemberNode, count: number): Promise<void> {
  const leases = Array.from(
    { length: count },
    (_, number) => member.components.state.machine(machineName(number))!.lease!,
  );
  await writeAll(member, [{ type: "leaseEnd", leases, isExpiry: true }], 1);
}

function joinOf(number: number): Command {
  const [name, address] = [machineName(number), addressOf(number)];
  return {
    type: "machineJoin",
    name,
    address,
    aliases: [address],
    agent: name,
    place: { directory: name, boot: name },
    isMember: false,
    isCopy: false,
    leaseMs: LIMITS.leaseTtlMsMax,
    keepsAddress: false,
  };
}

function servicesOn(number: number): string[] {
  return ["logs", ...[0, 1, 2].map((slot) => `app-${(3 * number + slot) % SERVICE_COUNT}`)];
}

/**
 * On a slow machine, the outcome of a write can stay unknown, and it is repeated. The writes that are sent together must take a small
 * part of the time for which a member holds them. Otherwise each repetition waits behind the last one, and ends in the same way.
 */
async function writeAll(member: MemberNode, commands: readonly Command[], countAtOnce: number): Promise<void> {
  for (let at = 0; at < commands.length; at += countAtOnce)
    await Promise.all(commands.slice(at, at + countAtOnce).map((command) => eventually(() => member.write(command))));
}
