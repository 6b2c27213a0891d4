// Turns a trial or a probation into what the supervisor and the proxy of one process type need. All pure.

import type { Judging } from "@dister/supervisor";
import type { Suspicion, TrialStep } from "@dister/supervisor/reports";
import { suspicionsOf, type TypedSuspicion } from "../judge/inquiry.ts";
import { OLD_PAGES_MS, type Probation, probationMode } from "../records/probation.ts";
import type { Trial } from "../records/rollout.ts";
import type { ProbationTerms, Terms } from "../records/terms.ts";

/** Returns undefined if the trial has no canaries. */
export function trialJudging({ version, judging }: Trial, step: TrialStep, type: string): Judging | undefined {
  if (judging === undefined) return undefined;
  return {
    ...rulesOf(judging),
    id: version.runId,
    hasPreview: judging.hasPreview,
    canCompare: true,
    isMarking: step !== "fetch",
    unmarkedPages: judging.pages === "most" ? "old" : undefined,
    suspicions: ownSuspicions(judging.suspicions, type),
  };
}

/** @returns also what the former version is needed for: `pages` that it has served, a `comparison`, which may start it, or nothing. */
export function probationJudging(
  terms: ProbationTerms,
  { runId, elapsedMs, formerUntilMs, inquiry, isFormerBroken }: Probation,
  type: string,
): { judging: Judging; need: "pages" | "comparison" | undefined } {
  const suspicions = ownSuspicions(suspicionsOf(inquiry), type);
  const canCompare = probationMode(terms, { elapsedMs, formerUntilMs }) === "undo" && !isFormerBroken;
  const hasOldPages = elapsedMs < Math.min(OLD_PAGES_MS, formerUntilMs);
  const judging: Judging = {
    ...rulesOf(terms),
    id: runId,
    hasPreview: false,
    canCompare,
    isMarking: hasOldPages,
    unmarkedPages: terms.pages !== "most" ? undefined : hasOldPages ? "old" : "new",
    suspicions,
  };
  const isCompared = canCompare && suspicions.some(({ isUnconfirmed }) => !isUnconfirmed);
  return {
    judging,
    need: isCompared && !terms.isFormerFinal ? "comparison" : elapsedMs < formerUntilMs ? "pages" : undefined,
  };
}

function rulesOf({ replyTimeoutMs, failOn, expect, hasCookies }: Terms) {
  return { replyTimeoutMs, failOn, expect, hasCookies };
}

function ownSuspicions(all: readonly TypedSuspicion[], type: string): Suspicion[] {
  return all.filter((one) => one.type === type);
}
