import { nodeNameOf } from "@dister/model/consul-catalog";
import { hasConsulWeight, inConsulUnit } from "@dister/model/services";
import type { Service, ServiceInstance } from "@dister/types";
import type { ServiceChange } from "@dister/types/internal";

interface Counts {
  /** The instances whose weights have Consul's unit. */
  consul: number;
  /** By the name of their node in lower case, the other instances whose weights read differently in that unit. */
  readonly converted: Map<string, number>;
}

/**
 * While a service has one weight in Consul's unit, its other weights are shown in that unit too. This class knows at which nodes
 * that makes a difference, without reading the instances that have not changed.
 */
export class WeightUnits {
  readonly #byService = new Map<string, Counts>();

  reset(services: readonly Service[]): void {
    this.#byService.clear();
    for (const { name, instances } of services) for (const instance of instances) this.#count(name, instance, 1);
  }

  /** Returns the nodes whose weights are shown in another unit after a change. */
  changed({ name, service, instances }: ServiceChange): string[] {
    const hasUnit = (): boolean => (this.#byService.get(name)?.consul ?? 0) > 0;
    const hadUnit = hasUnit();
    for (const { instance, previous } of instances) {
      if (previous !== null) this.#count(name, previous, -1);
      if (instance !== null) this.#count(name, instance, 1);
    }
    if (service === null) this.#byService.delete(name);
    return hasUnit() === hadUnit ? [] : [...(this.#byService.get(name)?.converted.keys() ?? [])];
  }

  #count(service: string, instance: ServiceInstance, step: 1 | -1): void {
    const counts = this.#byService.getOrInsertComputed(service, () => ({ consul: 0, converted: new Map() }));
    if (hasConsulWeight(instance)) counts.consul += step;
    else if (inConsulUnit(instance.weight) !== instance.weight) {
      const node = nodeNameOf(instance).toLowerCase();
      const count = (counts.converted.get(node) ?? 0) + step;
      if (count === 0) counts.converted.delete(node);
      else counts.converted.set(node, count);
    }
  }
}
