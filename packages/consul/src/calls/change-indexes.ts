import { type CatalogNode, NODE_CHECKS_SERVICE, SERVERS_SERVICE } from "@dister/model/consul-catalog";
import { isReservedKey, prefixIncludes } from "@dister/model/keys";
import { type ChangeEvent, logIdIndex } from "@dister/types";
import type { BackendState } from "@dister/types/internal";
import type { Catalog } from "./catalog.ts";
import { Marks } from "./marks.ts";
import { TOPIC_ROUTES, type Topic, type TopicRoute } from "./topics.ts";

/** At most this many keys are scanned for the index of a prefix. A larger prefix gets the index of the last change of any key. */
const SCANNED_KEYS_MAX = 20_000;

/**
 * Knows the log index of the last change of each query result, for `X-Consul-Index`. An existing key carries its own index; this
 * class remembers the deletions of keys, and the changes of topics. Anything that happened before this node started gets the index
 * of the start, which may be later than necessary, but is never too early.
 */
export class ChangeIndexes {
  readonly #state: BackendState;
  readonly #catalog: Catalog;
  #known: ReturnType<typeof nothingAfter>;
  /** The result of the last scan of a prefix. It is cached because all queries of a prefix wake together. */
  #scanned: { readonly prefix: string; index: number } | undefined;

  constructor(state: BackendState, catalog: Catalog) {
    this.#state = state;
    this.#catalog = catalog;
    this.#known = nothingAfter(this.applied);
  }

  get applied(): number {
    return logIdIndex(this.#state.appliedLogId());
  }

  key(key: string): number {
    return this.#state.kv(key)?.modifyIndex ?? this.#known.keys.of(key);
  }

  prefix(prefix: string): number {
    if (this.#scanned?.prefix !== prefix) this.#scanned = { prefix, index: this.#scan(prefix) };
    return this.#scanned.index;
  }

  topic({ route, name }: Topic): number {
    const stored = TOPIC_ROUTES[route] === "service" ? () => this.#storedIndex({ route, name }) : undefined;
    return this.#marksOf(route).of(name, stored);
  }

  /** Forgets all recorded changes. Call this after the replicated state was replaced as a whole, for example by a snapshot. */
  reset(): void {
    this.#scanned = undefined;
    this.#known = nothingAfter(this.applied);
  }

  keyChanged({ key, record, logId }: ChangeEvent & { type: "kv" }): void {
    const index = logIdIndex(logId);
    if (!isReservedKey(key)) this.#known.anyKey = index;
    if (this.#scanned && prefixIncludes(this.#scanned.prefix, key)) this.#scanned.index = index;
    if (record === null) this.#known.keys.set(key, index);
  }

  topicChanged({ route, name }: Topic, index: number): void {
    this.#marksOf(route).set(name, index);
  }

  #scan(prefix: string): number {
    const index = this.#state.kvModifyIndex(prefix, SCANNED_KEYS_MAX);
    if (index !== undefined) return Math.max(index, this.#known.keys.ofPrefix(prefix));
    return isReservedKey(prefix) ? this.applied : this.#known.anyKey;
  }

  #marksOf(route: TopicRoute): Marks {
    const { start, topics } = this.#known;
    return topics.getOrInsertComputed(route, () => new Marks(start, (name) => this.#exists({ route, name })));
  }

  #exists({ route, name }: Topic): boolean {
    switch (TOPIC_ROUTES[route]) {
      case "service":
        return name === SERVERS_SERVICE || this.#state.servicesNamed(name).length > 0;
      case "node":
        return this.#catalog.nodes.get(name) !== undefined || this.#catalog.serviceNamesAt(name).length > 0;
      case "session":
        return this.#state.lease(Number(name)) !== undefined;
      case "list":
        return true;
    }
  }

  /**
   * Returns what the stored records say about the last change of a service and its nodes, so that a restart of this server does not
   * look like a change. It is infinite if they do not tell.
   */
  #storedIndex({ route, name }: Topic): number {
    const services = this.#state.servicesNamed(name);
    let newest = services.length === 0 ? Number.POSITIVE_INFINITY : 0;
    for (const { instances, definedIndex, modifyIndex } of services) {
      newest = Math.max(newest, route === "catalog/service" ? definedIndex : modifyIndex);
      for (const instance of instances) newest = Math.max(newest, this.#ofNode(this.#catalog.nodes.nodeOf(instance)));
    }
    return newest;
  }

  /** The record of a client node tells. So does that of a former member, because it was updated after the removal. */
  #ofNode({ member, machine }: CatalogNode): number {
    if (member !== undefined || machine?.lease === undefined) return Number.POSITIVE_INFINITY;
    return Math.max(machine.modifyIndex, this.#state.service(NODE_CHECKS_SERVICE)?.modifyIndex ?? 0);
  }
}

/** `anyKey` is the index of the last change of a key that is not reserved. */
function nothingAfter(index: number) {
  return { start: index, anyKey: index, keys: new Marks(index), topics: new Map<TopicRoute, Marks>() };
}
