import { SortedList } from "@dister/model/collections";
import { addressKey, isHealthy, isLastResort, stateOf, weightOf, zoneOf } from "@dister/model/services";
import { type BalancePolicy, DisterError } from "@dister/types";
import type { InstanceChange } from "@dister/types/internal";
import { type BalancerOptions, ListBalancer } from "../balancer.ts";
import { type Candidate, exclusionOf } from "../candidate.ts";
import type { Explanation } from "../explanation.ts";
import type { BalancedInstance } from "./balanced-instance.ts";

/** How a caller chooses among the instances of a service. */
export interface Selection {
  readonly policy: BalancePolicy;
  /** Only instances with all of these tags. */
  readonly tags?: readonly string[] | undefined;
  /** Only instances with all of these values in their `meta`. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
  /** For policy `first`: tags in order of preference. It excludes no instance. */
  readonly prefer?: readonly string[] | undefined;
  /** The zone in which choices stay while it has enough weight. */
  readonly zone?: string | undefined;
}

/** What one process has observed of the instances, by id. */
export interface Measures {
  /** When each instance came back into use, for slow start. See `RecoveryTimes`. */
  readonly backSinceMs?: ReadonlyMap<string, number> | undefined;
  /** The instances that this process avoids for a while, because its requests to them have failed. The keys are instance ids. */
  readonly ejected?: ReadonlyMap<string, unknown> | undefined;
}

/** An instance as a balancing candidate. */
export interface Choice<T> extends Candidate {
  readonly instance: T;
}

interface ServiceBalancerComponents extends Pick<BalancerOptions<unknown>, "rng" | "nowMs"> {
  /**
   * Returns whether the given address belongs to the caller's machine. Without this function, instances that listen only on
   * loopback are never chosen.
   */
  readonly isCallerAt?: ((address: string) => boolean) | undefined;
}

interface BalancedService {
  readonly name: string;
  /** Duration of slow start; 0 for none. */
  readonly slowStartMs: number;
}

/** Returns a key that is equal for selections that can share a balancer. */
export function selectionKey({ policy, tags, meta, prefer, zone }: Selection): string {
  const key = (tags ?? meta ?? prefer) === undefined ? policy : `${policy} ${JSON.stringify([tags, meta, prefer])}`;
  return zone === undefined ? key : `${key} in ${zone}`;
}

/**
 * Chooses among the instances of one service, both at a node and in the client library. Its rules:
 * - An address counts once. Of the instances there that pass the filters, only the most preferred or else the last registered is
 *   eligible. The others describe a process that is gone, or another role of the same process.
 * - A local instance is eligible only for a caller on its machine.
 * - Only eligible instances count for the weight of a zone.
 * - If no instance is eligible, it chooses among the last resorts, in all zones.
 */
export class ServiceBalancer<T extends BalancedInstance> {
  readonly service: BalancedService;
  readonly #balancer: ListBalancer<Choice<T>>;
  readonly #tags: ReadonlySet<string>;
  readonly #meta: readonly (readonly [string, string])[];
  readonly #prefer: readonly string[];
  readonly #choices = new Map<string, Choice<T>>();
  /** For each address, the instances there that pass the filters and can be chosen; the first is eligible. */
  readonly #byAddress = new Map<string, SortedList<T>>();
  /** The number of local instances by the address of their machine. */
  readonly #localCounts = new Map<string, number>();
  readonly #isCallerAt: ServiceBalancerComponents["isCallerAt"];
  /** A second balancer, which chooses among the last resorts. It is updated only while no instance is eligible. */
  readonly #ofLastResorts: ListBalancer<Choice<T>>;
  #areLastResortsStale = true;

  constructor(
    { rng, nowMs, isCallerAt }: ServiceBalancerComponents,
    service: BalancedService,
    { policy, tags, meta, prefer, zone }: Selection,
  ) {
    const slowStart = service.slowStartMs > 0 ? { durationMs: service.slowStartMs } : undefined;
    const idOf = ({ instance }: Choice<T>): string => instance.id;
    this.service = service;
    this.#balancer = new ListBalancer({ policy, idOf, tagOrder: prefer, slowStart, zone, rng, nowMs });
    this.#ofLastResorts = new ListBalancer({ policy, idOf, tagOrder: prefer, rng, nowMs });
    this.#isCallerAt = isCallerAt;
    this.#tags = new Set(tags);
    this.#prefer = prefer ?? [];
    this.#meta = Object.entries(meta ?? {});
  }

