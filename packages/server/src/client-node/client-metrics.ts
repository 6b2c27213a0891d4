import { Counter, type Registry } from "@prometheus-io/client";
import { gauge } from "../metrics/gauges.ts";

/** The metrics that only client nodes have. docs/reference/metrics.md lists them. */
export class ClientMetrics {
  readonly #hits: Counter;
  readonly #misses: Counter;

  constructor(registry: Registry, source: { cacheBytes(): number; cacheWatches(): number; servers(): number }) {
    const registers = [registry];
    this.#hits = new Counter({
      name: "dister_client_cache_hits_total",
      help: "Local reads from the cache alone.",
      registers,
    });
    this.#misses = new Counter({
      name: "dister_client_cache_misses_total",
      help: "Local reads that needed a server, or were stale.",
      registers,
    });
    gauge(registry, "dister_client_cache_bytes", "Approximate memory of the cache.", () => source.cacheBytes());
    gauge(registry, "dister_client_cache_watches", "Names that the cache follows, counted for each token.", () =>
      source.cacheWatches(),
    );
    gauge(registry, "dister_client_servers", "Connected servers.", () => source.servers());
  }

  hit(): void {
    this.#hits.inc();
  }

  miss(): void {
    this.#misses.inc();
  }
}
