import { compareText, isAbsent, isHealthy, ServiceState, SortedList } from "@dister/model";
import type { ServiceInstance } from "@dister/types";

/**
 * A service with its instances. It keeps running totals, so that a change of one instance does not require a scan of the others.
 */
export class StoredService extends ServiceState {
  /** Size of the definitions of all instances. */
  bytes = 0;
  /**
   * The failed instances. Active instances come last, sorted by the time of their failure, so that recent failures are quick to
   * count.
   */
  readonly #failed = new SortedList<ServiceInstance>((a, b) => countedMs(a) - countedMs(b) || compareText(a.id, b.id));
  #passingCount = 0;
  #presentCount = 0;

  /** The instances that have a `failedAtMs`. Mass-failure protection can keep only these instances in use. */
  get failed(): ServiceInstance[] {
    return this.#failed.values();
  }

  /** Number of instances that are not absent. */
  get presentCount(): number {
    return this.#presentCount;
  }

  /** The number of instances that are active and not critical (status 1). */
  get passingCount(): number {
    return this.#passingCount;
  }

  /** Number of active instances that failed at this log time or later. */
  failedCount(fromMs: number): number {
    return this.#failed.countAfter((instance) => countedMs(instance) < Math.max(1, fromMs));
  }

  override replace(id: string, instance: ServiceInstance | undefined): void {
    const old = this.instances.get(id);
    super.replace(id, instance);
    this.#passingCount += Number(isPassing(instance)) - Number(isPassing(old));
    this.#presentCount += Number(isPresent(instance)) - Number(isPresent(old));
    if (old?.failedAtMs) this.#failed.delete(old);
    if (instance?.failedAtMs) this.#failed.set(instance);
  }
}

function countedMs({ mode, failedAtMs }: ServiceInstance): number {
  return mode === "active" ? failedAtMs : 0;
}

function isPresent(instance: ServiceInstance | undefined): boolean {
  return instance !== undefined && !isAbsent(instance);
}

function isPassing(instance: ServiceInstance | undefined): boolean {
  return instance !== undefined && isHealthy(instance);
}
