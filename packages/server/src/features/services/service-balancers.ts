import { RecoveryTimes, type Selection, ServiceBalancer, selectionKey } from "@dister/balance/internal";
import { ServiceCache } from "@dister/model/services";
import type { Clock, Rng, Service, ServiceInstance } from "@dister/types";
import type { ServiceChange } from "@dister/types/internal";

/** Maximum number of cached balancers per service. It is limited because each change of the service must reach all of them. */
const SELECTIONS_MAX = 64;

/**
 * Caches a balancer for each requested combination of service, policy, and filters. This preserves the state of
 * round-robin and avoids reading all instances for each request.
 */
export class ServiceBalancers {
  readonly #rng: Rng;
  readonly #clock: Pick<Clock, "nowMs" | "wallMs">;
  /**
   * For each service that ramps up the traffic to recovered instances (slow start): when each instance recovered, and the
   * `modifyIndex` of the service when these times were last updated.
   */
  readonly #recoveries = new Map<string, { readonly times: RecoveryTimes; readonly modifyIndex: number }>();
  readonly #cache = new ServiceCache<ServiceBalancer<ServiceInstance>>((balancer) => balancer.count);

  constructor(rng: Rng, clock: Pick<Clock, "nowMs" | "wallMs">) {
    this.#rng = rng;
    this.#clock = clock;
  }

  /**
   * Returns a balancer with the current instances of a service.
   * @param machine - the address of the caller's machine, whose local instances are eligible too.
   */
  of(service: Service, selection: Selection, machine?: string): ServiceBalancer<ServiceInstance> {
    this.#trackRecoveries(service.name, service);
    const measures = { backSinceMs: this.#recoveries.get(service.name)?.times.backSinceMs };
    return this.#cache.use(service, variantOf(selection, machine), (last, changes) => {
      const isValid = last !== undefined && last.service.slowStartMs === slowStartMs(service);
      if (isValid && changes !== undefined) {
        for (const change of changes) last.change(change, measures);
        return last;
      }
      const balancer = isValid ? last : this.#create(service, selection, machine);
      balancer.update(service.instances, measures);
      return balancer;
    });
  }

  /** Reports a change of a service. `service` is null if it was deleted. */
  changed(name: string, service: Service | null, change?: ServiceChange): void {
    this.#trackRecoveries(name, service, change);
    if (service === null) this.#cache.delete(name);
    else if (change) this.#cache.changed(change);
  }

  #trackRecoveries(name: string, service: Service | null, change?: ServiceChange): void {
    if (service === null || slowStartMs(service) === 0) {
      this.#recoveries.delete(name);
      return;
    }
    const { times = new RecoveryTimes(this.#clock), modifyIndex = 0 } = this.#recoveries.get(name) ?? {};
    if (change?.service && change.previous?.modifyIndex === modifyIndex) {
      for (const { id, instance } of change.instances) times.set(id, instance);
      this.#recoveries.set(name, { times, modifyIndex: change.service.modifyIndex });
    } else if (service.modifyIndex > modifyIndex) {
      times.update(service.instances);
      this.#recoveries.set(name, { times, modifyIndex: service.modifyIndex });
    }
  }

  #create(service: Service, selection: Selection, machine: string | undefined): ServiceBalancer<ServiceInstance> {
    const { name } = service;
    const others = this.#cache.variants(name).filter((key) => key !== variantOf(selection, machine));
    if (others.length >= SELECTIONS_MAX) this.#cache.delete(name, [others[0]!]);
    const isCallerAt = (address: string): boolean => address === machine;
    const components = { rng: this.#rng, nowMs: () => this.#clock.nowMs(), isCallerAt };
    return new ServiceBalancer(components, { name, slowStartMs: slowStartMs(service) }, selection);
  }
}

function variantOf(selection: Selection, machine: string | undefined): string {
  return machine === undefined ? selectionKey(selection) : `${machine} ${selectionKey(selection)}`;
}

function slowStartMs({ slowStartMs }: Service): number {
  return slowStartMs ?? 0;
}
