import { isDeepStrictEqual } from "node:util";
import {
  type CatalogNode,
  type CatalogNodes,
  NODE_CHECKS_SERVICE,
  nodeNameOf,
  SERVERS_SERVICE,
} from "@dister/model/consul-catalog";
import { isReservedKey, prefixIncludes } from "@dister/model/keys";
import { type ChangeEvent, logIdIndex, type Service } from "@dister/types";
import type { BackendState, ServiceChange } from "@dister/types/internal";
import { foldedName } from "../base/ids.ts";
import { checksOfEntry } from "../definitions/checks.ts";

/** How many deletions are remembered for each kind of name (keys, services, nodes). */
const MARKS_MAX = 10_000;
/** At most this many keys are scanned for the index of a prefix. A larger prefix gets the index of the last change of any key. */
const SCANNED_KEYS_MAX = 20_000;
/** A change of more instances than this always counts as visible, without comparing their checks. */
const COMPARED_INSTANCES_MAX = 100;

/**
 * Computes the log index of the last change of each query result, for `X-Consul-Index`. Existing records carry their own index;
 * this class also remembers changes that leave no record, such as deletions. Anything that happened before this node started gets
 * the index of the start, which may be later than necessary, but is never too early.
 */
export class ChangeIndexes {
  readonly #state: BackendState;
  #known: ReturnType<typeof nothingAfter>;
  /** The result of the last scan of a prefix. It is cached because all queries of a prefix wake together. */
  #scanned: { readonly prefix: string; index: number } | undefined;

  constructor(state: BackendState) {
    this.#state = state;
    this.#known = nothingAfter(this.applied);
  }

