import { SortedList } from "@dister/model/collections";
import type { Nodes } from "@dister/model/consul-catalog";
import {
  hasConsulWeight,
  inConsulUnit,
  isAdvertised,
  isLastResort,
  staysInZone,
  usability,
  weightOf,
  ZoneWeights,
  zoneOf,
} from "@dister/model/services";
import type { Service, ServiceInstance } from "@dister/types";
import type { InstanceChange } from "@dister/types/internal";
import { type Host, HostSet, hostOf } from "./host.ts";

const WEIGHT_MAX = 65_535;
/** The number of tags per service for which the matching endpoints are cached. */
const TAGS_MAX = 16;

/** An instance as it appears in DNS answers. */
export interface Endpoint {
  readonly position: number;
  readonly definedIndex: number;
  readonly host: Host;
  readonly port: number;
  /** The weight in dister's unit, before scaling. */
  readonly weight: number;
  /** The tags, in lower case. */
  readonly tags: readonly string[];
  readonly isLastResort: boolean;
  readonly zone: string | undefined;
}

/** The endpoints of one answer. */
class Listing {
  /**
   * The endpoints in the order of their registration. The order must be stable: HAProxy takes only the records that fit into its
   * buffer, and would keep swapping its servers if these differed in each answer.
   */
  readonly endpoints = new SortedList<Endpoint>((a, b) => a.position - b.position);
  readonly hosts = new HostSet();

  /** @param step - 1 adds an endpoint, -1 removes it. */
  count(endpoint: Endpoint, step: 1 | -1): void {
    if (step > 0) this.endpoints.set(endpoint);
    else this.endpoints.delete(endpoint);
    // Address records carry no weight, so a host with weight 0 is left out of them.
    if (endpoint.weight > 0) this.hosts.add(endpoint.host, step * endpoint.weight);
  }

  /** Whether it may have an answer to a question of this type. A host name can resolve to any type of address. */
  canAnswer(type: string): boolean {
    const { byType } = this.hosts;
    return (type !== "A" && type !== "AAAA") || byType[type].length > 0 || byType.CNAME.length > 0;
  }
}

/** The endpoints from which an answer is taken: all of them, or those of the preferred zone. */
class Selection {
  readonly all = new Listing();
  readonly #zone: { readonly name: string; readonly listing: Listing; readonly weights: ZoneWeights } | undefined;
  /** All endpoints for each host and port. As in balancing, an address counts once, with the weight of its newest instance. */
  readonly #byAddress = new Map<string, SortedList<Endpoint>>();

  constructor(zone?: string) {
    this.#zone = zone === undefined ? undefined : { name: zone, listing: new Listing(), weights: new ZoneWeights() };
  }

  /** The endpoints of the preferred zone, while answers stay in it. */
  get ofZone(): Listing | undefined {
    const zone = this.#zone;
    return zone !== undefined && staysInZone(zone.weights.shareOf(zone.name)) ? zone.listing : undefined;
  }

  /** @param step - 1 adds an endpoint, -1 removes it. */
  count(endpoint: Endpoint, step: 1 | -1): void {
    const address = `${endpoint.host.data} ${endpoint.port}`;
    const same = this.#byAddress.get(address) ?? new SortedList(usableAndNewestFirst);
    const before = same.first;
    if (step > 0) same.set(endpoint);
    else same.delete(endpoint);
    if (same.first === undefined) this.#byAddress.delete(address);
    else this.#byAddress.set(address, same);
    if (same.first === before) return;
    if (before !== undefined) this.#list(before, -1);
    if (same.first !== undefined) this.#list(same.first, 1);
  }

  #list(endpoint: Endpoint, step: 1 | -1): void {
    const zone = this.#zone;
    this.all.count(endpoint, step);
    if (zone === undefined) return;
    zone.weights.add(endpoint.zone, step * endpoint.weight);
    if (endpoint.zone === zone.name) zone.listing.count(endpoint, step);
  }
}

function usableAndNewestFirst(a: Endpoint, b: Endpoint): number {
  return Math.sign(b.weight) - Math.sign(a.weight) || b.definedIndex - a.definedIndex || a.position - b.position;
}

/** The endpoints of a service, or those with a tag. */
class Tiers {
  readonly healthy: Selection;
  readonly lastResorts = new Selection();

  constructor(zone: string | undefined) {
    this.healthy = new Selection(zone);
  }

  count(endpoint: Endpoint, step: 1 | -1): void {
    (endpoint.isLastResort ? this.lastResorts : this.healthy).count(endpoint, step);
  }
}

/** Whether an instance can appear in DNS answers at all, whatever its health. */
export function canBeAnswer(instance: ServiceInstance): boolean {
  return isAdvertised(instance) || (isLastResort(instance) && instance.local === undefined);
}

/** Whether the endpoint of an instance can change with its node: a warning of the node's checks changes its weight. */
export function dependsOnNode({ consul }: ServiceInstance): boolean {
  return consul?.warningWeight !== undefined;
}

/** The instances of a service that DNS answers with: the healthy instances or, if there is none, the last resorts. */
export class Endpoints {
  readonly preferredZone: string | undefined;
  readonly #nodes: Nodes;
  readonly #counted = new Map<
    string,
    { readonly instance: ServiceInstance; readonly endpoint: Endpoint | undefined }
  >();
  #heaviest = new SortedList(heaviestFirst);
  /** The number of instances whose weight has Consul's unit. */
  #consulCount = 0;
  #all: Tiers;
  /** The cached endpoints for each tag, oldest first. */
  readonly #byTag = new Map<string, Tiers>();
  /** The number of endpoints for each tag that contains a dot. */
  readonly #dottedTags = new Map<string, number>();

