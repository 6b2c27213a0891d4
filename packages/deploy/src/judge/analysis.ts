// What the judge remembers about one version. It contains ages and no times, so that another machine can take it over.

import { integer, list, object, oneOf, optional, text } from "@dister/model/shape";
import { ANOMALIES_MAX, ANOMALY_FIELDS, type Anomaly } from "@dister/supervisor/internal/reports";
import type { Proportion } from "./statistics.ts";

/** Each process type is judged by itself, because in a sum a healthy type could hide one that fails. */
export interface TypedAnomaly extends Anomaly {
  readonly type: string;
}

export interface OpenAnomaly extends TypedAnomaly {
  /** The counts that have raised it. */
  readonly raised: Proportion;
  readonly ageMs: number;
  /** The hits that the new version has had since then. */
  readonly freshHits: number;
  /** The time since the last of these hits, and how many requests the proxies had counted then. */
  readonly idleMs: number;
  readonly requestsAtHit: number;
  /** The last dismissal of the same cell, if that was only a short while ago. */
  readonly last?: Streak | undefined;
}

/** How often in a row a cell has been dismissed in the same way, and was suspected again soon afterwards. */
export interface Streak {
  /**
   * - `passing`: no fresh caller had the symptom.
   * - `ended`: the symptom has ended during the comparison.
   * - `undecided`: both versions had it, or too few callers did.
   */
  readonly way: "passing" | "ended" | "undecided";
  readonly count: number;
}

export interface DismissedAnomaly extends TypedAnomaly, Streak {
  /** The time since the dismissal. */
  readonly ageMs: number;
}

export interface AnalysisState {
  /** How many anomalies have been raised. */
  readonly count: number;
  readonly open: readonly OpenAnomaly[];
  /** The anomalies that were dismissed a short while ago. */
  readonly dismissed: readonly DismissedAnomaly[];
}

export const NO_ANALYSIS: AnalysisState = { count: 0, open: [], dismissed: [] };
export const DISMISSED_MAX = 4 * ANOMALIES_MAX;

const TYPED_FIELDS = { ...ANOMALY_FIELDS, type: text };
export const TYPED_ANOMALY = object<TypedAnomaly>(TYPED_FIELDS);

const STREAK_FIELDS = { way: oneOf("passing", "ended", "undecided"), count: integer(1) };

const OPEN = object<OpenAnomaly>({
  ...TYPED_FIELDS,
  raised: object<Proportion>({ hits: integer(), callers: integer(1) }),
  ageMs: integer(),
  freshHits: integer(),
  idleMs: integer(),
  requestsAtHit: integer(),
  last: optional(object<Streak>(STREAK_FIELDS)),
});

const DISMISSED = object<DismissedAnomaly>({
  ...TYPED_FIELDS,
  ageMs: integer(),
  ...STREAK_FIELDS,
});

export const ANALYSIS_STATE = object<AnalysisState>({
  count: integer(),
  open: list(OPEN, ANOMALIES_MAX),
  dismissed: list(DISMISSED, DISMISSED_MAX),
});

/** Returns what the proxies need to know of the open anomalies. They must learn of each change of it. */
export function anomaliesOf({ open }: AnalysisState): TypedAnomaly[] {
  return open.map(({ id, type, route, unit, symptom, isUnconfirmed }) => ({
    id,
    type,
    route,
    unit,
    symptom,
    isUnconfirmed,
  }));
}

export function isSameCell(a: Omit<TypedAnomaly, "id">, b: Omit<TypedAnomaly, "id">): boolean {
  return a.type === b.type && a.route === b.route && a.unit === b.unit && a.symptom === b.symptom;
}
