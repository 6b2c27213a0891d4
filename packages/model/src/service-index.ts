import type { Clock, Service, ServiceInstance, StateReader, Timer } from "@dister/types";
import { instancesNotIn } from "./service.ts";

/** With more results, filtering the sorted list of all services is faster than sorting. */
const SORTED_MAX = 1_000;
/** Instances that are added in one turn of the event loop: 10,000 at once would stop it for 20 ms. */
const PART_INSTANCES = 500;

type IndexedState = Pick<StateReader, "service" | "services" | "onChange" | "onReset">;
type KeysOf = (service: Service, instance: ServiceInstance) => readonly string[];

/** Finds services by keys that follow from the definitions of their instances, such as addresses. */
export class ServiceIndex {
  readonly #state: IndexedState;
  readonly #clock: Pick<Clock, "setTimer">;
  readonly #keysOf: KeysOf;
  /** Services of a new state that are not counted yet. */
  #unloaded = new Map<string, Service>();
  #loading: Timer | undefined;
  /** Number of instances by key and name of their service. */
  readonly #counts = new Map<string, Map<string, number>>();
  readonly #stopListening: readonly (() => void)[];

  constructor({ state, clock }: { state: IndexedState; clock: Pick<Clock, "setTimer"> }, keysOf: KeysOf) {
    this.#state = state;
    this.#clock = clock;
    this.#keysOf = keysOf;
    this.#reset();
    this.#stopListening = [
      state.onReset(() => this.#reset()),
      state.onChange((event) => {
        if (event.type !== "service") return;
        const counted = this.#unloaded.delete(event.name) ? null : event.previous;
        this.#count(counted, event.service, -1);
        this.#count(event.service, counted, 1);
      }),
    ];
  }

  /** Sorted by name. */
  get(key: string): Service[] {
    if (this.#unloaded.size > 0) this.#load(Number.POSITIVE_INFINITY);
    const counts = this.#counts.get(key);
    if (counts === undefined) return [];
    if (counts.size > SORTED_MAX) return this.#state.services().filter(({ name }) => counts.has(name));
    return [...counts.keys()].sort().flatMap((name) => this.#state.service(name) ?? []);
  }

  stop(): void {
    for (const stop of this.#stopListening) stop();
    this.#loading?.cancel();
  }

  #reset(): void {
    this.#counts.clear();
    this.#unloaded = new Map(this.#state.services().map((service) => [service.name, service]));
    this.#load(0);
  }

  /** Counts services with about this many instances, and the others later. */
  #load(instancesMax: number): void {
    this.#loading?.cancel();
    let instances = 0;
    for (const service of this.#unloaded.values()) {
      if (instances >= instancesMax) break;
      instances += service.node.length;
      this.#unloaded.delete(service.name);
      this.#count(service, null, 1);
    }
    if (this.#unloaded.size > 0) this.#loading = this.#clock.setTimer(1, () => this.#load(PART_INSTANCES));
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
