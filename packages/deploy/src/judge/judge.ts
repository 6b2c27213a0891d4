// The judge: the baseline raises an anomaly, and a fresh comparison with the old version decides. It is a pure function, and the same
// during a rollout and a bake. packages/deploy/docs/judging.md explains its rules.

import {
  ALL_ROUTES,
  ANOMALIES_MAX,
  CONTROLS,
  SYMPTOMS,
  type Symptom,
  type Unit,
} from "@dister/supervisor/internal/reports";
import {
  type AnalysisState,
  DISMISSED_MAX,
  type DismissedAnomaly,
  isSameCell,
  type OpenAnomaly,
  type TypedAnomaly,
} from "./analysis.ts";
import { type Proportion, proportionOf, pValue, rateOf } from "./statistics.ts";
import {
  type Pooled,
  poolEvidence,
  rowKey,
  secondCount,
  sumRows,
  type TypedCounts,
  type TypedRow,
  trimmed,
  withoutWorstAddress,
} from "./sums.ts";

/** A cell in which the new version is worse. */
export interface Finding extends Omit<TypedAnomaly, "id"> {
  readonly new: Proportion;
  /** The old version in a fresh comparison, or else the baseline. */
  readonly old: Proportion;
  readonly isCompared: boolean;
  /** For the row of all routes: the route with the most hits, and whether it has over twice as many as any other. */
  readonly worst?: { readonly route: string; readonly isAlone: boolean } | undefined;
}

/** An anomaly that fresh callers have confirmed, and that no comparison has decided. */
export interface InconclusiveFinding extends Finding {
  /** It has been open for {@link INCONCLUSIVE_MS}, or keeps coming back. */
  readonly isLasting: boolean;
  /**
   * Most visitors of the route have the symptom, even without the address that has it most often. Or most of the callers that were
   * drawn for the new version have it, and the comparison is nearly decided. Or all its drawn requests have failed, and none
   * at the old version has.
   */
  readonly isWidespread: boolean;
  /** Whether this comparison, or one just before it, has sent any caller to the old version. */
  readonly hasReachedOld: boolean;
}

/** A route that has worked, and now fails for most of its callers. It needs no comparison. */
export interface Regression extends Finding {
  /** Whether fresh callers have shown it again, for more than a short burst. */
  readonly isConfirmed: boolean;
}

export interface Judgment {
  readonly analysis: AnalysisState;
  /** Present if a comparison has shown that the new version is harmful. */
  readonly harm: Finding | undefined;
  /** The most telling one comes first. */
  readonly inconclusive: readonly InconclusiveFinding[];
  readonly regressions: readonly Regression[];
  /** The old version fails for most of its callers, and the new version does not. */
  readonly isOldBroken: boolean;
}

/** For how long an open anomaly holds up a rollout, and after which it is an alert in a bake. */
export const INCONCLUSIVE_MS = 120_000;

/** The chance that a harmless version looks as bad, below which a cell is suspected, confirmed, or convicted. */
const ALPHA = { suspect: 1e-4, confirm: 1e-2, convict: 1e-3, dismiss: 0.2 };
/** A cell counts as worse only with more than this many times the rate. With many callers, any small difference is significant. */
const RATE_FACTOR = 2;
/** A cell is presumed to have had so many callers more without a failure, so that it can be suspected without a baseline. */
const PRESUMED_CALLERS: Readonly<Record<Unit, number>> = { visitors: 20, requests: 20, checks: 3_600 };
/** The most cells of one symptom that are suspected at once. An outage would otherwise raise an anomaly for each route. */
const SUSPECTED_CELLS = 4;
/** The hits of a conviction must be spread over this many different seconds. */
const SECONDS_MIN = 5;
/** One or two crashes can have any cause, such as `kill`. */
const CRASHES_MIN = 3;
/** How many hits a sample should have had to show that the trouble is over, that both versions are equal, or that it proves nothing. */
const EXPECTED_HITS = { over: 4, equal: 8, plenty: 40 };
/** No anomaly is dismissed sooner, because the visitors need time to reach a route, and a new process time to become fast. */
const DISMISS_AFTER_MS = { slow: 60_000, other: 30_000 };
/** An anomaly is dismissed after this many requests, and this much time, without a further hit. */
const IDLE = { requests: 5_000, ms: 60_000 };
/** A cell that was dismissed undecided is not suspected again for this time, which doubles with each dismissal. */
const REST_MS = { first: 30_000, max: 600_000 };
/** An anomaly that comes back within this time continues a streak. After `count` ended comparisons, it stays inconclusive. */
const STREAK = { ms: 60_000, count: 2 };

