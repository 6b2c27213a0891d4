import type { Instance, InstanceChecks, Service } from "@dister/client";
import type { BalanceCandidate, BalanceExplanation } from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";

/** The states of instances, most urgent first. */
export const STATES = [
  "critical",
  "absent",
  "warning",
  "unknown",
  "starting",
  "draining",
  "maintenance",
  "passing",
] as const;

export interface ShownInstance extends Instance {
  readonly isStarting?: boolean;
}

export interface ShownService extends Service {
  readonly instances: readonly ShownInstance[];
}

export function stateOf({ state, isStarting }: ShownInstance): (typeof STATES)[number] {
  return isStarting ? "starting" : state;
}

export interface Filter {
  readonly search?: string | undefined;
  readonly state?: string | undefined;
  readonly tag?: string | undefined;
}

/** Counts the instances in each state, most urgent state first. States without instances are left out. */
export function stateCounts(instances: readonly Instance[]) {
  const counts = STATES.map((state) => ({ state, count: instances.filter((one) => stateOf(one) === state).length }));
  return counts.filter(({ count }) => count > 0);
}

/** Returns true if a service has instances, but a caller cannot choose any of them, and none is about to be ready. */
export function isDown({ instances }: ShownService): boolean {
  return instances.length > 0 && !instances.some(isUsable);
}

/** Returns true if a caller can choose an instance, or if the instance is about to be ready. */
function isUsable(instance: ShownInstance): boolean {
  return instance.isStarting || isInUse(instance);
}

/** Unlike the field `inUse`, this is false for the weight 0, with which an instance is never chosen. */
export function isInUse({ inUse, weight }: Instance): boolean {
  return inUse && weight !== 0;
}

/** Returns the part of all requests that an instance gets, from 0 to 1. With the policy `hash`, it is the part of all keys. */
export function shareOf(
  { chosen, effectiveWeight }: Pick<BalanceCandidate, "chosen" | "effectiveWeight">,
  { policy, totalWeight }: Pick<BalanceExplanation, "policy" | "totalWeight">,
): number {
  if (policy === "first") return chosen === 1 ? 1 : 0;
  return totalWeight === 0 ? 0 : effectiveWeight / totalWeight;
}

export function addressOf(instance: Instance): string {
  const address = instance.host === undefined ? "" : writtenAddress(instance.host, instance.port);
  return instance.local === undefined ? address : `${address} on ${instance.local}`;
}

/** Says why an instance does not pass. Returns an empty text if the instance passes, or if no reason is known. */
export function reasonOf(results: InstanceChecks | undefined): string {
  if (results?.away) return "the agent of its machine does not answer";
  if (results?.portFailure) return "the agent of its machine fell silent, and its port accepts no connection";
  if (results?.machineChecks) return "a check of its machine does not pass";
  if (results?.state === "absent") return "its program has stopped, or cannot reach the cluster";
  const reports = results?.checks.flatMap(({ observers }) => observers) ?? [];
  const [worst] = reports.toSorted((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state));
  return worst?.state === "passing" ? "" : (worst?.output ?? "");
}

export function tagsOf(instances: readonly Instance[]): string[] {
  return [...new Set(instances.flatMap(({ tags }) => tags ?? []))].sort();
}

/** Returns the matching instances, most urgent first. */
export function filterInstances({ name, instances }: Service, { search, state, tag }: Filter): Instance[] {
  return instances
    .filter((one) => (!state || stateOf(one) === state) && (!tag || one.tags?.includes(tag)))
    .filter((one) => !search || contains([name, one.id, addressOf(one), ...(one.tags ?? [])].join(" "), search))
    .sort((a, b) => rankOf(a) - rankOf(b));
}

/** Returns the matching services, most urgent first. */
export function filterServices(services: readonly Service[], filter: Filter): Service[] {
  return services
    .map((service) => ({
      service,
      name: service.name,
      down: Number(isDown(service)),
      instances: filterInstances(service, filter),
    }))
    .filter(
      ({ name, instances }) => instances.length > 0 || (!filter.state && !filter.tag && contains(name, filter.search)),
    )
    .sort((a, b) => b.down - a.down || rankOf(a.instances[0]) - rankOf(b.instances[0]) || a.name.localeCompare(b.name))
    .map(({ service }) => service);
}

export function rankOf(instance: Instance | undefined): number {
  return instance === undefined ? STATES.length : STATES.indexOf(stateOf(instance));
}

function contains(text: string, search = ""): boolean {
  return text.toLowerCase().includes(search.toLowerCase());
}
