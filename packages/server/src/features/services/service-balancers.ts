import { type Balancer, createBalancer, type Policy } from "@dister/balance";
import { PendingChanges } from "@dister/model";
import type { Clock, Rng, Service, ServiceChange } from "@dister/types";
import { type Choice, Choices } from "./choice.ts";
import type { LatenciesMs } from "./latency-cache.ts";
import { RecoveryTimes } from "./recovery-times.ts";

interface CachedBalancer {
  readonly balancer: Balancer<Choice>;
  readonly slowstart: string | undefined;
  readonly choices: Choices;
  readonly pending: PendingChanges;
  /** Those of the current candidates. */
  latenciesMs: LatenciesMs | undefined;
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
  readonly #cache = new Map<string, Map<string, CachedBalancer>>();

  constructor(rng: Rng, clock: Pick<Clock, "nowMs" | "wallMs">) {
    this.#rng = rng;
    this.#clock = clock;
    this.#recoveries = new RecoveryTimes(clock);
  }

  /** Returns a balancer with the current instances of a service. */
  of(service: Service, request: BalanceRequest): Balancer<Choice> {
    const { latenciesMs } = request;
    const cached = this.#cachedFor(service, request);
    const { balancer, choices } = cached;
    const measures = { latenciesMs, backSinceMs: this.#recoveries.of(service) };
    const changes = cached.pending.take(service);
    // Latencies change without the service.
    if (changes === undefined || cached.latenciesMs !== latenciesMs) {
      balancer.update(choices.all(service, measures));
      cached.latenciesMs = latenciesMs;
      return balancer;
    }
    for (const change of changes) {
      if (change.instance === null) balancer.delete(change.id);
      for (const choice of choices.change(change, measures)) balancer.set(choice.id, choice);
    }
    return balancer;
  }

  /** Updates a service; null if it was deleted. */
  changed(name: string, service: Service | null, change?: ServiceChange): void {
    this.#recoveries.changed(name, service, change);
    if (service === null) this.#cache.delete(name);
    else if (change) for (const { pending } of this.#cache.get(name)?.values() ?? []) pending.add(change);
  }

  /** Returns the cached balancer, possibly with outdated instances, or a new one if the slow start duration changed. */
  #cachedFor(service: Service, request: BalanceRequest): CachedBalancer {
    const { name, slowstart } = service;
    const ofService = this.#cache.get(name) ?? new Map<string, CachedBalancer>();
    this.#cache.set(name, ofService);
    const key = keyOf(request);
    const before = ofService.get(key);
    if (before !== undefined && before.slowstart === slowstart) return before;
    if (request.tagOrder !== undefined) evictTagOrder(ofService);
    const cached = {
      balancer: this.#make(service, request),
      slowstart,
      choices: new Choices(),
      pending: new PendingChanges(),
      latenciesMs: undefined,
    };
    ofService.set(key, cached);
    return cached;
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

/** Removes the oldest tag order at the limit. Policy `first` has no state, so nothing is lost. */
function evictTagOrder(ofService: Map<string, CachedBalancer>): void {
  const orders = [...ofService.keys()].filter((key) => key.includes(" "));
  if (orders.length >= TAG_ORDERS_MAX) ofService.delete(orders[0]!);
}
