// A probation as a pure function: from its record and one look at the counts to its next record. See docs/internals/judging.md.

import { ALL_ROUTES } from "@dister/supervisor/reports";
import { type Inquiry, NO_INQUIRY, suspicionsOf } from "../judge/inquiry.ts";
import { type Finding, judge, suspectedFinding } from "../judge/judge.ts";
import { type Summary, summaryOf } from "../judge/summary.ts";
import type { TypedCounts } from "../judge/sums.ts";
import type { Application } from "../records/application.ts";
import {
  ALARMS_MAX,
  OLD_PAGES_MS,
  PROBATION,
  type Probation,
  probationMode,
  type Verdict,
} from "../records/probation.ts";
import { judgedCounts } from "../records/report.ts";
import type { RolloutFailure } from "../records/rollout.ts";
import type { ProbationTerms } from "../records/terms.ts";
import { type Head, shortNames } from "../records/version.ts";
import { failureOf } from "./findings.ts";

export interface ProbationLook {
  /** The latest counts of all instances for the version. */
  readonly counts: readonly TypedCounts[];
  /** The whole milliseconds since the last step. */
  readonly elapsedMs: number;
  /** The milliseconds since this machine has first seen the probation. No token can change that, unlike the record. */
  readonly knownMs: number;
  readonly wallMs: number;
}

export interface ProbationStep {
  readonly probation: Probation;
  /** Present if the probation is over. */
  readonly verdict: Verdict | undefined;
  /** Whether the instances, or a person, must learn of the new record at once. */
  readonly isNews: boolean;
}

/** Returns the record with which a probation begins, or undefined if there is nothing to do after the commit. */
export function startProbation(runId: string, terms: ProbationTerms, inquiry: Inquiry): Probation | undefined {
  const formerUntilMs = hasOldPages(terms) ? OLD_PAGES_MS : 0;
  if (terms.mode === "off" && formerUntilMs === 0) return undefined;
  const carried = terms.mode === "off" ? NO_INQUIRY : inquiry;
  return { runId, elapsedMs: 0, requests: 0, formerUntilMs, inquiry: carried, alarms: [] };
}

/** @param head - the head of the version on probation. */
export function probationStep(head: Head, before: Probation, look: ProbationLook): ProbationStep {
  const terms = head.probation!;
  const counts = terms.mode === "off" ? [] : look.counts;
  const names = shortNames(head.current, head.previous?.runId === terms.formerId ? head.previous : undefined);
  const { inquiry, harm, doubts, isOldBroken } = judge(before.inquiry, counts, look.elapsedMs, isLongEnough(before));
  const isFormerBroken = before.isFormerBroken ?? (isOldBroken ? true : undefined);
  const canUndo = probationMode(terms, before) === "undo" && !isFormerBroken;
  const elapsedMs = before.elapsedMs + look.elapsedMs;

  const isJustBroken = isFormerBroken && !before.isFormerBroken;
  const suspected = isJustBroken ? before.inquiry.open.map((one) => suspectedFinding(one, counts)) : [];
  const alarm = [...suspected, ...doubts.filter(({ isLasting }) => isLasting)]
    .map((finding) => ({ finding, failure: failureOf(finding, counts, names) }))
    .find(({ finding, failure }) => isNewAlarm(finding, failure, before.alarms))?.failure;
  const isFormerMissing = canUndo && !doubts.some(({ hasReachedOld }) => hasReachedOld);
  const note = alarmNote(names.old, { isFormerBroken, isFormerMissing });
  // Visitors that a comparison has sent to the former version may have its pages.
  const hasCompared = canUndo && isComparing(before.inquiry) && !isComparing(inquiry) && hasOldPages(terms);
  const probation: Probation = {
    runId: before.runId,
    elapsedMs,
    requests: Math.max(
      before.requests,
      counts.reduce((sum, one) => sum + one.counts.new.requests, 0),
    ),
    formerUntilMs: isFormerBroken ? 0 : hasCompared ? elapsedMs + OLD_PAGES_MS : before.formerUntilMs,
    inquiry,
    isFormerBroken,
    alarms: alarm === undefined ? before.alarms : [...before.alarms, { ...alarm, reason: alarm.reason + note }],
  };

  const ended = { runId: before.runId, at: new Date(look.wallMs).toISOString(), alarms: probation.alarms };
  const isOverdue = Math.max(elapsedMs, look.knownMs) >= PROBATION.maxMs;
  const isNews = visibleText(probation) !== visibleText(before);
  if (harm !== undefined && canUndo && !isOverdue)
    return { probation, isNews, verdict: { ...ended, status: "rejected", failure: failureOf(harm, counts, names) } };
  const isOver = isOverdue || hasServed(probation, terms);
  return { probation, isNews, verdict: isOver ? { ...ended, status: "passed" } : undefined };
}

/** Returns what the proxies have counted so far for the version on probation. */
export function probationSummary({ probation, instances }: Application): Summary | undefined {
  return probation && summaryOf(judgedCounts(instances, probation.runId), probation.inquiry);
}

/** Returns the end of an alarm's text, which says why the version was not undone. */
function alarmNote(former: string, facts: { isFormerBroken: true | undefined; isFormerMissing: boolean }): string {
  if (facts.isFormerBroken) return `. ${former} no longer works, so nothing was undone`;
  if (!facts.isFormerMissing) return "";
  return `. No visitor has reached ${former} for a comparison, so nothing was undone. If it cannot start, the log of dister run says why`;
}

function isComparing({ open }: Inquiry): boolean {
  return open.some(({ isUnconfirmed }) => !isUnconfirmed);
}

function hasOldPages({ hasCookies, pages }: ProbationTerms): boolean {
  return hasCookies && pages !== "none";
}

/** No further suspicion is raised then. Otherwise, the bursts of a busy site could keep old processes alive for the whole day. */
function isLongEnough({ elapsedMs, requests }: Probation): boolean {
  return elapsedMs >= PROBATION.minMs && requests >= PROBATION.requests;
}

function hasServed(probation: Probation, { mode }: ProbationTerms): boolean {
  if (probation.elapsedMs < probation.formerUntilMs) return false;
  return mode === "off" || (isLongEnough(probation) && !isComparing(probation.inquiry));
}

/** Each route raises one alarm. The row of all routes adds nothing to an earlier alarm. */
function isNewAlarm({ route }: Finding, failure: RolloutFailure, alarms: readonly RolloutFailure[]): boolean {
  if (alarms.length >= (route === ALL_ROUTES ? 1 : ALARMS_MAX)) return false;
  return !alarms.some((alarm) => alarm.route === failure.route);
}

/** The parts of a record on which an instance or a person acts. */
function visibleText({ elapsedMs, formerUntilMs, inquiry, isFormerBroken, alarms }: Probation): string {
  return JSON.stringify([
    elapsedMs < OLD_PAGES_MS,
    elapsedMs < formerUntilMs,
    suspicionsOf(inquiry),
    isFormerBroken,
    alarms.length,
  ]);
}