  /** Number of instances, eligible or not. */
  get count(): number {
    return this.#choices.size;
  }

  /** Number of eligible instances. */
  get size(): number {
    return this.#balancer.size;
  }

  /** Whether `pick` would succeed: there is an eligible instance, or one that serves as a last resort. */
  get canPick(): boolean {
    return this.#current().size > 0;
  }

  /** The addresses of the machines on which an instance listens only on loopback. */
  get localMachines(): Pick<ReadonlySet<string>, "has" | "size"> {
    return this.#localCounts;
  }

  /** Replaces all instances. @param instances - sorted by position. */
  update(instances: readonly T[], measures: Measures = {}): void {
    this.#areLastResortsStale = true;
    this.#byAddress.clear();
    this.#localCounts.clear();
    this.#choices.clear();
    for (const instance of instances) this.#add(instance);
    this.#balancer.update(instances.map((instance) => this.#evaluate(instance, measures)));
  }

  /**
   * Adds, replaces, or removes one instance, without reordering the others. A replaced instance keeps its place in the list, and
   * a new instance goes to the end.
   */
  change({ id, instance, previous }: InstanceChange<T>, measures: Measures): void {
    const newest = () => [previous, instance].flatMap((one) => (one && this.#atAddress(one)?.first) ?? []);
    const before = newest();
    this.#areLastResortsStale = true;
    if (previous !== null) this.#remove(previous);
    if (instance === null) {
      this.#choices.delete(id);
      this.#balancer.delete(id);
    } else this.#add(instance);
    const others = [...new Set([...before, ...newest()])].filter((one) => one.id !== id);
    for (const one of instance === null ? others : [instance, ...others]) {
      this.#balancer.set(one.id, this.#evaluate(one, measures));
    }
  }

  /** @throws DisterError `DISTER_ERR_NO_HEALTHY_INSTANCE` with the cause. */
  pick(key?: string): T {
    const choice = this.#current().pick(key);
    if (choice === undefined) throw this.noneEligible();
    return choice.instance;
  }

  /** Returns at least one instance. @throws DisterError as {@link pick}. */
  pickMany(count: number, key?: string): T[] {
    const chosen = this.#current().pickMany(count, key);
    if (chosen.length === 0) throw this.noneEligible();
    return chosen.map(({ instance }) => instance);
  }

  /** Like {@link pickMany}, but while choices stay in a zone, it returns instances of the other zones, or none. */
  pickElsewhere(count: number, key?: string): T[] {
    const chosen = ListBalancer.pickElsewhere(this.#current(), count, key);
    return chosen.map(({ instance }) => instance);
  }

  explain(count?: number, key?: string): Explanation<Choice<T>> {
    const current = this.#current();
    const explanation = current.explain(count, key);
    // The balancer of the last resorts knows no zone. The other one is empty now, so it chooses nothing.
    const { zone } = current === this.#balancer ? explanation : this.#balancer.explain(count, key);
    return { ...explanation, ...(zone && { zone }) };
  }

  /** The error for a balancer without an eligible instance. It counts the instances by the reason of their exclusion. */
  noneEligible(): DisterError {
    const counts = new Map<string, number>();
    for (const choice of this.#choices.values()) {
      const reason = exclusionOf(choice) ?? "eligible";
      counts.set(reason, (counts.get(reason) ?? 0) + 1);
    }
    const reasons = [...counts.keys()].sort().map((reason) => `${counts.get(reason)} ${REASONS[reason] ?? reason}`);
    const reason = reasons.join(", ") || "none is registered";
    return new DisterError("DISTER_ERR_NO_HEALTHY_INSTANCE", { name: this.service.name, reason });
  }

  #current(): ListBalancer<Choice<T>> {
    if (this.#balancer.size > 0) return this.#balancer;
    if (this.#areLastResortsStale) this.#ofLastResorts.update(this.#withLastResorts());
    this.#areLastResortsStale = false;
    return this.#ofLastResorts.size > 0 ? this.#ofLastResorts : this.#balancer;
  }

  /** Returns all candidates, with the last resorts marked as eligible. Returns an empty list if there is no last resort. */
  #withLastResorts(): Choice<T>[] {
    const choices = [...this.#choices.values()];
    const isEligible = ({ instance }: Choice<T>): boolean =>
      isLastResort(instance) && this.#matches(instance) && this.#isReachable(instance) && !this.#atAddress(instance);
    return choices.some(isEligible)
      ? choices.map((one) => (isEligible(one) ? { ...one, excluded: undefined } : one))
      : [];
  }

  #canBeChosen(instance: T): boolean {
    return isHealthy(instance) && instance.weight > 0;
  }

  #isReachable({ local }: T): boolean {
    return local === undefined || this.#isCallerAt?.(local) === true;
  }

  #evaluate(instance: T, { backSinceMs, ejected }: Measures): Choice<T> {
    const { id, tags } = instance;
    const choice = {
      weight: weightOf(instance),
      alive: true,
      excluded: this.#exclusion(instance) ?? (ejected?.has(id) ? "ejected" : undefined),
      healthySinceMs: backSinceMs?.get(id),
      tags,
      zone: zoneOf(instance),
      instance,
    };
    this.#choices.set(id, choice);
    return choice;
  }

  #exclusion(instance: T): string | undefined {
    if (!this.#matches(instance)) return "filtered out";
    if (!isHealthy(instance)) return stateOf(instance);
    if (!this.#isReachable(instance)) return "loopback only";
    const isDuplicate = this.#canBeChosen(instance) && (this.#atAddress(instance)?.first ?? instance) !== instance;
    return isDuplicate ? "duplicate" : undefined;
  }

  #matches({ tags = [], meta }: T): boolean {
    const wanted = this.#tags;
    const hasTags = wanted.size === 0 || new Set(tags.filter((tag) => wanted.has(tag))).size === wanted.size;
    return hasTags && this.#meta.every(([name, value]) => meta?.[name] === value);
  }

  /** The position of the instance's best tag in the order of preference. */
  #rank({ tags = [] }: T): number {
    const at = this.#prefer.findIndex((tag) => tags.includes(tag));
    return at < 0 ? this.#prefer.length : at;
  }

