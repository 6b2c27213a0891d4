import type { Service, ServiceInstance } from "@dister/types";
import type { ServiceRecord } from "@dister/types/internal";
import { compareText } from "../collections/compare-text.ts";
import { joinBlocks, SortedList } from "../collections/sorted-list.ts";

/** A service whose instances change one by one, in the state machine and on a client node. */
export class ServiceState {
  #record: ServiceRecord;
  readonly #instances = new Map<string, ServiceInstance>();
  /**
   * The instances by position, and then by id, because two instances can have the same position while a registration reorders
   * them.
   */
  readonly #sorted = new SortedList<ServiceInstance>((a, b) => a.position - b.position || compareText(a.id, b.id));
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

  /** The instances by id, in no particular order. */
  get instances(): ReadonlyMap<string, ServiceInstance> {
    return this.#instances;
  }

  /**
   * The service with its instances, as a snapshot that later changes do not affect. Its list `node` is built at the first access.
   */
  get whole(): Service {
    this.#whole ??= withInstances(this.#record, this.#sorted.frozen());
    return this.#whole;
  }

  /**
   * Adds, replaces, or removes an instance.
   * @param instance - undefined removes it.
   */
  replace(id: string, instance: ServiceInstance | undefined): void {
    const old = this.#instances.get(id);
    this.#whole = undefined;
    if (old !== undefined && old.position !== instance?.position) this.#sorted.delete(old);
    if (instance === undefined) this.#instances.delete(id);
    else {
      this.#instances.set(id, instance);
      this.#sorted.set(instance);
    }
  }
}

function withInstances(record: ServiceRecord, blocks: readonly (readonly ServiceInstance[])[]): Service {
  // Skip the lazy getter for a small service, which most services are: an object with a getter is larger and slower.
  if (blocks.length === 1) return { ...record, instances: blocks[0]! };
  let joined: readonly ServiceInstance[] | undefined;
  return {
    ...record,
    get instances() {
      joined ??= joinBlocks(blocks);
      return joined;
    },
  };
}
