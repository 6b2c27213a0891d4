import { integer, list, object, optional, text } from "@dister/model/shape";
import { ALL_ROUTES, ROUTE, ROUTES_MAX, type Row, TALLY, type Tally, type Unit } from "../core/counts.ts";
import { Counter, NO_CALLERS } from "./counter.ts";
import { coarserRoute } from "./route-name.ts";
import { RoutePatterns } from "./route-patterns.ts";

/** All that the table knows about one route. */
export interface RouteRecord {
  readonly route: string;
  /** Its coarser form, or the route itself if it has none. */
  readonly shape: string;
  readonly visitors: Counter;
  readonly requests: Counter;
  /** Whether a version that was not being judged has answered it with a status below 400. */
  hasWorked: boolean;
  /** The typical time of a whole reply, and the longest recent time until a reply began. Both are 0 while they are unknown. */
  usualMs: number;
  slowestMs: number;
}

/** A table as it outlasts a restart. It no longer knows who was counted. */
export interface SavedTable {
  /** The id of the version to which the recent counts belong. */
  readonly judgedId?: string | undefined;
  readonly routes: readonly SavedRoute[];
  readonly checks: SavedCounts;
  readonly pages: SavedCounts;
  readonly calls: SavedCounts;
}

type SavedCounts = Pick<Row, "baseline" | "recent">;

interface SavedRoute {
  readonly route: string;
  readonly hasWorked: boolean;
  readonly usualMs: number;
  readonly slowestMs: number;
  readonly visitors: SavedCounts;
  readonly requests: SavedCounts;
}

/**
 * A route without a pattern gets a row once this many addresses have used it, or one has sent this many requests. So a name that
 * only one person uses now and then stays on the machine.
 */
const ADMISSION = { addresses: 3, requests: 20 };
/** The most routes that wait for a row. */
const CANDIDATES_MAX = 1_000;

const COUNTS = object<SavedCounts>({ baseline: TALLY, recent: TALLY });
const SAVED_ROUTE = object<SavedRoute>({
  route: ROUTE,
  hasWorked: Boolean,
  usualMs: integer(),
  slowestMs: integer(),
  visitors: COUNTS,
  requests: COUNTS,
});
export const SAVED_TABLE = object<SavedTable>({
  judgedId: optional(text),
  routes: list(SAVED_ROUTE, ROUTES_MAX + 1),
  checks: COUNTS,
  pages: COUNTS,
  calls: COUNTS,
});

/** The table of routes of one proxy. It has at most {@link ROUTES_MAX} routes, whatever paths arrive. */
export class RouteTable {
  readonly all: RouteRecord;
  readonly checks: Counter;
  /** The visitors who have loaded a page, and those whose page has caused a request. */
  readonly pages: Counter;
  readonly calls: Counter;
  #judgedId: string | undefined;
  #patterns = new RoutePatterns();
  readonly #records = new Map<string, RouteRecord>();
  readonly #candidates = new Map<string, { readonly addresses: number[]; requests: number }>();

  constructor(saved?: SavedTable) {
    for (const one of saved?.routes ?? []) this.#records.set(one.route, newRecord(one.route, one));
    this.all = this.#records.get(ALL_ROUTES) ?? newRecord(ALL_ROUTES);
    this.#records.delete(ALL_ROUTES);
    this.#judgedId = saved?.judgedId;
    this.checks = counterOf("checks", saved?.checks);
    this.pages = counterOf("visitors", saved?.pages);
    this.calls = counterOf("visitors", saved?.calls);
  }

  get patterns(): RoutePatterns {
    return this.#patterns;
  }

