// What people are shown of the counts, and of the judge's findings.

import { WEB } from "@dister/model/deploys";
import { integer, list, object, text } from "@dister/model/shape";
import { numberText } from "@dister/model/text";
import {
  ALL_ROUTES,
  ANOMALIES_MAX,
  SYMPTOMS,
  type Symptom,
  TOTALS,
  type Totals,
} from "@dister/supervisor/internal/reports";
import type { AnalysisState } from "./analysis.ts";
import type { Finding } from "./judge.ts";
import { type Proportion, proportionOf, rateOf } from "./statistics.ts";
import { sumRows, type TypedCounts, type TypedRow } from "./sums.ts";

/** What the proxies of all machines have counted for a version. */
export interface Summary {
  /** The first attempts at each version. */
  readonly new: Totals;
  readonly old: Totals;
  /** The GET and HEAD requests that have failed at the new version, and were repeated at the old one. */
  readonly repeated: number;
  /** The routes with the most visitors, the suspected ones first. */
  readonly routes: readonly RouteSummary[];
  /** What is being examined, such as `POST /checkout failed`. It has no count, because the verdict counts other visitors. */
  readonly anomalies: readonly string[];
}

export interface RouteSummary {
  /** The route, after its process type unless that is `web`. */
  readonly route: string;
  /** Its visitors with earlier versions, and its latest visitors with the new version. A hit is the commonest symptom. */
  readonly baseline: Proportion;
  readonly recent: Proportion;
  /**
   * - `works`: the new version has served it about as well as the old one.
   * - `unseen`: nobody has used it with the new version yet.
   * - `worse`: it has gone wrong for most of its visitors, or is suspected.
   * - `broken`: it has gone wrong for most of its visitors, but did so with earlier versions too.
   */
  readonly state: (typeof STATES)[number];
}

/** What the two versions are called in a sentence. */
export interface Names {
  readonly new: string;
  readonly old: string;
}

const ROUTES_SHOWN = 40;
/** A route that has had fewer visitors is no usual route, and nobody waits for it. */
const USUAL_VISITORS = 3;

/** Such a route also collects the first visitors of other routes, so it may never be used again. */
const NAMELESS = /^\S+ \/\*[/*]*$/;

const VERBS: Readonly<Record<Symptom, string>> = {
  failure: "failed",
  refusal: "gave a status of 4xx",
  loop: "redirected to the same address",
  empty: "gave an empty page",
  slow: "took much longer than before",
};

const PROPORTION = object<Proportion>({ hits: integer(), callers: integer() });
const STATES = ["worse", "broken", "unseen", "works"] as const;

export const SUMMARY = object<Summary>({
  new: TOTALS,
  old: TOTALS,
  repeated: integer(),
  routes: list(
    object<RouteSummary>({
      route: text,
      baseline: PROPORTION,
      recent: PROPORTION,
      state: (value) => STATES.find((state) => state === value) ?? "unseen",
    }),
    ROUTES_SHOWN,
  ),
  anomalies: list(text, ANOMALIES_MAX),
});

/** Returns undefined if no proxy has reported counts. */
export function summaryOf(all: readonly TypedCounts[], { open }: Pick<AnalysisState, "open">): Summary | undefined {
  if (all.length === 0) return undefined;
  const sum = (read: (counts: TypedCounts["counts"]) => number): number =>
    all.reduce((total, { counts }) => total + read(counts), 0);
  const totals = (side: "new" | "old"): Totals => ({
    requests: sum((counts) => counts[side].requests),
    errors: sum((counts) => counts[side].errors),
  });
  const isSuspected = ({ type, route }: TypedRow): boolean =>
    open.some((one) => one.type === type && one.route === route);
  const routes = [...sumRows(all).values()]
    .filter(({ route, unit }) => unit === "visitors" && route !== ALL_ROUTES)
    .filter(
      ({ route, baseline, recent }) =>
        recent.callers > 0 || (baseline.callers >= USUAL_VISITORS && !NAMELESS.test(route)),
    )
    .map((row) => routeSummary(row, isSuspected(row)));
  const weight = ({ state, baseline, recent }: RouteSummary): number =>
    state === "worse" ? Number.MAX_SAFE_INTEGER : baseline.callers + recent.callers;
  return {
    new: totals("new"),
    old: totals("old"),
    repeated: sum((counts) => counts.repeated),
    routes: routes.sort((a, b) => weight(b) - weight(a)).slice(0, ROUTES_SHOWN),
    anomalies: [...new Set(open.map(claimText))],
  };
}

/** Returns a sentence such as `POST /checkout failed for 9 of 9 visitors with v18, and for 0 of 11 with v17`. */
export function findingText(finding: Finding, names: Names): string {
  const { unit, old, isCompared, worst } = finding;
  const other = isCompared ? `with ${names.old}` : "before";
  const newCount = unit === "checks" ? timesText(finding.new) : `for ${proportionText(finding.new)} ${unit}`;
  const oldCount = unit === "checks" ? timesText(old) : `for ${proportionText(old)}`;
  const contrast = old.callers === 0 ? "" : `, and ${oldCount} ${other}`;
  return `${claimText(finding)} ${newCount} with ${names.new}${contrast}${worst ? `; most often ${worst.route}` : ""}`;
}

function claimText({ type, route, unit, symptom }: Pick<Finding, "type" | "route" | "unit" | "symptom">): string {
  if (unit === "checks") return typed(type, "a process crashed or failed its check");
  const subject = route === ALL_ROUTES ? "the site" : route;
  return typed(type, `${subject} ${VERBS[symptom]}`);
}

function routeSummary({ type, route, baseline, recent }: TypedRow, isSuspected: boolean): RouteSummary {
  const symptom = SYMPTOMS.reduce((worst, one) => ((recent[one] ?? 0) > (recent[worst] ?? 0) ? one : worst));
  const before = proportionOf(baseline, symptom);
  const now = proportionOf(recent, symptom);
  return {
    route: typed(type, route),
    baseline: before,
    recent: now,
    state: isSuspected ? "worse" : stateOf(now, before),
  };
}

function stateOf(now: Proportion, before: Proportion): RouteSummary["state"] {
  if (now.callers === 0) return "unseen";
  if (rateOf(now) <= 0.5) return "works";
  return rateOf(now) > 2 * rateOf(before) ? "worse" : "broken";
}

function typed(type: string, sentence: string): string {
  return type === WEB ? sentence : `${type}: ${sentence}`;
}

/** Returns a text such as `9 of 1,200`. */
export function proportionText({ hits, callers }: Proportion): string {
  return `${numberText(hits)} of ${numberText(callers)}`;
}

function timesText({ hits }: Proportion): string {
  return hits === 0 ? "never" : hits === 1 ? "once" : `${numberText(hits)} times`;
}
