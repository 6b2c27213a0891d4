// What a proxy counts about its callers, in the form in which that leaves the machine. packages/deploy/docs/judging.md explains its use.

import { boolean, integer, list, object, oneOf, optional, text, when } from "@dister/model/shape";
import { OUTPUT } from "./process-report.ts";

/**
 * What can go wrong for a caller:
 * - `failure`: a status of 500 or more, a broken connection, or no reply in time.
 * - `refusal`: a status of 4xx at a route that has worked before, or for an asset that a page needs.
 * - `loop`: a redirect to the same address.
 * - `empty`: a page without a body.
 * - `slow`: a reply that has taken much longer than usual, or has not ended.
 */
export type Symptom = (typeof SYMPTOMS)[number];
export const SYMPTOMS = ["failure", "refusal", "loop", "empty", "slow"] as const;

/**
 * What counts as one caller:
 * - `visitors`: a browser or an address, however often it tries. One address has only a few votes.
 * - `requests`: each request that no page of the site has caused, such as the call of an API. Only failures are counted.
 * - `checks`: each check of a process. A failure is a crash, a freeze, or a check that begins to fail.
 */
export type Unit = (typeof UNITS)[number];
export const UNITS = ["visitors", "requests", "checks"] as const;

/** The name of the row that covers all routes. */
export const ALL_ROUTES = "*";
/** The most routes in the table of one proxy. */
export const ROUTES_MAX = 100;
/** The most anomalies that are open at once. */
export const ANOMALIES_MAX = 24;
/** The most visitors, and the most hits, in one sample of one proxy. */
export const SAMPLE_MAX = { voters: 200, hits: 60 };

/** The most entries in the `firstHits` of a row. */
export const FIRST_HITS_MAX = 4;

/** A number of callers, and how many of them have met each symptom. A symptom that nobody has met is left out. */
export type Tally = { readonly callers: number } & { readonly [Name in Symptom]?: number | undefined };

/** One row of the table of routes. */
export interface Row {
  /** Such as `GET /products/*`, or {@link ALL_ROUTES}. */
  readonly route: string;
  readonly unit: Unit;
  /** The counts with earlier versions. */
  readonly baseline: Tally;
  /** The latest counts with the version that is being judged. */
  readonly recent: Tally;
  /** The first visitors in `recent` who have met a symptom, by which the judge notices one who has reached many machines. */
  readonly firstHits?: readonly VoterHit[] | undefined;
}

export interface VoterHit {
  readonly voter: number;
  readonly symptom: Symptom;
}

/** One cell of the table that looks worse than in the baseline. The proxies collect fresh evidence about it. */
export interface Anomaly extends Pick<Row, "route" | "unit"> {
  /** Counts from 1 for each version. */
  readonly id: number;
  readonly symptom: Symptom;
  /** True until a fresh caller has met the symptom. Only then are callers sent to the old version for a comparison. */
  readonly isUnconfirmed?: boolean | undefined;
}

/** Anomalies that stay open beside any other. They show whether the old version still works. */
export const CONTROLS = {
  visitors: { id: -1, route: ALL_ROUTES, unit: "visitors", symptom: "failure" },
  requests: { id: -2, route: ALL_ROUTES, unit: "requests", symptom: "failure" },
} as const satisfies Record<string, Anomaly>;

/** A caller that has met the symptom of an anomaly. */
export interface Hit {
  /** The second since the counting began. */
  readonly second: number;
  /** Present for the unit `visitors`. */
  readonly voter?: number | undefined;
}

/** Some callers of one route. */
export interface Sample {
  readonly callers: number;
  /**
   * For the unit `visitors`: a hash for each caller, so that one who reaches several machines counts once. The votes of one address
   * differ only in their last two bits.
   */
  readonly voters: readonly number[];
  readonly hits: readonly Hit[];
}

/** What a proxy has seen since an anomaly was raised. */
export interface Evidence {
  readonly id: number;
  /** All callers of the new version. */
  readonly fresh: Sample;
  /** The callers that a fair draw has sent to the new version, and to the old version. */
  readonly new: Sample;
  readonly old: Sample;
}

/** A number of requests, and how many of them have failed. */
export interface Totals {
  readonly requests: number;
  readonly errors: number;
}

