import type { Service, ServiceInstance, StateReader } from "@dister/types";
import type { InstanceChange, InstanceName } from "@dister/types/internal";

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
        for (const change of event.instances) this.#update(event.name, change);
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
      for (const instance of instances) this.#update(name, { id: instance.id, instance, previous: null });
    }
  }

  /** Most changes of an instance keep its keys, and so leave the index alone. */
  #update(service: string, { id, instance, previous }: InstanceChange): void {
    const before = previous === null ? [] : this.#keys(service, previous);
    const after = instance === null ? [] : this.#keys(service, instance);
    for (const key of before) if (!after.includes(key)) this.#delete(key, { service, id });
    for (const key of after) if (!before.includes(key)) this.#add(key, { service, id });
  }

  #add(key: string, { service, id }: InstanceName): void {
    const byService = this.#ids.get(key) ?? new Map<string, Set<string>>();
    this.#ids.set(key, byService.set(service, (byService.get(service) ?? new Set<string>()).add(id)));
  }

  #delete(key: string, { service, id }: InstanceName): void {
    const byService = this.#ids.get(key);
    const ids = byService?.get(service);
    if (ids?.delete(id) && ids.size === 0) byService!.delete(service);
    if (byService?.size === 0) this.#ids.delete(key);
  }
}
