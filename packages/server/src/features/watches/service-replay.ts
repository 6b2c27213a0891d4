import type { LogId, Service, ServiceChange, ServiceInstance, ServiceRecord, StateReader } from "@dister/types";

type History = Pick<StateReader, "service" | "changesSince">;
type Instances = Map<string, ServiceInstance>;

/**
 * Rebuilds complete services for watches, because the history has only the changed instances. Valid until the state changes.
 */
export class ServiceReplay {
  readonly #state: History;
  readonly #from: LogId;
  /** The changes of each service after `#from`, up to the current state. */
  #changes: Map<string, ServiceChange[]> | undefined;
  readonly #replayed = new Map<string, Instances>();

  /** @param from - a log id that is not compacted. */
  constructor(state: History, from: LogId) {
    this.#state = state;
    this.#from = from;
  }

  /** Returns a service before and after a change. Call it with every change of that service after `from`, in order. */
  next(change: ServiceChange): { readonly previous: Service | null; readonly service: Service | null } {
    const instances = this.#replayed.get(change.name) ?? this.#rewind(change.name);
    this.#replayed.set(change.name, instances);
    const previous = withInstances(change.previous, instances);
    for (const { id, instance } of change.instances) put(instances, id, instance);
    return { previous, service: withInstances(change.service, instances) };
  }

  /** The instances that a service had at `from`. */
  #rewind(name: string): Instances {
    this.#changes ??= this.#readChanges();
    const instances = new Map(this.#state.service(name)?.node.map((instance) => [instance.id, instance]));
    for (const change of this.#changes.get(name)!.toReversed()) {
      for (const { id, previous } of change.instances) put(instances, id, previous);
    }
    return instances;
  }

  #readChanges(): Map<string, ServiceChange[]> {
    const changes = this.#state.changesSince(this.#from, Number.POSITIVE_INFINITY, () => false);
    const events = changes.compacted ? [] : changes.events.filter((event) => event.type === "service");
    return Map.groupBy(events, ({ name }) => name);
  }
}

function put(instances: Instances, id: string, instance: ServiceInstance | null): void {
  if (instance === null) instances.delete(id);
  else instances.set(id, instance);
}

function withInstances(record: ServiceRecord | null, instances: Instances): Service | null {
  return record && { ...record, node: [...instances.values()].sort((a, b) => a.position - b.position) };
}
