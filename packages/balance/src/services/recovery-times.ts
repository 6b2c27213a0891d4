import { isHealthy } from "@dister/model/services";
import type { Clock } from "@dister/types";
import type { BalancedInstance } from "./balanced-instance.ts";

/**
 * Tracks when each instance of a service came back into use, so that slow start can raise its weight gradually from then on. The
 * timestamps in the Raft log are not sufficient, because the clocks of the leader and this process can differ and change.
 *
 * The first result of an instance that was already in use is no recovery.
 */
export class RecoveryTimes {
  readonly #clock: Pick<Clock, "nowMs" | "wallMs">;
  readonly #instances = new Map<string, BalancedInstance>();
  readonly #backSinceMs = new Map<string, number>();

  constructor(clock: Pick<Clock, "nowMs" | "wallMs">) {
    this.#clock = clock;
  }

  /** Monotonic time of the last recovery by instance id. Instances that never failed are missing. */
  get backSinceMs(): ReadonlyMap<string, number> {
    return this.#backSinceMs;
  }

  /** Replaces all instances. */
  update(instances: readonly BalancedInstance[]): void {
    const current = new Map(instances.map((instance) => [instance.id, instance]));
    for (const id of new Set([...this.#instances.keys(), ...current.keys()])) this.set(id, current.get(id) ?? null);
  }

  /**
   * Records a change of one instance.
   * @param instance - null removes it.
   */
  set(id: string, instance: BalancedInstance | null): void {
    const old = this.#instances.get(id);
    const backMs = instance && isPassing(instance) ? this.#backMs(instance, old) : undefined;
    put(this.#instances, id, instance ?? undefined);
    put(this.#backSinceMs, id, backMs);
  }

  #backMs(instance: BalancedInstance, old: BalancedInstance | undefined): number | undefined {
    const { id, sinceMs } = instance;
    const nowMs = this.#clock.nowMs();
    // Without an earlier state, the wall clock of the leader is the best estimate, limited to the past.
    if (old === undefined) return nowMs - Math.max(0, this.#clock.wallMs() - sinceMs);
    if (isPassing(old)) return old.sinceMs === sinceMs ? this.#backSinceMs.get(id) : nowMs;
    return isHealthy(old) ? undefined : nowMs;
  }
}

function put<Value>(byId: Map<string, Value>, id: string, value: Value | undefined): void {
  if (value === undefined) byId.delete(id);
  else byId.set(id, value);
}

function isPassing({ health, machineChecks }: BalancedInstance): boolean {
  return (health === "passing" || health === "warning") && machineChecks === undefined;
}
