import { isHealthy } from "@dister/model";
import type { Service, ServiceInstance, ServiceRecord } from "@dister/types";

/** A service with its instances, and the sums that let a change of one instance ignore the others. */
export class StoredService {
  #record: ServiceRecord;
  #instances = new Map<string, ServiceInstance>();
  readonly #failed = new Map<string, ServiceInstance>();
  #bytes = 0;
  #passingCount = 0;
  #whole: Service | undefined;

  constructor(record: ServiceRecord) {
    this.#record = record;
  }

  get record(): ServiceRecord {
    return this.#record;
  }

  set record(record: ServiceRecord) {
    this.#record = record;
    this.#whole = undefined;
  }

  /** By id, in no defined order. */
  get instances(): ReadonlyMap<string, ServiceInstance> {
    return this.#instances;
  }

  /** The instances with a `failedAtMs`, which are all that a protection can retain. */
  get failed(): ServiceInstance[] {
    return [...this.#failed.values()];
  }

  /** Number of active instances with status 1. */
  get passingCount(): number {
    return this.#passingCount;
  }

  /** Size of the definitions of all instances. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The form for readers, built at its first use after a change. */
  get whole(): Service {
    this.#whole ??= { ...this.#record, node: this.#sorted() };
    return this.#whole;
  }

  /** @param instance - undefined removes it. */
  replace(id: string, instance: ServiceInstance | undefined, addedBytes: number): void {
    this.#bytes += addedBytes;
    this.#passingCount += Number(isPassing(instance)) - Number(isPassing(this.#instances.get(id)));
    this.#whole = undefined;
    if (instance === undefined) this.#instances.delete(id);
    else this.#instances.set(id, instance);
    if (instance?.failedAtMs) this.#failed.set(id, instance);
    else this.#failed.delete(id);
  }

  /** Keeps the order in the map, so that only a load or a reordering costs a sort. */
  #sorted(): ServiceInstance[] {
    const node = [...this.#instances.values()];
    if (node.every(({ position }, at) => at === 0 || node[at - 1]!.position < position)) return node;
    node.sort((a, b) => a.position - b.position);
    this.#instances = new Map(node.map((instance) => [instance.id, instance]));
    return node;
  }
}

function isPassing(instance: ServiceInstance | undefined): boolean {
  return instance !== undefined && isHealthy(instance);
}
