import { type Balancer, createBalancer, type Policy } from "@dister/balance";
import { ServiceCache } from "@dister/model";
import type { Clock, Rng, Service, ServiceChange } from "@dister/types";
import { type Choice, Choices } from "./choice.ts";
import type { LatenciesMs } from "./latency-cache.ts";
import { RecoveryTimes } from "./recovery-times.ts";

interface CachedBalancer {
  readonly balancer: Balancer<Choice>;
  readonly slowstart: string | undefined;
  readonly choices: Choices;
  /** Those of the current candidates. */
  readonly latenciesMs: LatenciesMs | undefined;
}

/** Maximum number of cached tag orders per service. Usually all clients of a node use the same. */
const TAG_ORDERS_MAX = 8;

/** Policy and its inputs. */
export interface BalanceRequest {
  readonly policy: Policy;
  /** For policy `first`: tags in order of preference. */
  readonly tagOrder?: readonly string[] | undefined;
  /** For policy `latency`. Changed latencies must be a new map. */
  readonly latenciesMs?: LatenciesMs | undefined;
}

/**
 * Caches a balancer for each requested combination of service, policy, and tag order. This preserves the state of
 * round-robin and avoids reading all instances for each request.
 */
export class ServiceBalancers {
  readonly #rng: Rng;
  readonly #clock: Pick<Clock, "nowMs" | "wallMs">;
  readonly #recoveries: RecoveryTimes;
  readonly #cache = new ServiceCache<CachedBalancer>(({ choices }) => choices.count);

  constructor(rng: Rng, clock: Pick<Clock, "nowMs" | "wallMs">) {
    this.#rng = rng;
    this.#clock = clock;
    this.#recoveries = new RecoveryTimes(clock);
  }

  /** Returns a balancer with the current instances of a service. */
  of(service: Service, request: BalanceRequest): Balancer<Choice> {
    const { latenciesMs } = request;
    const measures = { latenciesMs, backSinceMs: this.#recoveries.of(service) };
    return this.#cache.use(service, keyOf(request), (last, changes) => {
      const cached = last !== undefined && last.slowstart === service.slowstart ? last : this.#create(service, request);
      const { balancer, choices } = cached;
      // Latencies change without the service.
      if (changes === undefined || cached !== last || cached.latenciesMs !== latenciesMs) {
        balancer.update(choices.all(service, measures));
        return { ...cached, latenciesMs };
      }
      for (const change of changes) {
        if (change.instance === null) balancer.delete(change.id);
        for (const choice of choices.change(change, measures)) balancer.set(choice.id, choice);
      }
      return cached;
    }).balancer;
  }

  /** Updates a service; null if it was deleted. */
  changed(name: string, service: Service | null, change?: ServiceChange): void {
    this.#recoveries.changed(name, service, change);
    if (service === null) this.#cache.delete(name);
    else if (change) this.#cache.changed(change);
  }

  #create(service: Service, request: BalanceRequest): CachedBalancer {
    const { name, slowstart } = service;
    // Policy `first` has no state, so nothing is lost with the oldest tag order.
    const orders = this.#cache.variants(name).filter((key) => key.includes(" ") && key !== keyOf(request));
    if (request.tagOrder !== undefined && orders.length >= TAG_ORDERS_MAX) this.#cache.delete(name, [orders[0]!]);
    return { balancer: this.#make(service, request), slowstart, choices: new Choices(), latenciesMs: undefined };
  }

  #make({ slowstart }: Service, { policy, tagOrder }: BalanceRequest): Balancer<Choice> {
    const durationMs = Number(slowstart ?? 0);
    const components = { rng: this.#rng, nowMs: () => this.#clock.nowMs() };
    const slowStart = durationMs > 0 ? { durationMs } : undefined;
    return createBalancer<Choice>(components, { policy, idOf: ({ id }) => id, tagOrder, slowStart });
  }
}

/** Cache key. Tags have no spaces and no commas. */
function keyOf({ policy, tagOrder }: BalanceRequest): string {
  return tagOrder === undefined ? policy : `${policy} ${JSON.stringify(tagOrder)}`;
}
