import {
  CATALOG_META,
  type CatalogNodes,
  isAdvertised,
  isAvailable,
  isHealthy,
  isLastResort,
  SortedList,
  weightsOf,
} from "@dister/model";
import { type InstanceChange, instanceAddress, type Service, type ServiceInstance } from "@dister/types";
import { type Host, HostSet, hostOf } from "./host.ts";

const WEIGHT_MAX = 65_535;
/** Tags of one service whose endpoints are kept. */
const TAGS_MAX = 16;

/** An instance that answers include. */
export interface Endpoint {
  readonly position: number;
  readonly host: Host;
  readonly port: number;
  /** As registered. */
  readonly weight: number;
  /** In lower case. */
  readonly tags: readonly string[];
  readonly isLastResort: boolean;
}

/** The endpoints of one answer. */
class Selection {
  /**
   * In the order of their registration: HAProxy takes the records that fit into its buffer, and would exchange its servers all
   * the time if these were different in each answer.
   */
  readonly endpoints = new SortedList<Endpoint>((a, b) => a.position - b.position);
  readonly hosts = new HostSet();

  /** @param step - 1 adds an endpoint, -1 removes it. */
  count(endpoint: Endpoint, step: 1 | -1): void {
    if (step > 0) this.endpoints.set(endpoint);
    else this.endpoints.delete(endpoint);
    // An address has no weight, so that 0 can only mean to leave it out.
    if (endpoint.weight > 0) this.hosts.count(endpoint.host, step);
  }
}

/** The endpoints of a service, or those with a tag. */
class Tiers {
  readonly healthy = new Selection();
  readonly lastResorts = new Selection();

  count(endpoint: Endpoint, step: 1 | -1): void {
    (endpoint.isLastResort ? this.lastResorts : this.healthy).count(endpoint, step);
  }
}

/** Whether DNS knows an instance, whatever its health. */
export function canBeAnswer(instance: ServiceInstance): boolean {
  return isAdvertised(instance) || (isLastResort(instance) && instance.local === undefined);
}

/**
 * The healthy instances of a service on healthy nodes. An answer cannot be marked as protected, so it has retained instances
 * only if the service sets `protect`. An answer without a healthy instance has the last resorts.
 */
export class Endpoints {
  readonly #nodes: CatalogNodes;
  readonly #counted = new Map<
    string,
    { readonly instance: ServiceInstance; readonly endpoint: Endpoint | undefined }
  >();
  #heaviest = new SortedList(heaviestFirst);
  #all = new Tiers();
  /** Oldest first. */
  readonly #byTag = new Map<string, Tiers>();
  #hasRetained = false;

  constructor(nodes: CatalogNodes) {
    this.#nodes = nodes;
  }

  /** Number of instances. A selection by a tag has only references to them, and counts an eighth. */
  get size(): number {
    return this.#counted.size * (1 + this.#byTag.size / 8);
  }

  /** @param changes - since the last call; undefined: unknown. */
  update(service: Service, changes: readonly InstanceChange[] | undefined): void {
    const hasRetained = service.protect !== undefined;
    if (changes !== undefined && hasRetained === this.#hasRetained) {
      for (const { id, instance } of changes) this.#replace(id, instance);
      return;
    }
    this.#hasRetained = hasRetained;
    this.#heaviest = new SortedList(heaviestFirst);
    this.#all = new Tiers();
    this.#byTag.clear();
    this.#counted.clear();
    for (const instance of service.node) this.#replace(instance.id, instance);
  }

  /** @param tag - in lower case; undefined: all. */
  select(tag: string | undefined): Selection {
    const { healthy, lastResorts } = tag === undefined ? this.#all : (this.#byTag.get(tag) ?? this.#addTag(tag));
    return healthy.hosts.size === 0 && lastResorts.hosts.size > 0 ? lastResorts : healthy;
  }

  /**
   * The weight in an SRV record.
   * @param isPlain - otherwise the largest becomes 65,535, because HAProxy divides them by 256.
   */
  recordWeight({ weight }: Endpoint, isPlain: boolean): number {
    const largest = Math.max(1, Number(this.#heaviest.first!.priority));
    return Math.min(isPlain ? weight : Math.ceil((weight * WEIGHT_MAX) / largest), WEIGHT_MAX);
  }

  #addTag(tag: string): Tiers {
    const tiers = new Tiers();
    for (const { endpoint } of this.#counted.values()) if (endpoint?.tags.includes(tag)) tiers.count(endpoint, 1);
    if (this.#byTag.size === TAGS_MAX) this.#byTag.delete(this.#byTag.keys().next().value!);
    this.#byTag.set(tag, tiers);
    return tiers;
  }

  #replace(id: string, instance: ServiceInstance | null): void {
    const old = this.#counted.get(id);
    this.#counted.delete(id);
    if (old !== undefined) this.#heaviest.delete(old.instance);
    if (old?.endpoint !== undefined) this.#count(old.endpoint, -1);
    if (instance === null) return;
    const endpoint = this.#endpointOf(instance);
    this.#counted.set(id, { instance, endpoint });
    this.#heaviest.set(instance);
    if (endpoint !== undefined) this.#count(endpoint, 1);
  }

  #count(endpoint: Endpoint, step: 1 | -1): void {
    this.#all.count(endpoint, step);
    for (const [tag, selection] of this.#byTag) if (endpoint.tags.includes(tag)) selection.count(endpoint, step);
  }

  #endpointOf(instance: ServiceInstance): Endpoint | undefined {
    if (!canBeAnswer(instance)) return undefined;
    const address = instanceAddress(instance);
    const host = hostOf(address.host ?? "");
    const nodeChecks = this.#nodes.nodeOf(instance).checks?.instance;
    const isIncluded = this.#hasRetained ? isAvailable(instance) : isHealthy(instance);
    const failing = [...(isIncluded ? [] : [instance]), ...(nodeChecks?.status === 0 ? [nodeChecks] : [])];
    if (host === undefined || !failing.every(isLastResort)) return undefined;
    const hasWarning = [instance, nodeChecks].some((one) => one?.warning || one?.meta?.[CATALOG_META.warning]);
    const weight = weightsOf(instance)[hasWarning ? "warning" : "passing"];
    const tags = instance.tags?.map((tag) => tag.toLowerCase()) ?? [];
    return {
      position: instance.position,
      host,
      port: Number(address.port),
      weight,
      tags,
      isLastResort: failing.length > 0,
    };
  }
}

function heaviestFirst(a: ServiceInstance, b: ServiceInstance): number {
  return Number(b.priority) - Number(a.priority) || a.position - b.position;
}