type Samples = ReturnType<typeof poolEvidence>;

/** One open anomaly, with all that is known about it. */
interface Case extends Samples {
  readonly anomaly: OpenAnomaly;
  readonly baseline: Proportion;
}

/**
 * @param all - the latest counts of all instances for the version.
 * @param elapsedMs - the whole milliseconds since the last call.
 * @param isClosing - true if the open anomalies are to be decided, and no further one is to be raised.
 */
export function judge(
  before: AnalysisState,
  all: readonly TypedCounts[],
  elapsedMs: number,
  isClosing = false,
): Judgment {
  // A proxy that still has evidence for a dismissed anomaly also still has the counts that have raised it.
  const isCurrent = ({ counts }: TypedCounts): boolean =>
    counts.evidence.every(({ id }) => id < 0 || before.open.some((open) => open.id === id));
  const rows = sumRows(all.filter(isCurrent));
  const requests = all.reduce((sum, { counts }) => sum + counts.new.requests + counts.old.requests, 0);
  const cases = before.open.map((anomaly) => caseOf(anomaly, { all, rows, elapsedMs, requests }));
  // Each comparison is a further chance to be wrong, so each must be clearer than the one before.
  const limit = ALPHA.convict / (1 + before.count - before.open.length);
  const convicted = cases.filter((one) => isProven(one.new, one.old, one.anomaly.symptom, limit));
  const harms = convicted.map((one) => findingOf(one.anomaly, { new: one.new, old: one.old, isCompared: true }, rows));

  const isCrowded = cases.length >= ANOMALIES_MAX;
  const staying = cases.filter((one) => convicted.includes(one) || !isDismissed(one, requests, isCrowded));
  const dismissed = [
    ...before.dismissed.map((one) => ({ ...one, ageMs: one.ageMs + elapsedMs })),
    ...cases.filter((one) => !staying.includes(one)).map(dismissal),
  ].filter((one) => one.ageMs <= restMs(one) + STREAK.ms);
  const open = staying.map(({ anomaly }) => anomaly);
  const room = isClosing ? 0 : ANOMALIES_MAX - open.length;
  const raised = raise(rows, { count: before.count, open: before.open, dismissed }, requests).slice(0, room);
  return {
    analysis: {
      count: before.count + raised.length,
      open: [...open, ...raised],
      dismissed: dismissed.filter((one) => !raised.some((other) => isSameCell(one, other))).slice(-DISMISSED_MAX),
    },
    harm: harms.sort(byUse)[0],
    inconclusive: staying.flatMap((one) => inconclusiveOf(one, rows) ?? []).sort(byUse),
    regressions: [...staying, ...raised.map((one) => caseOf(one, { all, rows, elapsedMs: 0, requests }))]
      .flatMap((one) => regressionOf(one, rows) ?? [])
      .sort(byUse),
    isOldBroken: [...new Set(before.open.map(({ type }) => type))].some((type) => isOldBroken(all, type)),
  };
}

/** Returns the counts that have raised an anomaly, beside the baseline. */
export function suspectedFinding(anomaly: OpenAnomaly, all: readonly TypedCounts[]): Finding {
  const rows = sumRows(all);
  return findingOf(anomaly, { new: anomaly.raised, old: baselineOf(anomaly, rows), isCompared: false }, rows);
}

