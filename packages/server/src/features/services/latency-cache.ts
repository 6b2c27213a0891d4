import type { Clock, Service } from "@dister/types";
import type { LatenciesCall, LatenciesReply } from "../../peers/member-messages.ts";

/** Latencies in milliseconds by position; undefined if unknown. */
export type LatenciesMs = readonly (number | undefined)[];

/** Reply without any latency. */
export const NOTHING_KNOWN: LatenciesReply = { latenciesMs: [] };

/** Cache duration of replies. */
const CACHE_MS = 1_000;

interface CachedLatencies {
  readonly definedIndex: number;
  readonly requestedAtMs: number;
  readonly latencies: Promise<LatenciesMs>;
}

/**
 * Fetches latencies from another node at most once per second and service. Returns the same list until then, so that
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
  of({ name, definedIndex }: Service): Promise<LatenciesMs> {
    const nowMs = this.#clock.nowMs();
    for (const [old, { requestedAtMs }] of this.#cache) {
      if (nowMs - requestedAtMs < CACHE_MS) break;
      this.#cache.delete(old);
    }
    const cached = this.#cache.get(name);
    if (cached?.definedIndex === definedIndex) return cached.latencies;
    const latencies = this.#request({ name, definedIndex });
    this.#cache.delete(name);
    this.#cache.set(name, { definedIndex, requestedAtMs: nowMs, latencies });
    return latencies;
  }

  async #request(call: LatenciesCall): Promise<LatenciesMs> {
    try {
      const { latenciesMs } = await this.#fetch(call);
      return latenciesMs.map((latencyMs) => (isLatency(latencyMs) ? latencyMs : undefined));
    } catch {
      return [];
    }
  }
}

/** Guards against replies of other versions. */
function isLatency(value: unknown): value is number {
  return typeof value === "number" && Number.isFinite(value) && value >= 0;
}

/** Reply to another node. It is empty if the definitions differ, because latencies are listed by position. */
export function latenciesReply(service: Service, call: LatenciesCall, known: LatenciesMs): LatenciesReply {
  if (service.definedIndex !== call.definedIndex) return NOTHING_KNOWN;
  return { latenciesMs: known.map((latencyMs) => latencyMs ?? null) };
}
