import { instanceKey, isAbsent } from "@dister/model";
import {
  type Check,
  type CheckState,
  type Clock,
  checksOf,
  type Service,
  type ServiceChange,
  type ServiceInstance,
  type ServiceSettings,
  type ServiceType,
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
  readonly service: string;
  readonly type: ServiceType;
  readonly definition: Check;
  readonly published: CheckState;
  readonly instance: ServiceInstance;
}

/** Key of the instance of a check: names and ids contain no spaces. */
export function instanceKeyOf(checkKey: string): string {
  const end = checkKey.indexOf(" ");
  return end < 0 ? checkKey : checkKey.slice(0, end);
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
      for (const instance of service.node) {
        const known = before.get(instanceKey({ service: service.name, id: instance.id }));
        this.#put(service, instance, known, this.#estimateChangeMs(instance));
      }
    }
  }

  get(key: string): KnownInstance | undefined {
    return this.#byKey.get(key);
  }

  check(key: string): KnownCheck | undefined {
    return this.get(instanceKeyOf(key))?.checks.find((check) => check.key === key);
  }

  *checks(): Generator<KnownCheck> {
    for (const { checks } of this.#byKey.values()) yield* checks;
  }

  /** @returns the keys of the checks that the changed instances had or have. */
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

  /** @param changedMs - time of the change if the status differs from that of `before`. */
  #put(
    service: ServiceSettings,
    instance: ServiceInstance,
    before: KnownInstance | undefined,
    changedMs: number,
  ): void {
    const key = instanceKey({ service: service.name, id: instance.id });
    const isUnchanged = before !== undefined && isSameChoice(before.instance, instance);
    // A redefined check has no result yet, whatever the previous one had.
    const isOther = before !== undefined && before.instance.definedIndex !== instance.definedIndex;
    const decidedMs = isUnchanged ? before.changedMs : changedMs;
    this.#byKey.set(key, {
      key,
      service: service.name,
      checks: knownChecks(key, service, instance),
      instance,
      changedMs: instance.checked && !isOther ? decidedMs : Number.NEGATIVE_INFINITY,
    });
  }

  /**
   * Estimates the time of a change before the load by the wall clock; it depends on synchronized clocks but is never in
   * the future.
   */
  #estimateChangeMs({ sinceMs }: ServiceInstance): number {
    return this.#clock.nowMs() - Math.max(0, this.#clock.wallMs() - sinceMs);
  }
}

/** Returns no checks for an absent instance. @param key - of the instance. */
export function knownChecks(key: string, service: ServiceSettings, instance: ServiceInstance): KnownCheck[] {
  if (isAbsent(instance)) return [];
  return checksOf(service, instance).map((definition, at) => ({
    key: instance.checks === undefined ? key : `${key} ${definition.id}`,
    service: service.name,
    type: definition.type,
    definition,
    published: instance.checkStates[at]!,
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
