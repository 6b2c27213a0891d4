import { checkKey, instanceKey, zoneOf } from "@dister/model/services";
import type { Clock, Rng, Service, ServiceInstance } from "@dister/types";
import type { ObserverReport } from "../../peers/member-messages.ts";
import type { Checker } from "../health/checker.ts";
import { type Correction, correct, keptCorrections, type OwnResult, type PortState, type Seen } from "./correct.ts";
import type { SavedInstance, SavedOutage } from "./outage-store.ts";
import { type Address, PortWatch } from "./port-watch.ts";
import { watchedAddress } from "./watched-address.ts";

/** For how long the corrections of a service are used before they are computed again, in milliseconds. */
const REUSE_MS = 250;
/** The versions of one service that are kept. Each token has its own copy on a client node, and an outage can stop them apart. */
const VERSIONS_MAX = 4;

export interface OutageParts {
  /** The checker of this node's agent. */
  readonly checker: Pick<Checker, "keys" | "vote" | "connect">;
  readonly zone: () => string | undefined;
  /** The last known number of machines. */
  readonly machineCount: () => number;
  /** True for a member, and in a small fleet. All such nodes together are too few to be a load on a port, even at one instant. */
  readonly isOneOfFew: () => boolean;
  /** False if the leader waits for no sign of life from an instance, as far as this node can tell. */
  readonly isAwaited: (service: string, instance: ServiceInstance) => boolean;
  readonly clock: Clock;
  readonly rng: Pick<Rng, "next">;
}

export interface Corrected {
  readonly service: Service;
  readonly corrections: readonly Correction[];
}

/** What a node sees during one outage, and the services as it corrects them. */
export class Outage {
  readonly #parts: OutageParts;
  readonly #nextIndex: () => number;
  readonly #machineCount: () => number;
  readonly #ports: PortWatch;
  /** By the name of the service, and then by its stored `modifyIndex`. */
  readonly #known = new Map<string, Map<number, Corrected & { readonly atMs: number }>>();
  /** The instances of each service, as this node last saw them while its state was stale, or else at the first question after that. */
  readonly #staleInstances = new Map<string, readonly ServiceInstance[]>();
  /** The same from before a restart, by service. A node that has just started may have no state, or an older one. */
  readonly #restored: ReadonlyMap<string, readonly SavedInstance[]>;
  /** By service, the first connections for which its answers wait. */
  readonly #firstTries = new Map<string, Promise<void>>();
  #upToDateSinceMs: number | undefined;
  #isOnlyAwaited = false;

  /** @param nextIndex - returns a `modifyIndex` that no service has had. */
  constructor(parts: OutageParts, nextIndex: () => number, saved: SavedOutage | undefined) {
    this.#parts = parts;
    this.#nextIndex = nextIndex;
    this.#machineCount = () => Math.max(parts.machineCount(), saved?.machineCount ?? 0);
    const connect = (address: Address) => parts.checker.connect(address);
    this.#ports = new PortWatch({ ...parts, machineCount: this.#machineCount, connect });
    this.#restored = Map.groupBy(saved?.instances ?? [], ({ service }) => service);
    for (const { address, state } of saved?.instances ?? []) this.#ports.restore(address, state);
  }

  /** Undefined while the state is stale. */
  get upToDateSinceMs(): number | undefined {
    return this.#upToDateSinceMs;
  }

  /** How often the state of a port has changed. */
  get changeCount(): number {
    return this.#ports.changeCount;
  }

  /** A node that is up to date goes on with its connections, but adds ports only for a further service, and has only the {@link keptCorrections}. */
  setUpToDateSince(sinceMs: number | undefined): void {
    this.#upToDateSinceMs = sinceMs;
    this.#isOnlyAwaited = false;
    this.#known.clear();
  }

  /** Ends the corrections of the instances for which the leader does not wait, until the state is stale again. */
  keepOnlyAwaited(): void {
    this.#isOnlyAwaited = true;
  }

  /** Starts the connections to the instances of these services, first to those in the zone of this node. @returns their addresses, in that order. */
  watch(services: readonly Service[]): Address[] {
    for (const { name, instances } of services) this.#staleInstances.set(name, instances);
    const zone = this.#parts.zone();
    const instances = services.flatMap((service) => service.instances);
    const { near = [], far = [] } = Object.groupBy(instances, (one) => (zoneOf(one) === zone ? "near" : "far"));
    const addresses = [near.flatMap(watchedAddress), far.flatMap(watchedAddress)] as const;
    this.#ports.add(...addresses);
    return addresses.flat();
  }

