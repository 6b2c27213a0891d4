import type { ServiceInstance } from "@dister/types";
import { joinTags } from "@dister/types/internal";

/** The instances of one service that do not pass, although nobody has seen them fail. They are indexed by their tags. */
export class LastResorts {
  readonly #byTagSet = new Map<string, Set<ServiceInstance>>();
  readonly #byTag = new Map<string, Set<ServiceInstance>>();

  get isEmpty(): boolean {
    return this.#byTagSet.size === 0;
  }

  add(instance: ServiceInstance): void {
    for (const [index, key] of this.#placesOf(instance)) index.getOrInsertComputed(key, () => new Set()).add(instance);
  }

  delete(instance: ServiceInstance): void {
    for (const [index, key] of this.#placesOf(instance)) {
      const holders = index.get(key);
      if (holders?.delete(instance) && holders.size === 0) index.delete(key);
    }
  }

  /** Returns each instance whose set of tags no other one has, in no defined order. */
  withUniqueTags(): ServiceInstance[] {
    return [...this.#byTagSet.values()].flatMap(soleHolder);
  }

  /** Returns the instance with this tag if there is exactly one, and otherwise an empty list. */
  aloneWith(tag: string): ServiceInstance[] {
    return soleHolder(this.#byTag.get(tag));
  }

  #placesOf({ tags = [] }: ServiceInstance) {
    return [[this.#byTagSet, joinTags(tags.toSorted())] as const, ...tags.map((tag) => [this.#byTag, tag] as const)];
  }
}

function soleHolder(holders: ReadonlySet<ServiceInstance> | undefined): ServiceInstance[] {
  return holders?.size === 1 ? [...holders] : [];
}
