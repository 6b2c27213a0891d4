import { isAvailable } from "@dister/model";
import { type Clock, STATUS } from "@dister/types/internal";
import type { BalancedInstance } from "./balanced-instance.ts";

/** Maximum delay until a stable status is published. */
const PUBLISHED_WITHIN_MS = 5_000;

/**
 * Tracks when each instance of a service came back into use, so that slow start can raise its weight gradually from then on. The
 * timestamps in the Raft log are not sufficient, because the clocks of the leader and this process can differ and change.
 *
 * Not every change to `passing` is a recovery. An instance was never out of use if it was used before its first check, or if
 * mass-failure protection kept it in use while it was critical. An instance that passes shortly after the protection has ended
 * does not count either: the protection ends when half of the instances have recovered, and the other instances are only waiting
 * for their next check.
 */
export class RecoveryTimes {
  readonly #clock: Pick<Clock, "nowMs" | "wallMs">;
  readonly #instances = new Map<string, BalancedInstance>();
  readonly #backSinceMs = new Map<string, number>();
  /** For each critical instance that mass-failure protection had kept in use: the time at which that protection ended. */
  readonly #protectedUntilMs = new Map<string, number>();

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
    const untilMs = instance && old && !isPassing(instance) ? this.#protectedMs(instance, old) : undefined;
    put(this.#instances, id, instance ?? undefined);
    put(this.#backSinceMs, id, backMs);
    put(this.#protectedUntilMs, id, untilMs);
  }

  #backMs(instance: BalancedInstance, old: BalancedInstance | undefined): number | undefined {
    const { id, sinceMs } = instance;
    const nowMs = this.#clock.nowMs();
    // Without an earlier state, the wall clock of the leader is the best estimate, limited to the past.
    if (old === undefined) return nowMs - Math.max(0, this.#clock.wallMs() - sinceMs);
    if (isPassing(old)) return old.sinceMs === sinceMs ? this.#backSinceMs.get(id) : nowMs;
    const usedMs = isAvailable(old) ? nowMs : this.#protectedUntilMs.get(id);
    return usedMs !== undefined && nowMs - usedMs <= detectedWithinMs(instance) ? undefined : nowMs;
  }

  #protectedMs({ id, mode, retained, definedIndex }: BalancedInstance, old: BalancedInstance): number | undefined {
    if (mode !== "active" || retained || definedIndex !== old.definedIndex) return undefined;
    return old.retained ? this.#clock.nowMs() : this.#protectedUntilMs.get(id);
  }
}

function put<Value>(byId: Map<string, Value>, id: string, value: Value | undefined): void {
  if (value === undefined) byId.delete(id);
  else byId.set(id, value);
}

/** Maximum time until the recovery of an instance is published: its checks with maximum jitter, and the publishing delay. */
function detectedWithinMs(instance: BalancedInstance): number {
  const checksMs = (instance.checks ?? [instance]).map(
    ({ interval = instance.interval, rise = instance.rise, timeout = instance.timeout }) =>
      1.5 * Number(interval) * Number(rise) + Number(timeout),
  );
  return Math.max(0, ...checksMs) + PUBLISHED_WITHIN_MS;
}

function isPassing({ checked, status }: BalancedInstance): boolean {
  return checked && status === STATUS.alive;
}