  get applied(): number {
    return logIdIndex(this.#state.appliedLogId());
  }

  /**
   * The log index of the last change of each kind of data. A change of `definitions` (what is registered) or of `nodes` also
   * counts as a change of `health`. `keys` leaves out the reserved keys.
   */
  get last(): Readonly<Record<"keys" | "leases" | "definitions" | "nodes" | "health", number>> {
    return this.#known.last;
  }

  key(key: string): number {
    return this.#state.kv(key)?.modifyIndex ?? this.#known.keys.of(key);
  }

  prefix(prefix: string): number {
    if (this.#scanned?.prefix !== prefix) this.#scanned = { prefix, index: this.#scan(prefix) };
    return this.#scanned.index;
  }

  #scan(prefix: string): number {
    const index = this.#state.kvModifyIndex(prefix, SCANNED_KEYS_MAX);
    if (index !== undefined) return Math.max(index, this.#known.keys.ofPrefix(prefix));
    return isReservedKey(prefix) ? this.applied : this.last.keys;
  }

  /** Returns the index of the last change of a service, including changes of the nodes of its instances. */
  service(name: string, field: "definedIndex" | "modifyIndex", catalog: { readonly nodes: CatalogNodes }): number {
    const { services, shown } = this.#known;
    const service = this.#state.service(name);
    if (service === undefined)
      return Math.max(services.of(foldedName(name)), name === SERVERS_SERVICE ? this.last.nodes : 0);
    const own = Math.min(service[field], shown.get(service.name) ?? service[field]);
    if (own >= this.last.nodes) return own;
    return Math.max(own, this.#nodesOf(service, catalog.nodes));
  }

  /** Returns the index of the last change of a service's nodes. It is cached, because a change of any machine wakes all queries. */
  #nodesOf(service: Service, nodes: CatalogNodes): number {
    const { nodesOf } = this.#known;
    const known = nodesOf.get(service);
    if (known?.asOf === this.last.nodes) return known.index;
    const index = service.instances.reduce((newest, one) => Math.max(newest, this.#node(nodes.nodeOf(one))), 0);
    nodesOf.set(service, { asOf: this.last.nodes, index });
    return index;
  }

  /**
   * Returns the log index of the last change of a node in the Consul catalog. If the node has not changed since this server
   * started, the result is normally the log index at which the server started.
   *
   * A node that is not a member (a client node or a former member) gets the older index from the stored record of its machine
   * instead, so that a restart of this server does not look like a change. This is safe for a former member, because its record
   * was updated after its removal.
   */
  #node({ name, member, machine }: CatalogNode): number {
    const { start, nodes } = this.#known;
    const index = nodes.of(name.toLowerCase());
    if (index !== start || member !== undefined || machine?.lease === undefined) return index;
    return Math.min(index, Math.max(machine.modifyIndex, this.#state.service(NODE_CHECKS_SERVICE)?.modifyIndex ?? 0));
  }

  /** Forgets all recorded changes. Call this after the replicated state was replaced as a whole, for example by a snapshot. */
  reset(): void {
    this.#scanned = undefined;
    this.#known = nothingAfter(this.applied);
  }

  changed(event: ChangeEvent): void {
    const { last, keys } = this.#known;
    const index = logIdIndex(event.logId);
    if (event.type === "kv") {
      if (!isReservedKey(event.key)) last.keys = index;
      if (this.#scanned && prefixIncludes(this.#scanned.prefix, event.key)) this.#scanned.index = index;
      if (event.record === null) keys.add(event.key, index);
    } else if (event.type === "lease") last.leases = index;
    else if (event.type === "service") this.#serviceChanged(event, index);
    else if (event.type === "machine") {
      this.#known.nodes.add((event.machine ?? event.previous)!.name.toLowerCase(), index);
      Object.assign(last, { nodes: index, definitions: index, health: index });
    } else if (event.type === "members") {
      this.#known.nodes = new Tombstones(index);
      Object.assign(last, { nodes: index, health: index });
    }
  }

  #serviceChanged(change: ServiceChange, index: number): void {
    const { name, service, previous, instances } = change;
    const { last, services, nodes, shown } = this.#known;
    if (this.#isHidden(change)) {
      if (!shown.has(name)) shown.set(name, previous!.modifyIndex);
      return;
    }
    shown.delete(name);
    last.health = index;
    if (service === null) services.add(foldedName(name), index);
    if (service?.definedIndex !== previous?.definedIndex) last.definitions = index;
    if (name !== NODE_CHECKS_SERVICE) return;
    last.nodes = index;
    for (const one of instances.flatMap((change) => [change.instance, change.previous])) {
      if (one !== null) nodes.add(nodeNameOf(one).toLowerCase(), index);
    }
  }

  /**
   * True if a change of a service is invisible in all Consul replies. An example is the first result of a check, if it equals the
   * status with which the check was registered.
   */
  #isHidden({ name, service: record, previous: old, instances }: ServiceChange): boolean {
    const service = this.#state.service(name);
    if (service === undefined || record?.definedIndex !== old?.definedIndex) return false;
    return (
      instances.length <= COMPARED_INSTANCES_MAX &&
      instances.every(
        ({ instance, previous }) =>
          instance !== null &&
          previous !== null &&
          isDeepStrictEqual(checksOfEntry({ service, instance }), checksOfEntry({ service, instance: previous })),
      )
    );
  }
}

function nothingAfter(index: number) {
  const last = { keys: index, leases: index, definitions: index, nodes: index, health: index };
  /** For each service whose latest change is hidden from replies, the index of its last visible change. */
  const shown = new Map<string, number>();
  return {
    start: index,
    last,
    shown,
    nodesOf: new WeakMap<Service, { readonly asOf: number; readonly index: number }>(),
    keys: new Tombstones(index),
    services: new Tombstones(index),
    nodes: new Tombstones(index),
  };
}

/** Remembers the index of the last change for the most recently added names. All other names share one index, the floor. */
class Tombstones {
  /** For each name, the log index of its last change. The name that was added longest ago comes first. */
  readonly #indexes = new Map<string, number>();
  #floor: number;

  constructor(floor: number) {
    this.#floor = floor;
  }

  add(name: string, index: number): void {
    this.#indexes.delete(name);
    if (this.#indexes.set(name, index).size <= MARKS_MAX) return;
    // Drop half of the names at once. Each rise of the floor wakes some queries without a change, so it should be rare.
    for (const [oldest, floor] of [...this.#indexes].slice(0, MARKS_MAX / 2)) {
      this.#indexes.delete(oldest);
      this.#floor = floor;
    }
  }

  of(name: string): number {
    return this.#indexes.get(name) ?? this.#floor;
  }

  ofPrefix(prefix: string): number {
    let newest = this.#floor;
    for (const [name, index] of this.#indexes) if (prefixIncludes(prefix, name)) newest = index;
    return newest;
  }
}
