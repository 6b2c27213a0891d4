import type { StateReader } from "./contracts/state-reader.ts";
import { instancesNotIn, type Service, type ServiceInstance } from "./service.ts";

/** With more results, filtering the sorted list of all services is faster than sorting. */
const SORTED_MAX = 1_000;

type IndexedState = Pick<StateReader, "service" | "services" | "onChange" | "onReset">;
type KeysOf = (service: Service, instance: ServiceInstance) => readonly string[];

/** Finds services by keys that follow from the definitions of their instances, such as addresses. */
export class ServiceIndex {
  readonly #state: IndexedState;
  readonly #keysOf: KeysOf;
  /** Number of instances by key and name of their service. */
  readonly #counts = new Map<string, Map<string, number>>();
  readonly #stopListening: readonly (() => void)[];

  constructor(state: IndexedState, keysOf: KeysOf) {
    this.#state = state;
    this.#keysOf = keysOf;
    this.#load();
    this.#stopListening = [
      state.onReset(() => this.#load()),
      state.onChange((event) => {
        if (event.type !== "service") return;
        this.#count(event.previous, event.service, -1);
        this.#count(event.service, event.previous, 1);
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
    for (const service of this.#state.services()) this.#count(service, null, 1);
  }

  #count(service: Service | null, other: Service | null, step: number): void {
    if (service === null) return;
    for (const instance of instancesNotIn(service, other)) {
      for (const key of this.#keysOf(service, instance)) {
        const counts = this.#counts.get(key) ?? new Map<string, number>();
        const count = (counts.get(service.name) ?? 0) + step;
        if (count > 0) this.#counts.set(key, counts.set(service.name, count));
        else if (counts.delete(service.name) && counts.size === 0) this.#counts.delete(key);
      }
    }
  }
}