/** What a proxy has counted while a version is being judged. */
export interface JudgedCounts {
  /** The id of that version. */
  readonly id: string;
  readonly rows: readonly Row[];
  readonly evidence: readonly Evidence[];
  /** The first attempts at each version. */
  readonly new: Totals;
  readonly old: Totals;
  /** The GET and HEAD requests that have failed at the new version, and were repeated at the old one. */
  readonly repeated: number;
  /** Requests that have been waiting at the new version for unusually long, and may still turn out to hang. */
  readonly overdue: number;
  /** How often the processes of the new version were checked, and how often one has crashed or frozen. Absent before the first crash. */
  readonly processes?: { readonly checks: number; readonly crashes: number } | undefined;
  /** The visitors who have loaded a page from the program, and those whose page has called it. */
  readonly pageVisitors: number;
  readonly callingVisitors: number;
  /** The last lines of a process that has shown a suspected symptom, with the values of its variables masked. */
  readonly output?: readonly string[] | undefined;
}

/** What a proxy reports at all times. An error is a status of 500 or more, a broken reply, a hang, or a caller who gave up waiting. */
export interface TrafficReport {
  /** Since the start of the proxy. */
  readonly total: Totals;
  /** In the last five minutes. */
  readonly lately: Totals;
  /** Most of the latest requests have failed. */
  readonly isFailing: boolean;
  /** Browsers arrive through a balancer that does not pass on their addresses. */
  readonly lacksAddresses: boolean;
  readonly judged?: JudgedCounts | undefined;
}

/** Returns the number that all votes of a voter's address share. */
export function addressOf(voter: number): number {
  return voter >>> 2;
}

export function addTallies(a: Tally, b: Tally): Tally {
  const sum: { -readonly [Name in keyof Tally]: Tally[Name] } = { callers: a.callers + b.callers };
  for (const symptom of SYMPTOMS) {
    const count = (a[symptom] ?? 0) + (b[symptom] ?? 0);
    if (count > 0) sum[symptom] = count;
  }
  return sum;
}

/** No count of one proxy gets near this, and sums of such counts stay exact. */
const COUNT = integer(0, 2 ** 40);
const ROUTE_CHARS_MAX = 200;
export const ROUTE = when<string>((route) => text(route).length <= ROUTE_CHARS_MAX);
export const TOTALS = object<Totals>({ requests: COUNT, errors: COUNT });

/** A report has hundreds of tallies, so this checks them without copying. */
export const TALLY = when<Tally>(
  (tally) =>
    COUNT(tally.callers) < 1_000_000 && SYMPTOMS.every((symptom) => COUNT(tally[symptom] ?? 0) <= tally.callers),
);

export const ANOMALY_FIELDS = {
  id: integer(1),
  route: ROUTE,
  unit: oneOf(...UNITS),
  symptom: oneOf(...SYMPTOMS),
  isUnconfirmed: optional(boolean),
};

const SAMPLE = object<Sample>({
  callers: COUNT,
  voters: list(COUNT, SAMPLE_MAX.voters),
  hits: list(object<Hit>({ second: COUNT, voter: optional(COUNT) }), SAMPLE_MAX.hits),
});

const ROW = object<Row>({
  route: ROUTE,
  unit: oneOf(...UNITS),
  baseline: TALLY,
  recent: TALLY,
  firstHits: optional(list(object<VoterHit>({ voter: COUNT, symptom: oneOf(...SYMPTOMS) }), FIRST_HITS_MAX)),
});

const JUDGED = object<JudgedCounts>({
  id: text,
  rows: list(ROW, UNITS.length * ROUTES_MAX),
  evidence: list(object<Evidence>({ id: integer(-2), fresh: SAMPLE, new: SAMPLE, old: SAMPLE }), ANOMALIES_MAX + 2),
  new: TOTALS,
  old: TOTALS,
  repeated: COUNT,
  overdue: COUNT,
  processes: optional(object({ checks: COUNT, crashes: COUNT })),
  pageVisitors: COUNT,
  callingVisitors: COUNT,
  output: optional(OUTPUT),
});

/** Validates a {@link TrafficReport} from another machine. */
export const TRAFFIC = object<TrafficReport>({
  total: TOTALS,
  lately: TOTALS,
  isFailing: boolean,
  lacksAddresses: boolean,
  judged: optional(JUDGED),
});
