// A bake as a pure function: from its record and one look at the counts to its next record. See packages/deploy/docs/judging.md.

import { ALL_ROUTES } from "@dister/supervisor/internal/reports";
import { type AnalysisState, anomaliesOf, NO_ANALYSIS } from "../judge/analysis.ts";
import { type Finding, judge, repeatedCrashes, suspectedFinding } from "../judge/judge.ts";
import { type Summary, summaryOf } from "../judge/summary.ts";
import type { TypedCounts } from "../judge/sums.ts";
import type { Application } from "../records/application.ts";
import { ALERTS_MAX, BAKE, type Bake, bakeMode, bakeTargetOf, OLD_PAGES_MS, type Verdict } from "../records/bake.ts";
import type { BakePolicy } from "../records/policy.ts";
import { judgedCounts } from "../records/report.ts";
import type { RolloutFailure } from "../records/rollout.ts";
import { type Head, shortNames } from "../records/version.ts";
import { failureOf } from "./findings.ts";

export interface BakeLook {
  /** The latest counts of all instances for the version. */
  readonly counts: readonly TypedCounts[];
  /** The whole milliseconds since the last step. */
  readonly elapsedMs: number;
  /** The milliseconds since this machine has first seen the bake. No token can change that, unlike the record. */
  readonly knownMs: number;
  readonly wallMs: number;
}

export interface BakeStep {
  readonly bake: Bake;
  /** Present if the bake is over. */
  readonly verdict: Verdict | undefined;
  /** Whether the instances, or a person, must learn of the new record at once. */
  readonly isNews: boolean;
}

/** Returns the record with which a bake begins, or undefined if there is nothing to do after the promotion. */
export function startBake(runId: string, policy: BakePolicy, analysis: AnalysisState): Bake | undefined {
  const formerUntilMs = hasOldPages(policy) ? OLD_PAGES_MS : 0;
  if (policy.mode === "off" && formerUntilMs === 0) return undefined;
  const open = analysis.open.filter(({ type }) => !policy.uncompared?.includes(type));
  const carried = policy.mode === "off" ? NO_ANALYSIS : { ...analysis, open };
  return { runId, elapsedMs: 0, requests: 0, formerUntilMs, analysis: carried, alerts: [] };
}

/** @param head - the head of the version that is baking. */
export function bakeStep(head: Head, before: Bake, look: BakeLook): BakeStep {
  const policy = head.bake!;
  const counts = policy.mode === "off" ? [] : look.counts;
  const names = shortNames(head.current, bakeTargetOf(head));
  const { analysis, harm, inconclusive, isOldBroken } = judge(
    before.analysis,
    counts,
    look.elapsedMs,
    isLongEnough(before),
  );
  const isFormerBroken = before.isFormerBroken ?? (isOldBroken ? true : undefined);
  const canRollBack = bakeMode(policy, before) === "rollback" && !isFormerBroken;
  const elapsedMs = before.elapsedMs + look.elapsedMs;

  const isJustBroken = isFormerBroken && !before.isFormerBroken;
  const suspected = isJustBroken ? before.analysis.open.map((one) => suspectedFinding(one, counts)) : [];
  const isFormerMissing = canRollBack && !inconclusive.some(({ hasReachedOld }) => hasReachedOld);
  const note = alertNote(names.old, { isFormerBroken, isFormerMissing });
  const undecided = [...suspected, ...inconclusive.filter(({ isLasting }) => isLasting)];
  const alerts = [...undecided, ...repeatedCrashes(counts)].flatMap((finding) => {
    const failure = failureOf(finding, counts, names);
    const reason = undecided.includes(finding) ? failure.reason + note : failure.reason;
    return isNewAlert(finding, failure, before.alerts) ? { ...failure, reason } : [];
  });
  // Visitors that a comparison has sent to the former version may have its pages.
  const hasCompared = canRollBack && isComparing(before.analysis) && !isComparing(analysis) && hasOldPages(policy);
  const bake: Bake = {
    runId: before.runId,
    elapsedMs,
    requests: Math.max(
      before.requests,
      counts.reduce((sum, one) => sum + one.counts.new.requests, 0),
    ),
    formerUntilMs: isFormerBroken ? 0 : hasCompared ? elapsedMs + OLD_PAGES_MS : before.formerUntilMs,
    analysis,
    isFormerBroken,
    alerts: [...before.alerts, ...alerts.slice(0, 1)],
  };

  const ended = { runId: before.runId, at: new Date(look.wallMs).toISOString(), alerts: bake.alerts };
  const isOverdue = Math.max(elapsedMs, look.knownMs) >= BAKE.maxMs;
  const isNews = visibleText(bake) !== visibleText(before);
  if (harm !== undefined && canRollBack && !isOverdue)
    return { bake, isNews, verdict: { ...ended, status: "rejected", failure: failureOf(harm, counts, names) } };
  const isOver = isOverdue || hasServed(bake, policy);
  return { bake, isNews, verdict: isOver ? { ...ended, status: "passed" } : undefined };
}

/** Returns what the proxies have counted so far for the version that is baking. */
export function bakeSummary({ bake, instances }: Application): Summary | undefined {
  return bake && summaryOf(judgedCounts(instances, bake.runId), bake.analysis);
}

/** Returns the end of an alert's text, which says why the version was not rolled back. */
function alertNote(former: string, facts: { isFormerBroken: true | undefined; isFormerMissing: boolean }): string {
  if (facts.isFormerBroken) return `. ${former} no longer works, so nothing was rolled back`;
  if (!facts.isFormerMissing) return "";
  return `. No visitor has reached ${former} for a comparison, so nothing was rolled back. If it cannot start, the log of dister run says why`;
}

function isComparing({ open }: AnalysisState): boolean {
  return open.some(({ isUnconfirmed }) => !isUnconfirmed);
}

function hasOldPages({ hasCookies, pages }: BakePolicy): boolean {
  return hasCookies && pages !== "none";
}

/** No further anomaly is raised then. Otherwise, the bursts of a busy site could keep old processes alive for the whole day. */
function isLongEnough({ elapsedMs, requests }: Bake): boolean {
  return elapsedMs >= BAKE.minMs && requests >= BAKE.requests;
}

function hasServed(bake: Bake, { mode }: BakePolicy): boolean {
  if (bake.elapsedMs < bake.formerUntilMs) return false;
  return mode === "off" || (isLongEnough(bake) && !isComparing(bake.analysis));
}

/** Each route raises one alert. The row of all routes adds nothing to an earlier alert. */
function isNewAlert({ route }: Finding, failure: RolloutFailure, alerts: readonly RolloutFailure[]): boolean {
  if (alerts.length >= (route === ALL_ROUTES ? 1 : ALERTS_MAX)) return false;
  return !alerts.some((alert) => alert.route === failure.route);
}

/** The parts of a record on which an instance or a person acts. */
function visibleText({ elapsedMs, formerUntilMs, analysis, isFormerBroken, alerts }: Bake): string {
  return JSON.stringify([
    elapsedMs < OLD_PAGES_MS,
    elapsedMs < formerUntilMs,
    anomaliesOf(analysis),
    isFormerBroken,
    alerts.length,
  ]);
}
