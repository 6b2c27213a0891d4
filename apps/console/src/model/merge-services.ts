import type { Instance, Service, WatchEvent } from "@dister/client";

/** The current entries of each watch, by the name of the watched service. */
export type WatchedServices = ReadonlyMap<string, ReadonlyMap<string, WatchEvent>>;

/** The name under which the watch of all services is stored. */
export const ALL = "*";

/**
 * Combines the settings from a listing of services with the instances from watches. Without a leader, only the listing is
 * available.
 */
export function mergeServices(listed: readonly Service[], watches: WatchedServices): Service[] {
  const all = watches.get(ALL);
  const watched = instancesByService(all ? [all] : [...watches.values()]);
  const byName = new Map(listed.map((service) => [service.name, service]));
  return [...new Set([...byName.keys(), ...(all ? watched.keys() : [])])]
    .map((name): Service => {
      const service = byName.get(name) ?? { name, instances: [] };
      return all || watches.has(name) ? { ...service, instances: watched.get(name) ?? [] } : service;
    })
    .filter(
      ({ instances, lastResort, slowStartMs, forgetMs }) =>
        instances.length > 0 || (lastResort ?? slowStartMs ?? forgetMs) !== undefined,
    );
}

function instancesByService(states: readonly ReadonlyMap<string, WatchEvent>[]): Map<string, Instance[]> {
  const byService = new Map<string, Instance[]>();
  for (const event of states.flatMap((entries) => [...entries.values()])) {
    if (event.type !== "instance") continue;
    if (!byService.has(event.name)) byService.set(event.name, []);
    byService.get(event.name)!.push(event.instance!);
  }
  return byService;
}