/** Returns a finding for each process type that has crashed three times, and at more than twice the rate of the baseline. */
export function repeatedCrashes(all: readonly TypedCounts[]): Finding[] {
  const crashed = all.filter(({ counts }) => counts.processes !== undefined);
  return [...new Set(crashed.map(({ type }) => type))].flatMap((type) => {
    const sum = (name: "checks" | "crashes"): number =>
      crashed.filter((one) => one.type === type).reduce((total, { counts }) => total + counts.processes![name], 0);
    const cell = { type, route: ALL_ROUTES, unit: "checks", symptom: "failure" } as const;
    const own = { hits: sum("crashes"), callers: sum("checks") };
    const old = baselineOf(cell, sumRows(all));
    const isRepeated = own.hits >= CRASHES_MIN && rateOf(own) > RATE_FACTOR * rateOf(old);
    return isRepeated ? { ...cell, new: own, old, isCompared: false } : [];
  });
}

/** Any rise of failures counts. The other symptoms count only if most callers of the route have them. */
function isWorse(a: Proportion, b: Proportion, symptom: Symptom, limit: number): boolean {
  const isMany = a.hits >= 2 && (symptom === "failure" || rateOf(a) > 0.5);
  return isMany && rateOf(a) > RATE_FACTOR * rateOf(b) && pValue(a, b) < limit;
}

function isWorseThanBaseline(
  recent: Proportion,
  baseline: Proportion,
  { unit, symptom }: Pick<Finding, "unit" | "symptom">,
  limit: number,
): boolean {
  const presumed = symptom === "failure" ? PRESUMED_CALLERS[unit] : 0;
  return isWorse(recent, { hits: baseline.hits, callers: baseline.callers + presumed }, symptom, limit);
}

/** Neither a short burst nor one address can prove anything. */
function isProven(a: Pooled, b: Proportion, symptom: Symptom, limit: number): boolean {
  return secondCount(a) >= SECONDS_MIN && isWorse(trimmed(a), b, symptom, limit);
}

function raise(
  rows: ReadonlyMap<string, TypedRow>,
  { count, open, dismissed }: AnalysisState,
  requests: number,
): OpenAnomaly[] {
  const suspects = [...rows.values()].flatMap(({ type, route, unit, baseline, recent }) =>
    SYMPTOMS.flatMap((symptom) => {
      if (recent[symptom] === undefined) return [];
      const cell = { type, route, unit, symptom, raised: proportionOf(recent, symptom) };
      return isWorseThanBaseline(cell.raised, proportionOf(baseline, symptom), cell, ALPHA.suspect) ? cell : [];
    }),
  );
  // If there is no room for all, those of visitors go first, because one caller can raise any of the others.
  suspects.sort(
    (a, b) => Number(a.unit === "requests") - Number(b.unit === "requests") || b.raised.hits - a.raised.hits,
  );
  const fresh = suspects.flatMap((cell, at) => {
    const worse = suspects.slice(0, at).filter((one) => isSameCell({ ...one, route: cell.route }, cell));
    const last = dismissed.find((one) => isSameCell(one, cell));
    const isResting = last !== undefined && last.ageMs < restMs(last);
    if (worse.length >= SUSPECTED_CELLS || isResting || open.some((one) => isSameCell(one, cell))) return [];
    return { ...cell, last: last && { way: last.way, count: last.count } };
  });
  const start = { isUnconfirmed: true, ageMs: 0, freshHits: 0, idleMs: 0, requestsAtHit: requests };
  return fresh.map((one, at) => ({ ...one, ...start, id: count + at + 1 }));
}