  constructor(nodes: Nodes, preferredZone?: string) {
    this.#nodes = nodes;
    this.preferredZone = preferredZone;
    this.#all = new Tiers(preferredZone);
  }

  /**
   * An estimate of this object's memory, counted in instances, for the size limit of the cache that holds it. Each cached list of
   * the instances with one tag adds an eighth, because such a list holds only references.
   */
  get size(): number {
    return this.#counted.size * (1 + this.#byTag.size / 8);
  }

  /**
   * Brings the endpoints up to date with a service.
   * @param changes - the changes since the last call; undefined if they are unknown.
   */
  update(service: Service, changes: readonly InstanceChange[] | undefined): void {
    if (changes !== undefined) {
      for (const { id, instance } of changes) this.#replace(id, instance);
      return;
    }
    this.#heaviest = new SortedList(heaviestFirst);
    this.#all = new Tiers(this.preferredZone);
    this.#consulCount = 0;
    this.#byTag.clear();
    this.#dottedTags.clear();
    this.#counted.clear();
    for (const instance of service.instances) this.#replace(instance.id, instance);
  }

  /** Computes the endpoints of some instances again, because their node has changed. */
  refresh(ids: readonly string[]): void {
    for (const id of ids) this.#replace(id, this.#counted.get(id)?.instance ?? null);
  }

  /**
   * Returns the endpoints for an answer.
   * @param tag - in lower case; undefined selects all.
   * @param type - of the question. An answer leaves a zone that has no address of this type.
   * @param prefersZone - whether the asker gets the preferred zone.
   */
  select(tag: string | undefined, type: string, prefersZone: boolean): Listing {
    const { healthy, lastResorts } = tag === undefined ? this.#all : (this.#byTag.get(tag) ?? this.#addTag(tag));
    const ofZone = prefersZone ? healthy.ofZone : undefined;
    if (ofZone?.canAnswer(type)) return ofZone;
    return healthy.all.hosts.size === 0 && lastResorts.all.hosts.size > 0 ? lastResorts.all : healthy.all;
  }

  /** Whether an endpoint has a tag that is a DNS name below this one, as `v1.2` is below `2`. @param tag - in lower case. */
  hasTagBelow(tag: string): boolean {
    const ending = `.${tag}`;
    return this.#dottedTags.keys().some((one) => one.endsWith(ending));
  }

  /**
   * Returns the weight for an SRV record.
   * @param isPlain - true: the weight as Consul's API shows it. False: scaled so that the largest is 65,535, because HAProxy divides weights
   * by 256.
   */
  recordWeight({ weight }: Endpoint, isPlain: boolean): number {
    const largest = Math.max(1, weightOf(this.#heaviest.first!));
    const plain = this.#consulCount > 0 ? inConsulUnit(weight) : weight;
    return Math.min(isPlain ? plain : Math.ceil((weight * WEIGHT_MAX) / largest), WEIGHT_MAX);
  }

  #addTag(tag: string): Tiers {
    const tiers = new Tiers(this.preferredZone);
    for (const { endpoint } of this.#counted.values()) if (endpoint?.tags.includes(tag)) tiers.count(endpoint, 1);
    if (this.#byTag.size === TAGS_MAX) this.#byTag.delete(this.#byTag.keys().next().value!);
    this.#byTag.set(tag, tiers);
    return tiers;
  }

  #replace(id: string, instance: ServiceInstance | null): void {
    const old = this.#counted.get(id);
    this.#counted.delete(id);
    if (old !== undefined) this.#heaviest.delete(old.instance);
    if (old !== undefined && hasConsulWeight(old.instance)) this.#consulCount--;
    if (old?.endpoint !== undefined) this.#count(old.endpoint, -1);
    if (instance === null) return;
    const endpoint = this.#endpointOf(instance);
    this.#counted.set(id, { instance, endpoint });
    this.#heaviest.set(instance);
    if (hasConsulWeight(instance)) this.#consulCount++;
    if (endpoint !== undefined) this.#count(endpoint, 1);
  }

  #count(endpoint: Endpoint, step: 1 | -1): void {
    this.#all.count(endpoint, step);
    for (const [tag, selection] of this.#byTag) if (endpoint.tags.includes(tag)) selection.count(endpoint, step);
    for (const tag of endpoint.tags) {
      if (!tag.includes(".")) continue;
      const count = (this.#dottedTags.get(tag) ?? 0) + step;
      if (count === 0) this.#dottedTags.delete(tag);
      else this.#dottedTags.set(tag, count);
    }
  }

  #endpointOf(instance: ServiceInstance): Endpoint | undefined {
    if (!canBeAnswer(instance)) return undefined;
    const host = hostOf(instance.host ?? "");
    const use = usability(instance);
    if (host === undefined || use === "none") return undefined;
    const nodeChecks = dependsOnNode(instance) ? this.#nodes.nodeOf(instance).checks?.instance : undefined;
    const hasWarning = [instance, nodeChecks].some(
      (one) => one?.health === "warning" || one?.consul?.checks?.some(({ status }) => status === "warning"),
    );
    const weight = weightOf(instance, hasWarning ? instance.consul?.warningWeight : undefined);
    const tags = instance.tags?.map((tag) => tag.toLowerCase()) ?? [];
    return {
      position: instance.position,
      definedIndex: instance.definedIndex,
      host,
      port: instance.port ?? 0,
      weight,
      tags,
      isLastResort: use === "lastResort",
      zone: zoneOf(instance),
    };
  }
}

function heaviestFirst(a: ServiceInstance, b: ServiceInstance): number {
  return weightOf(b) - weightOf(a) || a.position - b.position;
}
