import { compareText, isAbsent, isHealthy, ServiceState, SortedList } from "@dister/model";
import type { ServiceInstance } from "@dister/types/internal";

/**
 * A service with its instances. It keeps running totals, so that a change of one instance does not require a scan of the others.
 */
export class StoredService extends ServiceState {
  /** The total size of the JSON definitions of this service's instances, in bytes. */
  bytes = 0;
  /**
   * The instances that became critical while in use, and have not recovered. Those in the mode `active` come last, sorted by the
   * time of their failure, so that recent failures are quick to count.
   */
  readonly #failed = new SortedList<ServiceInstance>((a, b) => countedMs(a) - countedMs(b) || compareText(a.id, b.id));
  #passingCount = 0;
  #presentCount = 0;

  /**
   * The instances that became critical while in use, and have not recovered (`failedAtMs` is set). Only these can be kept in use
   * after a mass failure.
   */
  get failed(): ServiceInstance[] {
    return this.#failed.values();
  }

  /** The number of instances, without those in the state `absent` (listed, but not running). */
  get presentCount(): number {
    return this.#presentCount;
  }

  /** The number of instances that are active and not critical (status 1). */
  get passingCount(): number {
    return this.#passingCount;
  }

  /**
   * Returns how many instances in the mode `active` became critical at or after `fromMs`, in milliseconds of log time, and have
   * not recovered.
   */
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
