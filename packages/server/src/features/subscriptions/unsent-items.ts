import type { InstanceChange } from "@dister/types/internal";
import type { ItemName } from "../../peers/subscription-messages.ts";

/** Beyond this many unsent changes of one service, the service is sent whole. */
const CHANGES_MAX = 1_000;

/** The instances that one change has touched. The list is shared with that change, so it costs a subscription nothing. */
export type ChangedInstances = readonly InstanceChange[];

/** The items of one subscription that have changed since its last update began. A slow subscriber skips the values in between. */
export class UnsentItems {
  /** The changes of each item, oldest first. Undefined stands for the whole item. */
  #items = new Map<ItemName, ChangedInstances[] | undefined>();

  get size(): number {
    return this.#items.size;
  }

  /** @param instances - of a service that the subscriber has; absent if it needs the whole item. */
  add(item: ItemName, instances?: ChangedInstances): void {
    const changes = this.#items.get(item);
    if (instances === undefined || (changes?.length ?? 0) >= CHANGES_MAX) this.#items.set(item, undefined);
    else if (!this.#items.has(item)) this.#items.set(item, [instances]);
    else changes?.push(instances);
  }

  /** Forgets the items for which `isKept` is false. */
  keepOnly(isKept: (item: ItemName) => boolean): void {
    for (const item of this.#items.keys()) if (!isKept(item)) this.#items.delete(item);
  }

  takeAll(): ReadonlyMap<ItemName, ChangedInstances[] | undefined> {
    const items = this.#items;
    this.#items = new Map();
    return items;
  }
}
