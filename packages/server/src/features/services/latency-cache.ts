import type { Clock, Service } from "@dister/types";
import type { LatenciesCall, LatenciesReply } from "../../peers/member-messages.ts";

/** Latencies in milliseconds by the id of the instance; unknown ones are missing. */
export type LatenciesMs = ReadonlyMap<string, number>;

/** Cache duration of replies. */
const CACHE_MS = 1_000;

interface CachedLatencies {
  readonly requestedAtMs: number;
  readonly latencies: Promise<LatenciesMs>;
}

/**
 * Fetches latencies from another node at most once per second and service. Returns the same map until then, so that
 * balancers can detect changes by identity.
 */
export class LatencyCache {
  readonly #clock: Clock;
  readonly #fetch: (call: LatenciesCall) => Promise<LatenciesReply>;
  /** Oldest request first. */
  readonly #cache = new Map<string, CachedLatencies>();

  constructor(clock: Clock, fetch: (call: LatenciesCall) => Promise<LatenciesReply>) {
    this.#clock = clock;
    this.#fetch = fetch;
  }

  /** Never rejects. After an error, all latencies are unknown and balancing uses only the weights. */
  of({ name }: Service): Promise<LatenciesMs> {
    const nowMs = this.#clock.nowMs();
    for (const [old, { requestedAtMs }] of this.#cache) {
      if (nowMs - requestedAtMs < CACHE_MS) break;
      this.#cache.delete(old);
    }
    const cached = this.#cache.get(name);
    if (cached !== undefined) return cached.latencies;
    const latencies = this.#request({ name });
    this.#cache.set(name, { requestedAtMs: nowMs, latencies });
    return latencies;
  }

  async #request(call: LatenciesCall): Promise<LatenciesMs> {
    try {
      const { latenciesMs } = await this.#fetch(call);
      return new Map(latenciesMs.filter(([, latencyMs]) => isLatency(latencyMs)));
    } catch {
      return new Map();
    }
  }
}

/** Guards against replies of other versions. */
function isLatency(value: unknown): value is number {
  return typeof value === "number" && Number.isFinite(value) && value >= 0;
}
