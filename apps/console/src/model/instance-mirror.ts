import type { InstanceView, ServiceView, WatchEvent } from "@dister/types";

type ByService = Map<string, Map<string, InstanceView>>;

/** The instances that a watch has delivered. A state in transfer is not visible until it is complete. */
export class InstanceMirror {
  #incoming: ByService = new Map();
  complete: ByService | undefined;

  apply(event: WatchEvent): void {
    if (event.type === "compacted") this.#incoming = new Map();
    if (event.type === "progress") this.complete = this.#incoming;
    if (event.type !== "instance") return;
    const instances = this.#incoming.get(event.name) ?? new Map<string, InstanceView>();
    if (event.instance === null) instances.delete(event.id);
    else instances.set(event.id, event.instance);
    if (instances.size === 0) this.#incoming.delete(event.name);
    else this.#incoming.set(event.name, instances);
  }
}

/** Name of the mirror of all services. */
export const ALL = "*";

/** Combines the settings from a list with the instances from watches. Without a leader, there is only the list. */
export function mergeServices(
  listed: readonly ServiceView[],
  mirrors: ReadonlyMap<string, InstanceMirror>,
): ServiceView[] {
  const all = mirrors.get(ALL)?.complete;
  const byName = new Map(listed.map((service) => [service.name, service]));
  return [...new Set([...byName.keys(), ...(all?.keys() ?? [])])]
    .map((name): ServiceView => {
      const service = byName.get(name) ?? { name, node: [] };
      const watched = all ?? mirrors.get(name)?.complete;
      return watched ? { ...service, node: [...(watched.get(name)?.values() ?? [])] } : service;
    })
    .filter(
      ({ node, protect, slowstart, forget }) => node.length > 0 || (protect ?? slowstart ?? forget) !== undefined,
    );
}
