// Finds the problems that have one cause, so that the list has one line for them. packages/server/docs/problem-list.md has the rules.

import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { hasFailed, machineKeyOf, machineKeys, memberMachine } from "@dister/model/services";
import { commandLine, countText } from "@dister/model/text";
import type { Member, Service, ServiceInstance } from "@dister/types";
import type { Finding, ProblemType, PublicMachine } from "@dister/types/internal";
import { instanceHealthOf } from "./instance-health.ts";
import { NAMES_MAX, namesText } from "./names.ts";

const LIST_ADVICE = "`dister node ls --state away` lists them all.";

/** The faults that take the instances of a machine out of use, each with its texts for many machines. */
const MACHINE_FAULTS: Partial<Record<ProblemType, { readonly many: string; readonly advice: string }>> = {
  memberDown: { many: "are members that do not answer", advice: "Start them, or repair the network." },
  machineAway: { many: "are away", advice: `Check their network and their power. ${LIST_ADVICE}` },
  machineStopped: { many: "were stopped", advice: `Start their nodes. ${LIST_ADVICE}` },
  machineCheck: { many: "fail a check", advice: `Run \`dister service checks ${NODE_CHECKS_SERVICE}\` to see why.` },
  machineFailing: { many: "have only failed instances", advice: "Check their network and their power." },
};

export interface PlaceFacts {
  readonly members: readonly Member[];
  readonly machines: readonly PublicMachine[];
  /** As the API lists them. */
  readonly services: readonly Service[];
}

/** A machine, or an address that does not belong to exactly one machine, with what has failed there. */
interface Place {
  readonly name: string;
  readonly address: string;
  readonly failedServices: Set<string>;
  failedCount: number;
  hasWorkingInstance: boolean;
}

/**
 * Returns the faults, and the problems of services that no fault explains. The problem of a service becomes an effect of the faults
 * if each of its failed instances is on a machine with a fault.
 */
export function withCauses(faults: readonly Finding[], ofServices: readonly Finding[], facts: PlaceFacts): Finding[] {
  // If no service has a problem, no instance has failed.
  const { places, failedAt } = placesOf(ofServices.length === 0 ? { ...facts, services: [] } : facts);
  const placeOf = ({ type, node }: Finding) => MACHINE_FAULTS[type] && places.get(node!.toLowerCase());
  const faulty = new Set(faults.flatMap((fault) => placeOf(fault) ?? []));
  const failing = [...places.values()].filter((place) => !faulty.has(place) && isFailing(place));
  const causes = new Set([...faulty, ...failing]);
  const explained = new Map(
    ofServices
      .filter(({ service }) => failedAt.get(service!)?.every((place) => causes.has(place)))
      .map((problem) => [problem.service!, problem]),
  );
  const withEffects = (fault: Finding): Finding => {
    const place = placeOf(fault);
    if (place === undefined) return fault;
    const caused = [...place.failedServices].flatMap((service) => explained.get(service) ?? []);
    const effects = [...(fault.effects ?? []), ...caused.map(({ type, service }) => ({ type, service: service! }))];
    return { ...fault, address: place.address, ...(effects.length > 0 && { effects }) };
  };
  const ofFailing = failing.map((place) => withEffects(failingProblem(place))).filter(({ effects }) => effects);
  const byType = Map.groupBy([...faults.map(withEffects), ...ofFailing], ({ type }) => type);
  return [...[...byType.values()].flatMap(merged), ...ofServices.filter(({ service }) => !explained.has(service!))];
}

/** Returns the places by their names in lower case, and for each service the places of its failed instances. */
function placesOf({ members, machines, services }: PlaceFacts) {
  const places = new Map<string, Place>();
  const placeNamed = (name: string, address: string): Place =>
    places.getOrInsertComputed(name.toLowerCase(), () => ({
      name,
      address,
      failedServices: new Set(),
      failedCount: 0,
      hasWorkingInstance: false,
    }));
  /** Null for a key that several machines share. */
  const byKey = new Map<string, Place | null>();
  for (const machine of [...machines, ...members.map((one) => ({ name: one.name, ...memberMachine(one) }))]) {
    const place = placeNamed(machine.name, machine.address);
    for (const key of machineKeys(machine)) byKey.set(key, byKey.has(key) && byKey.get(key) !== place ? null : place);
  }
  const failedAt = new Map<string, Place[]>();
  for (const { name, instances } of services.filter((one) => one.name !== NODE_CHECKS_SERVICE)) {
    const failed: Place[] = [];
    for (const instance of instances) {
      const address = instance.local ?? instance.host ?? "";
      const place = byKey.get(machineKeyOf(instance)) ?? placeNamed(address, address);
      if (count(place, name, instance)) failed.push(place);
    }
    if (failed.length > 0) failedAt.set(name, failed);
  }
  return { places, failedAt };
}

/** Adds an instance to its place, and returns whether it has failed. An instance without checks proves nothing about its machine. */
function count(place: Place, service: string, instance: ServiceInstance): boolean {
  const health = instanceHealthOf(instance);
  const isFailed = hasFailed(health) || (instance.mode === "active" && instance.machineChecks !== undefined);
  if (isFailed) {
    place.failedServices.add(service);
    place.failedCount++;
  } else if (health.isUsable && instance.checks.length > 0) place.hasWorkingInstance = true;
  return isFailed;
}

/** Instances without an address have no machine in common. */
function isFailing({ address, failedServices, hasWorkingInstance }: Place): boolean {
  return address !== "" && failedServices.size > 1 && !hasWorkingInstance;
}

function failingProblem({ name, failedCount, failedServices: [service] }: Place): Finding {
  const title = `All ${countText(failedCount, "checked instance")} there have failed`;
  const advice = `Run \`${commandLine("service checks", service!)}\` to see why, and check that machine and its network.`;
  return { type: "machineFailing", node: name, title, advice };
}

/** @param faults - problems of one type. */
function merged(faults: readonly Finding[]): readonly Finding[] {
  const { type } = faults[0]!;
  const texts = MACHINE_FAULTS[type];
  if (texts === undefined || faults.length <= NAMES_MAX) return faults;
  const all = faults.flatMap((fault) => fault.effects ?? []);
  const effects = [...new Map(all.map((effect) => [effect.service, effect])).values()];
  const [count, names] = [faults.length, faults.slice(0, NAMES_MAX).map(({ node }) => node!)];
  const title = `${countText(count, "machine")} ${texts.many}: ${namesText(names, count)}`;
  return [{ type, count, names, title, advice: texts.advice, ...(effects.length > 0 && { effects }) }];
}
