// Turns a trial or a bake into what the supervisor and the proxy of one process type need. All pure.

import type { Judging } from "@dister/supervisor";
import type { Anomaly, TrialStep } from "@dister/supervisor/internal/reports";
import { anomaliesOf, type TypedAnomaly } from "../judge/analysis.ts";
import { type Bake, bakeMode, OLD_PAGES_MS } from "../records/bake.ts";
import type { AnalysisPolicy, BakePolicy } from "../records/policy.ts";
import type { Trial } from "../records/rollout.ts";
import { DEFAULT_RESPONSE_TIMEOUT_MS } from "../rollout/plan.ts";

const ONLY_COUNTING = {
  hasCookies: false,
  hasPreview: false,
  canCompare: false,
  isMarking: false,
  unmarkedPages: undefined,
};

/** Counts a failed version that stays apart from the baseline, so that the next version must still meet the earlier standard. */
export function failedJudging(runId: string): Judging {
  return {
    ...ONLY_COUNTING,
    id: runId,
    isPromoted: true,
    responseTimeoutMs: DEFAULT_RESPONSE_TIMEOUT_MS,
    failOn: [],
    expect: [],
    anomalies: [],
  };
}

/** Returns undefined if no requests are judged. */
export function trialJudging({ version, judging }: Trial, step: TrialStep, type: string): Judging | undefined {
  if (judging === undefined) return undefined;
  const anomalies = ownAnomalies(judging.anomalies, type);
  const common = { ...rulesOf(judging), id: version.runId, isPromoted: false, anomalies };
  if (judging.uncompared?.includes(type)) return { ...common, ...ONLY_COUNTING };
  return {
    ...common,
    hasPreview: judging.hasPreview,
    canCompare: true,
    isMarking: step !== "fetch",
    unmarkedPages: judging.pages === "most" ? "old" : undefined,
  };
}

/** @returns also what the former version is needed for: `pages` that it has served, a `comparison`, which may start it, or nothing. */
export function bakeJudging(
  policy: BakePolicy,
  { runId, elapsedMs, formerUntilMs, analysis, isFormerBroken }: Bake,
  type: string,
): { judging: Judging; need: "pages" | "comparison" | undefined } {
  const anomalies = ownAnomalies(anomaliesOf(analysis), type);
  const canCompare = bakeMode(policy, { elapsedMs, formerUntilMs }) === "rollback" && !isFormerBroken;
  const hasOldPages = elapsedMs < Math.min(OLD_PAGES_MS, formerUntilMs);
  const judging: Judging = {
    ...rulesOf(policy),
    id: runId,
    isPromoted: true,
    hasPreview: false,
    canCompare,
    isMarking: hasOldPages,
    unmarkedPages: policy.pages !== "most" ? undefined : hasOldPages ? "old" : "new",
    anomalies,
  };
  const isCompared = canCompare && anomalies.some(({ isUnconfirmed }) => !isUnconfirmed);
  return {
    judging,
    need: isCompared && !policy.isFormerFinal ? "comparison" : elapsedMs < formerUntilMs ? "pages" : undefined,
  };
}

function rulesOf({ responseTimeoutMs, failOn, expect, hasCookies }: AnalysisPolicy) {
  return { responseTimeoutMs, failOn, expect, hasCookies };
}

function ownAnomalies(all: readonly TypedAnomaly[], type: string): Anomaly[] {
  return all.filter((one) => one.type === type);
}
