import type { StateReader } from "@dister/types";
import type { InstanceChange } from "@dister/types/internal";
import { type ItemName, parseName } from "../../peers/subscription-messages.ts";

/** Beyond this many unsent changes of one service, the service is sent whole. */
const CHANGES_MAX = 1_000;
/**
 * A service is also sent whole if its changes name more instances than it has, and more than this many. So the changes that wait need
 * about as much memory as the service at most.
 */
const FEW_INSTANCES = 100;

/** The instances that one change has touched. All subscriptions share the list. */
export type ChangedInstances = readonly InstanceChange[];

/** The items of one subscription that have changed since its last update began. A slow subscriber skips the values in between. */
export class UnsentItems {
  readonly #state: Pick<StateReader, "service">;
  /** The changes of each item, oldest first, and how many instances they name. Undefined stands for the whole item. */
  readonly #items = new Map<ItemName, { readonly lists: ChangedInstances[]; count: number } | undefined>();

  constructor(state: Pick<StateReader, "service">) {
    this.#state = state;
  }

  get size(): number {
    return this.#items.size;
  }

  /** @param instances - of a service that the subscriber has; absent if it needs the whole item. */
  add(item: ItemName, instances?: ChangedInstances): void {
    if (instances === undefined) return void this.#items.set(item, undefined);
    const changes = this.#items.getOrInsertComputed(item, () => ({ lists: [], count: 0 }));
    if (changes === undefined) return;
    changes.lists.push(instances);
    changes.count += instances.length;
    if (changes.lists.length > CHANGES_MAX || this.#exceedsService(item, changes.count)) this.add(item);
  }

  /** Forgets the items for which `isKept` is false. */
  keepOnly(isKept: (item: ItemName) => boolean): void {
    for (const item of this.#items.keys()) if (!isKept(item)) this.#items.delete(item);
  }

  takeAll(): ReadonlyMap<ItemName, ChangedInstances[] | undefined> {
    const items = new Map(this.#items.entries().map(([item, changes]) => [item, changes?.lists]));
    this.#items.clear();
    return items;
  }

  #exceedsService(item: ItemName, count: number): boolean {
    // The list of a large service is made only when it is read.
    return count > FEW_INSTANCES && count > (this.#state.service(parseName(item).name)?.instances.length ?? 0);
  }
}