  #atAddress(instance: T): SortedList<T> | undefined {
    return this.#byAddress.get(addressKey(instance));
  }

  #countLocal({ local }: T, step: 1 | -1): void {
    if (local === undefined) return;
    const count = (this.#localCounts.get(local) ?? 0) + step;
    if (count > 0) this.#localCounts.set(local, count);
    else this.#localCounts.delete(local);
  }

  #add(instance: T): void {
    this.#countLocal(instance, 1);
    const key = addressKey(instance);
    if (key === "" || !this.#canBeChosen(instance) || !this.#matches(instance)) return;
    const instances =
      this.#byAddress.get(key) ?? new SortedList<T>((a, b) => this.#rank(a) - this.#rank(b) || newestFirst(a, b));
    instances.set(instance);
    this.#byAddress.set(key, instances);
  }

  #remove(instance: T): void {
    this.#countLocal(instance, -1);
    const instances = this.#atAddress(instance);
    instances?.delete(instance);
    if (instances?.first === undefined) this.#byAddress.delete(addressKey(instance));
  }
}

/** Wordings for the reasons of exclusion whose names do not read well after a number. */
const REASONS: Readonly<Record<string, string>> = {
  unknown: "not checked yet",
  maintenance: "in maintenance",
  "loopback only":
    "listening only on the loopback address of another machine (start dister run with --listen cluster:PORT)",
  "weight 0": "with weight 0",
};

function newestFirst(a: BalancedInstance, b: BalancedInstance): number {
  return b.definedIndex - a.definedIndex || a.position - b.position;
}
