import type { Service, ServiceInstance, StateReader } from "@dister/types";

/** With more results, filtering the sorted list of all services is faster than sorting. */
const SORTED_MAX = 1_000;

type IndexedState = Pick<StateReader, "service" | "services" | "onChange" | "onReset">;
type InstanceKeys = (service: string, instance: ServiceInstance) => readonly string[];

/** Finds services by keys that follow from the definitions of their instances, such as addresses. */
export class ServiceIndex {
  readonly #state: IndexedState;
  readonly #keys: InstanceKeys;
  /** Number of instances by key and name of their service. */
  readonly #counts = new Map<string, Map<string, number>>();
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
          if (previous !== null) this.#count(event.name, previous, -1);
          if (instance !== null) this.#count(event.name, instance, 1);
        }
      }),
    ];
  }

  /** Sorted by name. */
  get(key: string): Service[] {
    const counts = this.#counts.get(key);
    if (counts === undefined) return [];
    if (counts.size > SORTED_MAX) return this.#state.services().filter(({ name }) => counts.has(name));
    return [...counts.keys()].sort().flatMap((name) => this.#state.service(name) ?? []);
  }

  stop(): void {
    for (const stop of this.#stopListening) stop();
  }

  #load(): void {
    this.#counts.clear();
    for (const { name, node } of this.#state.services()) {
      for (const instance of node) this.#count(name, instance, 1);
    }
  }

  #count(service: string, instance: ServiceInstance, step: number): void {
    for (const key of this.#keys(service, instance)) {
      const counts = this.#counts.get(key) ?? new Map<string, number>();
      const count = (counts.get(service) ?? 0) + step;
      if (count > 0) this.#counts.set(key, counts.set(service, count));
      else if (counts.delete(service) && counts.size === 0) this.#counts.delete(key);
    }
  }
}
