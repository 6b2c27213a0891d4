import type { Histogram, Series } from "./histogram.ts";

/** How a request has reached this node: at the port of the API, at that of the Consul API, or through a client node. */
export type Via = "api" | "consul" | "client_node";

/** The labels of a request that is answered. Each has a bounded set of values. */
export interface Answered {
  readonly via: Via;
  /** Method and route, as in `GET /api/v1/keys/{key}`. */
  readonly route: string;
  readonly status: number;
  /** True if the caller has asked the node to wait for a change, so that the duration says nothing about the node. */
  readonly isBlocking: boolean;
}

const CONSUL_METHODS = ["GET", "PUT", "POST", "DELETE"];
const CONSUL_GROUP = /^\/v1\/(?:agent|catalog|health|kv|session|status|txn)\b/;

/** Returns the route of a request of the Consul API. It names only the group of routes, which a client node also knows. */
export function consulRoute(method: string, url: string): string {
  return `${CONSUL_METHODS.includes(method) ? method : "other"} ${CONSUL_GROUP.exec(url)?.[0] ?? "unknown"}`;
}

/** The histogram series by route, then by status. */
type SeriesTable = Map<string, Map<number, Series>>;

/** Finds the series of a request without building a text, because each read of a key passes here. */
export class RequestTimes {
  readonly #histogram: Histogram;
  readonly #direct = emptyTables();
  readonly #blocking = emptyTables();

  constructor(histogram: Histogram) {
    this.#histogram = histogram;
  }

  observe({ via, route, status, isBlocking }: Answered, seconds: number): void {
    const table = (isBlocking ? this.#blocking : this.#direct)[via];
    let series = table.get(route)?.get(status);
    if (series === undefined) {
      const [method, path] = route.split(" ") as [string, string];
      series = this.#histogram.series({ method, route: path, status, via, blocking: String(isBlocking) });
      table.getOrInsertComputed(route, () => new Map<number, Series>()).set(status, series);
    }
    series.observe(seconds);
  }
}

function emptyTables(): Record<Via, SeriesTable> {
  return { api: new Map(), consul: new Map(), client_node: new Map() };
}