function caseOf(
  before: OpenAnomaly,
  look: { all: readonly TypedCounts[]; rows: ReadonlyMap<string, TypedRow>; elapsedMs: number; requests: number },
): Case {
  const samples = poolEvidence(look.all, before);
  const { fresh } = samples;
  const baseline = baselineOf(before, look.rows);
  const idleness =
    fresh.hits > before.freshHits
      ? { idleMs: 0, requestsAtHit: look.requests }
      : { idleMs: before.idleMs + look.elapsedMs };
  // A busy route always has a few hits, which confirm nothing.
  const isConfirmed =
    RATE_FACTOR * rateOf(fresh) >= rateOf(before.raised) && rateOf(fresh) > RATE_FACTOR * rateOf(baseline);
  const isUnconfirmed =
    before.isUnconfirmed && !isConfirmed && !isWorseThanBaseline(fresh, baseline, before, ALPHA.confirm);
  const anomaly = {
    ...before,
    ...idleness,
    isUnconfirmed,
    ageMs: before.ageMs + look.elapsedMs,
    freshHits: fresh.hits,
  };
  return { ...samples, anomaly, baseline };
}

function baselineOf(cell: Omit<TypedAnomaly, "id">, rows: ReadonlyMap<string, TypedRow>): Proportion {
  const { baseline = { callers: 0 } } = rows.get(rowKey(cell)) ?? {};
  return proportionOf(baseline, cell.symptom);
}

/** @param isCrowded - whether further anomalies find no room. */
function isDismissed(one: Case, requests: number, isCrowded: boolean): boolean {
  const { anomaly, new: drawn, old } = one;
  const { raised, symptom, ageMs, idleMs, requestsAtHit } = anomaly;
  if (idleMs >= IDLE.ms && (isCrowded || requests - requestsAtHit >= IDLE.requests)) return true;
  if (ageMs < DISMISS_AFTER_MS[symptom === "slow" ? "slow" : "other"]) return false;
  const expected = rateOf(raised) * drawn.callers;
  const isEqual = expected >= EXPECTED_HITS.equal && old.callers > 0 && pValue(drawn, old) > ALPHA.dismiss;
  return isOver(one) || isEqual || (expected >= EXPECTED_HITS.plenty && ageMs >= INCONCLUSIVE_MS / 2);
}

/** Whether the fresh callers show that the trouble is over. */
function isOver({ anomaly, fresh, baseline }: Case): boolean {
  const expected = rateOf(anomaly.raised) * fresh.callers;
  const hasFallen = anomaly.isUnconfirmed === true || fresh.hits < expected / RATE_FACTOR;
  return expected >= EXPECTED_HITS.over && hasFallen && !isWorseThanBaseline(fresh, baseline, anomaly, ALPHA.confirm);
}

/** Whether the old version has the symptom about as often as the new one. */
function isShared({ fresh, old }: Samples): boolean {
  return old.hits >= 2 && RATE_FACTOR * rateOf(old) >= rateOf(fresh);
}

function dismissal(one: Case): DismissedAnomaly {
  const { id, type, route, unit, symptom, isUnconfirmed, last } = one.anomaly;
  const hasEnded = !isShared(one) && rateOf(one.new) < rateOf(one.anomaly.raised) / RATE_FACTOR && one.new.callers > 0;
  const way = isUnconfirmed ? "passing" : hasEnded ? "ended" : "undecided";
  return { id, type, route, unit, symptom, ageMs: 0, way, count: last?.way === way ? last.count + 1 : 1 };
}

function restMs({ way, count }: DismissedAnomaly): number {
  return way === "undecided" ? Math.min(REST_MS.first * 2 ** (count - 1), REST_MS.max) : 0;
}

