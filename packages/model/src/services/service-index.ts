import type { Service, ServiceInstance, StateReader } from "@dister/types";
import type { InstanceName } from "@dister/types/internal";

/** With more results, filtering the sorted list of all services is faster than sorting. */
const SORTED_MAX = 1_000;

type IndexedState = Pick<StateReader, "service" | "services" | "onChange" | "onReset">;
type InstanceKeys = (service: string, instance: ServiceInstance) => readonly string[];

/** Finds services by keys that follow from the definitions of their instances, such as addresses. */
export class ServiceIndex {
  readonly #state: IndexedState;
  readonly #keys: InstanceKeys;
  /** Ids of the instances by key and name of their service. */
  readonly #ids = new Map<string, Map<string, Set<string>>>();
  readonly #stopListening: readonly (() => void)[];

  constructor(state: IndexedState, keys: InstanceKeys) {
    this.#state = state;
    this.#keys = keys;
    this.#load();
    this.#stopListening = [
      state.onReset(() => this.#load()),
      state.onChange((event) => {
        if (event.type !== "service") return;
        for (const { instance, previous } of event.instances) {
          if (previous !== null) this.#delete(event.name, previous);
          if (instance !== null) this.#add(event.name, instance);
        }
      }),
    ];
  }

  /** Returns the services that have an instance with this key, sorted by name. */
  get(key: string): Service[] {
    const ids = this.#ids.get(key);
    if (ids === undefined) return [];
    if (ids.size > SORTED_MAX) return this.#state.services().filter(({ name }) => ids.has(name));
    return [...ids.keys()].sort().flatMap((name) => this.#state.service(name) ?? []);
  }

  /** Returns the names of the services that have an instance with this key, in no defined order. */
  names(key: string): string[] {
    return [...(this.#ids.get(key)?.keys() ?? [])];
  }

  /** Returns the ids of a service's instances that have this key, in no defined order. */
  ids(key: string, service: string): string[] {
    return [...(this.#ids.get(key)?.get(service) ?? [])];
  }

  /**
   * Returns the instances that have both keys, sorted by service. In each service, it scans only the instances with the rarer
   * key.
   */
  instances(key: string, other = key): InstanceName[] {
    return [...(this.#ids.get(key)?.keys() ?? [])].sort().flatMap((service) => {
      const [some, others] = [key, other].map((one) => this.#ids.get(one)?.get(service) ?? new Set<string>());
      const [fewer, more] = some!.size < others!.size ? [some!, others!] : [others!, some!];
      return [...fewer].filter((id) => more.has(id)).map((id) => ({ service, id }));
    });
  }

  stop(): void {
    for (const stop of this.#stopListening) stop();
  }

  #load(): void {
    this.#ids.clear();
    for (const { name, instances } of this.#state.services()) {
      for (const instance of instances) this.#add(name, instance);
    }
  }

  #add(service: string, instance: ServiceInstance): void {
    for (const key of this.#keys(service, instance)) {
      const byService = this.#ids.get(key) ?? new Map<string, Set<string>>();
      this.#ids.set(key, byService.set(service, (byService.get(service) ?? new Set<string>()).add(instance.id)));
    }
  }

  #delete(service: string, instance: ServiceInstance): void {
    for (const key of this.#keys(service, instance)) {
      const byService = this.#ids.get(key);
      const ids = byService?.get(service);
      if (ids?.delete(instance.id) && ids.size === 0) byService!.delete(service);
      if (byService?.size === 0) this.#ids.delete(key);
    }
  }
}
