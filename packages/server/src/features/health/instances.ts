import {
  type Check,
  type Clock,
  checksOf,
  type Service,
  type ServiceInstance,
  type ServiceType,
  type Status,
} from "@dister/types";

/** An instance of a service and the time of its last change. */
export interface KnownInstance {
  readonly key: string;
  readonly service: string;
  readonly checks: readonly KnownCheck[];
  readonly instance: ServiceInstance;
  /** Time of the last status change by its checks, in this node's monotonic time; -Infinity before the first. */
  readonly changedMs: number;
}

/** A check of an instance. Each has its own observers and results. */
export interface KnownCheck {
  /** Key of the instance; for one of its `checks`, followed by a space and the id of the check. */
  readonly key: string;
  readonly type: ServiceType;
  readonly definition: Check;
  readonly instance: ServiceInstance;
}

/** Key of the instance of a check: names and ids contain no spaces. */
export function instanceKeyOf(checkKey: string): string {
  const end = checkKey.indexOf(" ");
  return end < 0 ? checkKey : checkKey.slice(0, end);
}

/** Unique key of an instance among all services: names of services contain no slash. */
export function instanceKey(service: string, id: string): string {
  return `${service}/${id}`;
}

/** The published status; null before the first result of its checks. */
export function publishedStatus({ checked, status }: ServiceInstance): Status | null {
  return checked ? status : null;
}

/** Effect of a change of a service. */
export interface InstancesChange {
  /** True if instances were added, removed, or redefined: checks must be reassigned. */
  readonly redefined: boolean;
  /** All instances of a redefined service, otherwise the changed ones. */
  readonly changed: readonly KnownInstance[];
  /** All previous instances of a redefined service. */
  readonly replaced?: readonly KnownInstance[];
}

/** All instances of all services by key. A change costs only one comparison per instance of its service. */
export class Instances {
  readonly #clock: Pick<Clock, "nowMs" | "wallMs">;
  #byKey = new Map<string, KnownInstance>();
  readonly #services = new Map<string, Service>();
  /** Services of the last `load` that are not converted yet, and the instances before it. */
  #unloaded = new Map<string, Service>();
  #before = new Map<string, KnownInstance>();

  constructor(clock: Pick<Clock, "nowMs" | "wallMs">) {
    this.#clock = clock;
  }

  /** Replaces all services. Each is converted at its first use, because 10,000 would stop the event loop for 40 ms. */
  load(services: readonly Service[]): void {
    this.#before = this.#byKey;
    this.#byKey = new Map();
    this.#services.clear();
    this.#unloaded = new Map(services.map((service) => [service.name, service]));
  }

  get(key: string): KnownInstance | undefined {
    if (this.#unloaded.size > 0) this.#loadService(key.slice(0, key.indexOf("/")));
    return this.#byKey.get(key);
  }

  check(key: string): KnownCheck | undefined {
    return this.get(instanceKeyOf(key))?.checks.find((check) => check.key === key);
  }

  *checks(): Generator<KnownCheck> {
    for (const { checks } of this.all()) yield* checks;
  }

  /** Instances that are added or changed during the iteration can be missing or outdated. */
  *all(): Generator<KnownInstance> {
    const unloaded = [...this.#unloaded.values()];
    yield* [...this.#byKey.values()];
    for (const { name, node } of unloaded) yield* node.flatMap(({ id }) => this.get(instanceKey(name, id)) ?? []);
  }

  /** Updates a service that has just changed; null: it was removed. */
  update(name: string, service: Service | null): InstancesChange {
    this.#loadService(name);
    const before = this.#services.get(name);
    const nowMs = this.#clock.nowMs();
    if (service === null || before?.definedIndex !== service.definedIndex) {
      const known = new Map(before?.node.map(({ id }) => [id, this.#byKey.get(instanceKey(name, id))]));
      for (const id of known.keys()) this.#byKey.delete(instanceKey(name, id));
      this.#services.delete(name);
      const replaced = [...known.values()].filter((one) => one !== undefined);
      if (service === null) return { redefined: true, changed: [], replaced };
      this.#services.set(name, service);
      const changed = service.node.map((instance) => this.#put(service, instance, known.get(instance.id), nowMs));
      return { redefined: true, changed, replaced };
    }
    // A status change replaces only the object of that instance.
    const changed: KnownInstance[] = [];
    service.node.forEach((instance, position) => {
      if (before.node[position] === instance) return;
      changed.push(this.#put(service, instance, this.#byKey.get(instanceKey(name, instance.id)), nowMs));
    });
    this.#services.set(name, service);
    return { redefined: false, changed };
  }

  #loadService(name: string): void {
    const service = this.#unloaded.get(name);
    if (service === undefined) return;
    this.#unloaded.delete(name);
    this.#services.set(name, service);
    for (const instance of service.node) {
      const before = this.#before.get(instanceKey(name, instance.id));
      this.#put(service, instance, before, this.#estimateChangeMs(instance));
    }
    if (this.#unloaded.size === 0) this.#before.clear();
  }

  /** @param changedMs - time of the change if the status differs from that of `before`. */
  #put(
    { name, type }: Service,
    instance: ServiceInstance,
    before: KnownInstance | undefined,
    changedMs: number,
  ): KnownInstance {
    const key = instanceKey(name, instance.id);
    const isUnchanged = before !== undefined && isSameChoice(before.instance, instance);
    // A redefined check has no result yet, whatever the previous one had.
    const isOther = before !== undefined && before.instance.definedIndex !== instance.definedIndex;
    const decidedMs = isUnchanged ? before.changedMs : changedMs;
    const statusChangedAtMs = instance.checked && !isOther ? decidedMs : Number.NEGATIVE_INFINITY;
    const checks = before?.instance === instance ? before.checks : knownChecks(key, type, instance);
    const known: KnownInstance = { key, service: name, checks, instance, changedMs: statusChangedAtMs };
    this.#byKey.set(key, known);
    return known;
  }

  /**
   * Estimates the time of a change before the load by the wall clock; it depends on synchronized clocks but is never in
   * the future.
   */
  #estimateChangeMs({ sinceMs }: ServiceInstance): number {
    return this.#clock.nowMs() - Math.max(0, this.#clock.wallMs() - sinceMs);
  }
}

function knownChecks(key: string, type: Service["type"], instance: ServiceInstance): KnownCheck[] {
  return checksOf({ type }, instance).map((definition) => ({
    key: instance.checks === undefined ? key : `${key} ${definition.id}`,
    type: definition.type,
    definition,
    instance,
  }));
}

/**
 * True if the status is unchanged. Log time can stand still after a change of leader, so it cannot distinguish two
 * results on its own. A first result is no change if it equals the initial status.
 */
function isSameChoice(before: ServiceInstance, after: ServiceInstance): boolean {
  if (before.status !== after.status || before.warning !== after.warning) return false;
  return before.checked ? after.checked && before.statusChangedAtMs === after.statusChangedAtMs : true;
}