function inconclusiveOf(one: Case, rows: ReadonlyMap<string, TypedRow>): InconclusiveFinding | undefined {
  const { anomaly, fresh, baseline } = one;
  const { unit, ageMs } = anomaly;
  const isConfirmed = isWorseThanBaseline(fresh, baseline, anomaly, ALPHA.confirm);
  // Harm that needs the full load disappears in each comparison, and comes back after it.
  const isRecurring = anomaly.last?.way === "ended" && anomaly.last.count >= STREAK.count;
  if (isShared(one) || !(isConfirmed || isRecurring)) return undefined;
  const others = withoutWorstAddress(fresh);
  const isCommon =
    unit === "visitors" && rateOf(others) > 0.5 && isWorseThanBaseline(others, baseline, anomaly, ALPHA.confirm);
  // While requests hang, so few are drawn that the old version's sample can stay too small for a conviction.
  const isNearlyProven = rateOf(one.new) > 0.5 && isProven(one.new, one.old, anomaly.symptom, ALPHA.confirm);
  const alwaysFails = rateOf(one.new) === 1 && secondCount(one.new) >= SECONDS_MIN && one.old.hits === 0;
  return {
    ...findingOf(anomaly, { new: isConfirmed ? fresh : anomaly.raised, old: baseline, isCompared: false }, rows),
    isLasting: isRecurring || ageMs >= INCONCLUSIVE_MS,
    hasReachedOld: isRecurring || one.old.callers > 0,
    isWidespread: isCommon || isNearlyProven || (unit === "requests" && alwaysFails),
  };
}

/** Slowness does not count, because only a comparison can tell it from a cold start. */
function regressionOf({ anomaly, fresh, baseline }: Case, rows: ReadonlyMap<string, TypedRow>): Regression | undefined {
  const latest = fresh.callers > 0 ? fresh : anomaly.raised;
  if (anomaly.unit === "checks" || anomaly.symptom === "slow" || rateOf(latest) <= 0.5) return undefined;
  const isConfirmed =
    secondCount(fresh) >= SECONDS_MIN && isWorseThanBaseline(trimmed(fresh), baseline, anomaly, ALPHA.confirm);
  return {
    ...findingOf(anomaly, { new: isConfirmed ? fresh : anomaly.raised, old: baseline, isCompared: false }, rows),
    isConfirmed,
  };
}

/** Single requests count only where there are hardly any visitors, because one caller can choose a route that only the new version serves. */
function isOldBroken(all: readonly TypedCounts[], type: string): boolean {
  const visitors = poolEvidence(all, { ...CONTROLS.visitors, type });
  const hasVisitors = visitors.old.callers + visitors.new.callers > 2 * SECONDS_MIN;
  const { old, new: drawn } = hasVisitors ? visitors : poolEvidence(all, { ...CONTROLS.requests, type });
  return rateOf(old) > 0.5 && isProven(old, drawn, "failure", ALPHA.confirm);
}

function findingOf(
  { type, route, unit, symptom }: TypedAnomaly,
  parts: Pick<Finding, "new" | "old" | "isCompared">,
  rows: ReadonlyMap<string, TypedRow>,
): Finding {
  const excess = ({ recent, baseline }: TypedRow): number =>
    (recent[symptom] ?? 0) - rateOf(proportionOf(baseline, symptom)) * recent.callers;
  const routes = [...rows.values()].filter((row) => row.type === type && row.unit === unit && row.route !== ALL_ROUTES);
  const [worst, second] = routes.filter((row) => excess(row) >= 1).sort((a, b) => excess(b) - excess(a));
  const plain = ({ hits, callers }: Proportion): Proportion => ({ hits, callers });
  return {
    type,
    route,
    unit,
    symptom,
    new: plain(parts.new),
    old: plain(parts.old),
    isCompared: parts.isCompared,
    worst:
      route === ALL_ROUTES && worst
        ? { route: worst.route, isAlone: !second || excess(worst) > RATE_FACTOR * excess(second) }
        : undefined,
  };
}

/** A person can act best on a named route, and on visitors. */
function byUse(a: Finding, b: Finding): number {
  const rank = ({ route, unit }: Finding): number => 2 * Number(route === ALL_ROUTES) + Number(unit !== "visitors");
  return rank(a) - rank(b) || b.new.hits - a.new.hits;
}