  /** Sets the patterns. A row that they replace is removed, because it would get no more visitors, and its name may be private. */
  declare(patterns: readonly string[]): void {
    if (patterns.join("\n") === this.#patterns.texts.join("\n")) return;
    this.#patterns = new RoutePatterns(patterns);
    for (const route of this.#records.keys()) if (this.#patterns.replaces(route)) this.#records.delete(route);
  }

  /** Sets the version to which the recent counts belong. The counts of the version before it are settled. */
  judge(id: string): void {
    if (id === this.#judgedId) return;
    this.#judgedId = id;
    for (const { counter } of this.#counters()) counter.settle();
    this.pages.settle();
    this.calls.settle();
  }

  /** Returns the row of a route, or else the row of its coarser form. The route of a pattern has no such form. */
  find(route: string): RouteRecord | undefined {
    const own = this.#records.get(route);
    return own !== undefined || this.#patterns.declares(route) ? own : this.#records.get(coarserRoute(route) ?? route);
  }

  /** Notes that a caller has used a route that really exists. That may give the route, or its coarser form, a row. */
  nominate(route: string, address: number): void {
    if (this.#records.has(route)) return;
    const coarser = coarserRoute(route);
    if (this.#patterns.declares(route) || this.#isAdmitted(route, address)) this.#add(route);
    else if (coarser !== undefined && !this.#records.has(coarser) && this.#isAdmitted(coarser, address))
      this.#add(coarser);
  }

  counterAt({ route, unit }: Pick<Row, "route" | "unit">): Counter | undefined {
    return unit === "checks" ? this.checks : (route === ALL_ROUTES ? this.all : this.#records.get(route))?.[unit];
  }

  rows(): Row[] {
    return this.#counters()
      .filter(({ counter }) => counter.callers > 0)
      .map(({ route, unit, counter }) => ({ route, unit, ...savedCounts(counter), firstHits: counter.firstHits }));
  }

  save(): SavedTable {
    const routes = [this.all, ...this.#records.values()].map((record) => ({
      route: record.route,
      hasWorked: record.hasWorked,
      usualMs: Math.ceil(record.usualMs),
      slowestMs: Math.ceil(record.slowestMs),
      visitors: savedCounts(record.visitors),
      requests: savedCounts(record.requests),
    }));
    return {
      judgedId: this.#judgedId,
      routes,
      checks: savedCounts(this.checks),
      pages: savedCounts(this.pages),
      calls: savedCounts(this.calls),
    };
  }

  #counters(): { route: string; unit: Unit; counter: Counter }[] {
    const ofRoutes = [this.all, ...this.#records.values()].flatMap((record) =>
      (["visitors", "requests"] as const).map((unit) => ({ route: record.route, unit, counter: record[unit] })),
    );
    return [...ofRoutes, { route: ALL_ROUTES, unit: "checks", counter: this.checks }];
  }

  #isAdmitted(route: string, address: number): boolean {
    const candidate = this.#candidates.get(route) ?? { addresses: [], requests: 0 };
    if (!candidate.addresses.includes(address)) candidate.addresses.push(address);
    candidate.requests++;
    if (this.#candidates.size >= CANDIDATES_MAX) this.#candidates.clear();
    this.#candidates.set(route, candidate);
    return candidate.addresses.length >= ADMISSION.addresses || candidate.requests >= ADMISSION.requests;
  }

  #add(route: string): void {
    this.#candidates.delete(route);
    if (this.#records.size >= ROUTES_MAX) this.#records.delete(this.#leastNeeded().route);
    this.#records.set(route, newRecord(route));
  }

  /**
   * Returns the route with the fewest visitors for each route of the same shape. So the pages of a hundred users do not displace a
   * rare checkout, and neither do the paths of a scanner.
   */
  #leastNeeded(): RouteRecord {
    const records = [...this.#records.values()];
    const siblings = new Map<string, number>();
    for (const { shape } of records) siblings.set(shape, (siblings.get(shape) ?? 0) + 1);
    const need = ({ route, visitors, shape }: RouteRecord): number =>
      visitors.callers / (this.#patterns.declares(route) ? 1 : siblings.get(shape)!);
    return records.reduce((least, one) => (need(one) < need(least) ? one : least));
  }
}

function newRecord(route: string, saved?: SavedRoute): RouteRecord {
  const { hasWorked = false, usualMs = 0, slowestMs = 0 } = saved ?? {};
  const visitors = counterOf("visitors", saved?.visitors);
  const requests = counterOf("requests", saved?.requests);
  return { route, shape: coarserRoute(route) ?? route, visitors, requests, hasWorked, usualMs, slowestMs };
}

function counterOf(unit: Unit, saved: SavedCounts | undefined): Counter {
  return new Counter(unit, saved?.baseline ?? NO_CALLERS, saved?.recent ?? NO_CALLERS);
}

function savedCounts({ baseline, recent }: Counter): { baseline: Tally; recent: Tally } {
  return { baseline, recent };
}
