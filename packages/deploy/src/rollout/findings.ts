import { ALL_ROUTES } from "@dister/supervisor/internal/reports";
import type { Finding } from "../judge/judge.ts";
import { findingText, type Names } from "../judge/summary.ts";
import type { TypedCounts } from "../judge/sums.ts";
import type { AnalysisPolicy } from "../records/policy.ts";
import type { RolloutFailure } from "../records/rollout.ts";

/** The program counts as the source of the site's pages if at least this fraction of the browsers that call it have loaded one. */
const PAGE_SHARE = 0.25;

/** Puts a finding into words, with the last lines of the process that has failed most. */
export function failureOf(finding: Finding, all: readonly TypedCounts[], names: Names): RolloutFailure {
  const withOutput = all.filter(({ type, counts }) => type === finding.type && counts.output?.length);
  const [worst] = withOutput.sort((a, b) => b.counts.new.errors - a.counts.new.errors);
  return {
    reason: findingText(finding, names),
    route: finding.route !== ALL_ROUTES ? finding.route : finding.worst?.isAlone ? finding.worst.route : undefined,
    output: worst?.counts.output,
  };
}

/** Returns how many of the browsers that call a program have got their page from it. */
export function pagesOf(all: readonly TypedCounts[]): AnalysisPolicy["pages"] {
  const loading = all.reduce((sum, { counts }) => sum + counts.pageVisitors, 0);
  const calling = all.reduce((sum, { counts }) => sum + counts.callingVisitors, 0);
  return loading === 0 ? "none" : loading >= PAGE_SHARE * calling ? "most" : "some";
}
