import { compareText, ServiceState } from "@dister/model";
import type { Service, ServiceChange } from "@dister/types";
import type { ServiceListener } from "../features/services/service-reads.ts";
import type { ServiceUpdate } from "../peers/client-messages.ts";

/** Last known services, without secrets. They remain available without a connected server. */
export class Registry {
  #services = new Map<string, ServiceState>();
  readonly #listeners: ServiceListener[] = [];
  #isLoaded = false;

  /** False until the first load. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  get size(): number {
    return this.#services.size;
  }

  /** Sorted by name. */
  all(): Service[] {
    return Array.from(this.#services.values(), ({ whole }) => whole).sort((a, b) => compareText(a.name, b.name));
  }

  get(name: string): Service | undefined {
    return this.#services.get(name)?.whole;
  }

  /** Replaces all services. */
  load(services: Iterable<Service>): void {
    const before = this.#services;
    this.#services = new Map([...services].map((service) => [service.name, stateOf(service)]));
    this.#isLoaded = true;
    for (const name of before.keys()) if (!this.#services.has(name)) this.#notify(name, null);
    for (const [name, { whole }] of this.#services) this.#notify(name, whole);
  }

  /** Removes all services and resets `isLoaded`. */
  reset(): void {
    this.load([]);
    this.#isLoaded = false;
  }

  instanceCount(name: string): number {
    return this.#services.get(name)?.instances.size ?? 0;
  }

  /** Applies the next change of a service. */
  apply({ logId, name, service, instances: changed }: ServiceUpdate): void {
    const old = this.#services.get(name);
    if (service === null) {
      this.#services.delete(name);
      this.#notify(name, null);
      return;
    }
    const instances = changed.map(({ id, instance }) => ({ id, instance, previous: old?.instances.get(id) ?? null }));
    const change: ServiceChange = { type: "service", logId, name, service, previous: old?.record ?? null, instances };
    const state = old ?? new ServiceState(service);
    state.record = service;
    for (const { id, instance } of instances) state.replace(id, instance ?? undefined);
    this.#services.set(name, state);
    this.#notify(name, state.whole, change);
  }

  onChanged(listener: ServiceListener): void {
    this.#listeners.push(listener);
  }

  #notify(name: string, service: Service | null, change?: ServiceChange): void {
    for (const listener of this.#listeners) listener(name, service, change);
  }
}

function stateOf({ node, ...record }: Service): ServiceState {
  const state = new ServiceState(record);
  for (const instance of node) state.replace(instance.id, instance);
  return state;
}
