import { isAvailable } from "@dister/model";
import { type Clock, checksOf, type Service, type ServiceChange, type ServiceInstance, STATUS } from "@dister/types";

/** Monotonic time of the last recovery by instance id. Instances that never failed are missing. */
export type BackSinceMs = ReadonlyMap<string, number>;

interface Known {
  modifyIndex: number;
  readonly instances: Map<string, ServiceInstance>;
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
  changed(name: string, service: Service | null, change?: ServiceChange): void {
    if (service === null || !startsSlowly(service)) {
      this.#known.delete(name);
      return;
    }
    const known = this.#known.get(name) ?? {
      modifyIndex: 0,
      instances: new Map(),
      backSinceMs: new Map(),
      protectedUntilMs: new Map(),
    };
    this.#known.set(name, known);
    if (change?.service && change.previous?.modifyIndex === known.modifyIndex) {
      known.modifyIndex = change.service.modifyIndex;
      for (const { id, instance } of change.instances) this.#put(known, service, id, instance);
    } else if (service.modifyIndex > known.modifyIndex) {
      known.modifyIndex = service.modifyIndex;
      const current = new Map(service.node.map((instance) => [instance.id, instance]));
      for (const id of new Set([...known.instances.keys(), ...current.keys()]))
        this.#put(known, service, id, current.get(id) ?? null);
    }
  }

  /** Returns the recovery times of a service. */
  of(service: Service): BackSinceMs {
    this.changed(service.name, service);
    return this.#known.get(service.name)?.backSinceMs ?? NO_RECOVERIES;
  }

  #put(known: Known, service: Service, id: string, instance: ServiceInstance | null): void {
    const { instances, backSinceMs, protectedUntilMs } = known;
    const before = { old: instances.get(id), backMs: backSinceMs.get(id), protectedMs: protectedUntilMs.get(id) };
    for (const byId of [instances, backSinceMs, protectedUntilMs]) byId.delete(id);
    if (instance === null) return;
    instances.set(id, instance);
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
