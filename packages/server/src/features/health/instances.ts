import { checkKey, instanceKey, isAbsent, ownStatus, passesOwnChecks } from "@dister/model/services";
import type { Clock, Service, ServiceInstance } from "@dister/types";
import {
  type Check,
  type CheckState,
  type CheckType,
  checksOf,
  type ServiceChange,
  type ServiceSettings,
} from "@dister/types/internal";

/** An instance of a service and the time of its last change. */
export interface KnownInstance {
  readonly key: string;
  readonly service: string;
  readonly checks: readonly KnownCheck[];
  readonly instance: ServiceInstance;
  /** When the checks last changed the status of the instance, in this node's monotonic time. -Infinity before the first change. */
  readonly changedMs: number;
}

/** One check of an instance. Each check has its own observers and results. */
export interface KnownCheck {
  /** The key of the instance, a space, and the id of the check. */
  readonly key: string;
  readonly service: string;
  readonly type: CheckType;
  readonly definition: Check;
  readonly published: CheckState;
  readonly instance: ServiceInstance;
}

/** Returns the instance key with which a check key begins. It ends at the first space, because names and ids contain no spaces. */
export function instanceKeyOf(key: string): string {
  return key.slice(0, key.indexOf(" "));
}

/** Whether the program of an instance must renew a lease or send reports, and so can fall silent without an agent. */
export function hasTtl({ lease, checks }: Pick<ServiceInstance, "lease" | "checks">): boolean {
  return lease !== undefined || checks.some(({ type }) => type === "ttl");
}

/** All instances of all services by key. */
export class Instances {
  readonly #clock: Pick<Clock, "nowMs" | "wallMs">;
  #byKey = new Map<string, KnownInstance>();

  constructor(clock: Pick<Clock, "nowMs" | "wallMs">) {
    this.#clock = clock;
  }

  /** Replaces all services. */
  load(services: readonly Service[]): void {
    const before = this.#byKey;
    this.#byKey = new Map();
    for (const service of services) {
      for (const instance of service.instances) {
        const known = before.get(instanceKey({ service: service.name, id: instance.id }));
        this.#put(service, instance, known, this.#estimateChangeMs(instance));
      }
    }
  }

  get(key: string): KnownInstance | undefined {
    return this.#byKey.get(key);
  }

  keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  check(key: string): KnownCheck | undefined {
    return this.get(instanceKeyOf(key))?.checks.find((check) => check.key === key);
  }

  *checks(): Generator<KnownCheck> {
    for (const { checks } of this.#byKey.values()) yield* checks;
  }

  /** Applies a change of a service. @returns the keys of all old and new checks of the changed instances. */
  update({ name, service, instances }: ServiceChange): Set<string> {
    const checkKeys = new Set<string>();
    for (const { id, instance } of instances) {
      const key = instanceKey({ service: name, id });
      const before = this.#byKey.get(key);
      if (service === null || instance === null) this.#byKey.delete(key);
      else this.#put(service, instance, before, this.#clock.nowMs());
      for (const known of [before, this.#byKey.get(key)]) {
        for (const check of known?.checks ?? []) checkKeys.add(check.key);
      }
    }
    return checkKeys;
  }

  /** Stores an instance. @param changedMs - recorded as the time of the last change if the status differs from that of `before`. */
  #put(
    service: ServiceSettings,
    instance: ServiceInstance,
    before: KnownInstance | undefined,
    changedMs: number,
  ): void {
    const key = instanceKey({ service: service.name, id: instance.id });
    const isUnchanged = before !== undefined && isSameChoice(before.instance, instance);
    // A redefined check starts without a result, even if its previous definition had one.
    const isOther = before !== undefined && before.instance.definedIndex !== instance.definedIndex;
    const decidedMs = isUnchanged ? before.changedMs : changedMs;
    this.#byKey.set(key, {
      key,
      service: service.name,
      checks: knownChecks(key, service, instance),
      instance,
      changedMs: instance.health !== "unknown" && !isOther ? decidedMs : Number.NEGATIVE_INFINITY,
    });
  }

  /**
   * Estimates from the wall clock when a loaded instance last changed. The result depends on synchronized clocks, but is never in
   * the future.
   */
  #estimateChangeMs({ sinceMs }: ServiceInstance): number {
    return this.#clock.nowMs() - Math.max(0, this.#clock.wallMs() - sinceMs);
  }
}

/** Returns the checks of an instance, or none if the instance is absent. @param key - the key of the instance. */
export function knownChecks(key: string, service: ServiceSettings, instance: ServiceInstance): KnownCheck[] {
  if (isAbsent(instance)) return [];
  return checksOf(instance).map((definition, at) => ({
    key: checkKey(key, definition.id),
    service: service.name,
    type: definition.type,
    definition,
    published: instance.checkStates[at]!,
    instance,
  }));
}

/**
 * True if the status of an instance is unchanged. Comparing the time of the last change is not enough, because log time can stand
 * still after a change of leader. A first result that equals the initial status counts as no change. Neither does the loss or the
 * return of an agent, although it sets that time.
 */
function isSameChoice(before: ServiceInstance, after: ServiceInstance): boolean {
  if (before.health === "unknown")
    return passesOwnChecks(before) === passesOwnChecks(after) && after.health !== "warning";
  const hasSameTime = before.statusChangedAtMs === after.statusChangedAtMs || before.away !== after.away;
  return ownStatus(before) === ownStatus(after) && hasSameTime;
}
