import type { Instance, Service, WatchEvent } from "@dister/client";

type ByService = Map<string, Map<string, Instance>>;

/** The instances that a watch has delivered. A state in transfer is not visible until it is complete. */
export class InstanceMirror {
  #incoming: ByService = new Map();
  complete: ByService | undefined;

  apply(event: WatchEvent): void {
    if (event.type === "compacted") this.#incoming = new Map();
    if (event.type === "progress") this.complete = this.#incoming;
    if (event.type !== "instance") return;
    const instances = this.#incoming.get(event.name) ?? new Map<string, Instance>();
    if (event.instance === null) instances.delete(event.id);
    else instances.set(event.id, event.instance);
    if (instances.size === 0) this.#incoming.delete(event.name);
    else this.#incoming.set(event.name, instances);
  }
}

/** Name of the mirror of all services. */
export const ALL = "*";

/** Combines the settings from a list with the instances from watches. Without a leader, there is only the list. */
export function mergeServices(listed: readonly Service[], mirrors: ReadonlyMap<string, InstanceMirror>): Service[] {
  const all = mirrors.get(ALL)?.complete;
  const byName = new Map(listed.map((service) => [service.name, service]));
  return [...new Set([...byName.keys(), ...(all?.keys() ?? [])])]
    .map((name): Service => {
      const service = byName.get(name) ?? { name, instances: [] };
      const watched = all ?? mirrors.get(name)?.complete;
      return watched ? { ...service, instances: [...(watched.get(name)?.values() ?? [])] } : service;
    })
    .filter(
      ({ instances, protect, slowStartMs, forgetMs }) =>
        instances.length > 0 || (protect ?? slowStartMs ?? forgetMs) !== undefined,
    );
}
