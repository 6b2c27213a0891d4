import { isAvailable } from "@dister/model";
import { type Clock, checksOf, type Service, type ServiceInstance, STATUS } from "@dister/types";

/** Monotonic time of the last recovery by instance id. Instances that never failed are missing. */
export type BackSinceMs = ReadonlyMap<string, number>;

interface Known {
  readonly service: Service;
  readonly backSinceMs: Map<string, number>;
  /** For critical instances: when the protection that kept them in use ended. */
  readonly protectedUntilMs: Map<string, number>;
}

/** Maximum delay until a stable status is published. */
const PUBLISHED_WITHIN_MS = 5_000;

const NO_RECOVERIES: BackSinceMs = new Map();

/**
 * Tracks when instances of services with slow start came back into use. The times in the log are not sufficient, because
 * the clocks of the leader and this node can differ and change.
 *
 * Not every change to passing is a recovery. An instance that a protection kept in use, or that was used before its first
 * check, was never out of use. The same applies if the protection ended shortly before: it ends when half of the instances
 * have recovered, and the next checks detect the others.
 */
export class RecoveryTimes {
  readonly #clock: Pick<Clock, "nowMs" | "wallMs">;
  readonly #known = new Map<string, Known>();

  constructor(clock: Pick<Clock, "nowMs" | "wallMs">) {
    this.#clock = clock;
  }

  /** Updates a service; null if it was deleted. */
  changed(name: string, service: Service | null): void {
    if (service === null || !startsSlowly(service)) {
      this.#known.delete(name);
      return;
    }
    const known = this.#known.get(name);
    if (known?.service.modifyIndex === service.modifyIndex) return;
    const isSameList = known?.service.definedIndex === service.definedIndex;
    this.#known.set(name, isSameList ? this.#updateInstances(known, service) : this.#replaceInstances(known, service));
  }

  /** Returns the recovery times of a service. */
  of(service: Service): BackSinceMs {
    this.changed(service.name, service);
    return this.#known.get(service.name)?.backSinceMs ?? NO_RECOVERIES;
  }

  /** Handles a changed status or mode. Unchanged instances are the same objects and are skipped. */
  #updateInstances(known: Known, service: Service): Known {
    const next = { ...known, service };
    service.node.forEach((instance, position) => {
      const old = known.service.node[position];
      if (old !== instance) this.#put(next, instance, before(known, instance.id, old));
    });
    return next;
  }

  /** Handles a new definition: instances can be added, removed, and reordered. */
  #replaceInstances(known: Known | undefined, service: Service): Known {
    const olds = new Map(known?.service.node.map((instance) => [instance.id, instance]));
    const next: Known = { service, backSinceMs: new Map(), protectedUntilMs: new Map() };
    for (const instance of service.node) this.#put(next, instance, before(known, instance.id, olds.get(instance.id)));
    return next;
  }

  #put({ service, backSinceMs, protectedUntilMs }: Known, instance: ServiceInstance, before: Before): void {
    const { id } = instance;
    backSinceMs.delete(id);
    protectedUntilMs.delete(id);
    if (isPassing(instance)) {
      const backMs = this.#backMs(service, instance, before);
      if (backMs !== undefined) backSinceMs.set(id, backMs);
    } else if (instance.mode === "active" && !instance.retained && instance.definedIndex === before.old?.definedIndex) {
      const untilMs = before.old.retained ? this.#clock.nowMs() : before.protectedMs;
      if (untilMs !== undefined) protectedUntilMs.set(id, untilMs);
    }
  }

  #backMs(service: Service, instance: ServiceInstance, { old, backMs, protectedMs }: Before): number | undefined {
    const { statusChangedAtMs, sinceMs } = instance;
    const nowMs = this.#clock.nowMs();
    // Without an earlier state, the wall clock of the leader is the best estimate, limited to the past.
    if (old === undefined) return nowMs - Math.max(0, this.#clock.wallMs() - sinceMs);
    if (isPassing(old)) return old.statusChangedAtMs === statusChangedAtMs ? backMs : nowMs;
    const usedMs = isAvailable(old) ? nowMs : protectedMs;
    return usedMs !== undefined && nowMs - usedMs <= detectedWithinMs(service, instance) ? undefined : nowMs;
  }
}

/** Previous state of an instance. */
interface Before {
  readonly old: ServiceInstance | undefined;
  /** Time of its last recovery. */
  readonly backMs: number | undefined;
  readonly protectedMs: number | undefined;
}

function before(known: Known | undefined, id: string, old: ServiceInstance | undefined): Before {
  return { old, backMs: known?.backSinceMs.get(id), protectedMs: known?.protectedUntilMs.get(id) };
}

/** Maximum time until the recovery of an instance is published: its checks with maximum jitter, and the publishing delay. */
function detectedWithinMs(service: Service, instance: ServiceInstance): number {
  const checksMs = checksOf(service, instance).map(
    ({ interval, rise, timeout }) => 1.5 * Number(interval) * Number(rise) + Number(timeout),
  );
  return Math.max(0, ...checksMs) + PUBLISHED_WITHIN_MS;
}

function startsSlowly({ slowstart }: Service): boolean {
  return Number(slowstart ?? 0) > 0;
}

function isPassing({ checked, status }: ServiceInstance): boolean {
  return checked && status === STATUS.alive;
}