  /** Returns what an answer has to wait for: the first connections for a service that is new in this outage, if they start at once. */
  untilTried(stored: Service): Promise<void> | undefined {
    if (!this.#knows(stored.name)) this.#watchFurther(stored);
    return this.#firstTries.get(stored.name);
  }

  /** Returns the same service object for as long as its corrections stay the same. */
  corrected(stored: Service): Corrected {
    const atMs = this.#parts.clock.nowMs();
    const versions = this.#known.getOrInsertComputed(stored.name, () => new Map());
    const last = versions.get(stored.modifyIndex);
    if (last !== undefined && atMs - last.atMs < REUSE_MS) return last;
    const corrections = this.#correctionsOf(stored);
    const isSame = last !== undefined && areSame(last.corrections, corrections);
    const next = { service: isSame ? last.service : this.#apply(stored, corrections), corrections, atMs };
    if (!this.#knows(stored.name)) this.#watchFurther(stored);
    else if (last === undefined && this.#upToDateSinceMs === undefined) this.watch([stored]);
    if (last === undefined && versions.size === VERSIONS_MAX) versions.delete(versions.keys().next().value!);
    versions.set(stored.modifyIndex, next);
    return next;
  }

  /** Returns what the next process needs to go on: the instances of the services that have a closed port. */
  toSave(): SavedOutage {
    const machineCount = this.#machineCount();
    if (!this.#ports.hasFailures) return { machineCount, instances: [] };
    const services = new Set([...this.#restored.keys(), ...this.#staleInstances.keys()]);
    const instances = Array.from(services, (service) => this.#triedInstances(service))
      .filter((tried) => tried.some(({ state }) => state === "closed"))
      .flat();
    return { machineCount, instances };
  }

  end(): void {
    this.#ports.stop();
  }

  #watchFurther(service: Service): void {
    const { name } = service;
    const addresses = this.watch([service]);
    if (!this.#parts.isOneOfFew()) return;
    const tried = this.#ports.tryNow(addresses)?.then(() => {
      this.#firstTries.delete(name);
      this.#known.delete(name);
    });
    if (tried !== undefined) this.#firstTries.set(name, tried);
  }

  #knows(service: string): boolean {
    return this.#staleInstances.has(service) || this.#restored.has(service);
  }

  #correctionsOf(stored: Service): Correction[] {
    const { name } = stored;
    const isStale = this.#upToDateSinceMs === undefined;
    const hasOwnChecks = this.#hasOwnChecks(name);
    // This is the usual case, and a node is asked for hundreds of services. Their instances need not be read then.
    if (!this.#ports.hasFailures && !(isStale && hasOwnChecks)) return [];
    const all = correct(stored, (instance) => ({
      checks: hasOwnChecks ? this.#ownResults(name, instance) : [],
      port: this.#portState(instance),
    }));
    if (isStale) return all;
    const kept = keptCorrections(all, [...(this.#restored.get(name) ?? []), ...(this.#staleInstances.get(name) ?? [])]);
    return this.#isOnlyAwaited ? kept.filter(({ instance }) => this.#parts.isAwaited(name, instance)) : kept;
  }

  #triedInstances(service: string): SavedInstance[] {
    const stale = (this.#staleInstances.get(service) ?? []).flatMap((instance) =>
      watchedAddress(instance).map((address) => ({
        id: instance.id,
        sinceMs: instance.sinceMs,
        lease: instance.lease,
        address,
      })),
    );
    const tried = new Map<string, SavedInstance>();
    for (const { id, sinceMs, lease, address } of [...(this.#restored.get(service) ?? []), ...stale]) {
      const state = this.#ports.stateOf(address);
      if (state !== undefined) tried.set(`${id} ${sinceMs} ${lease}`, { service, id, sinceMs, lease, address, state });
    }
    return [...tried.values()];
  }

  #hasOwnChecks(service: string): boolean {
    const prefix = instanceKey({ service, id: "" });
    return Iterator.from(this.#parts.checker.keys()).some((key) => key.startsWith(prefix));
  }

  #ownResults(service: string, { id, agent, definedIndex, checkStates }: ServiceInstance): Seen["checks"] {
    return (agent === undefined ? [] : checkStates).map((check) => {
      const vote = this.#parts.checker.vote(checkKey(instanceKey({ service, id }), check.id));
      return vote?.definedIndex === definedIndex ? resultOf(vote) : undefined;
    });
  }

  #portState({ host, port, local }: ServiceInstance): PortState | undefined {
    if (host === undefined || port === undefined || local !== undefined) return undefined;
    return this.#ports.stateOf({ host, port });
  }

  /** The indexes of DNS and of balancing read a service again when its `modifyIndex` is new to them. */
  #apply(stored: Service, corrections: readonly Correction[]): Service {
    if (corrections.length === 0) return stored;
    const byId = new Map(corrections.map(({ instance }) => [instance.id, instance]));
    const instances = stored.instances.map((instance) => byId.get(instance.id) ?? instance);
    return { ...stored, instances, modifyIndex: this.#nextIndex() };
  }
}

function resultOf({ status, warning, cause = "answered" }: ObserverReport): OwnResult | undefined {
  if (status === null) return undefined;
  if (status === 0) return cause === "answered" ? "failed" : "noAnswer";
  return warning ? "warning" : "passing";
}

function areSame(some: readonly Correction[], others: readonly Correction[]): boolean {
  const isSame = ({ instance }: Correction, at: number): boolean =>
    instance.id === others[at]!.instance.id && instance.health === others[at]!.instance.health;
  return some.length === others.length && some.every(isSame);
}
