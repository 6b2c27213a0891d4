// Canary analysis: what follows from the counts of the proxies, while a canary and the old version share the requests.
// Everything here is a pure function. docs/internals/canary.md explains the test and its rules.

import { countText } from "@dister/model";
import { type CanaryComparison, latencyMs, type Tally } from "@dister/supervisor/reports";

/** Optional conditions that the canaries of a rollout must meet, in addition to not failing more often than the old version. */
export interface CanaryLimits {
  /** The change fails if the median latency of the canaries is more than this many times that of the old version. Above 1. */
  readonly maxSlowdown?: number | undefined;
  /** The rollout fails if its canaries get fewer requests than this, even after it has waited beyond the soak for more. */
  readonly minRequests?: number | undefined;
}

/**
 * The result of comparing a canary's requests with those of the old version. While it is `doubtful`, the rollout keeps observing
 * the canary.
 */
export type Verdict =
  | { readonly kind: "harmful"; readonly reason: string }
  | { readonly kind: "doubtful" | "harmless" };

/**
 * The most milliseconds for which a rollout keeps observing its canaries beyond the soak, while it is still doubtful whether they
 * fail more often than the old version.
 */
export const SOAK_EXTENSION_MS = 120_000;

/**
 * Thresholds for {@link evidenceOf}. If failures are independent, the probability that a harmless change ever reaches an evidence
 * of N is at most 1 / N.
 */
const EVIDENCE = { doubt: 2, strong: 20, proof: 5_000 };
/**
 * Kinds of replies that are not failures, but indicate a broken release if they make up most replies of the canary and few of the
 * old version.
 */
const SYMPTOMS = ["clientErrors", "unfinished"] as const;
/** How many replies with a symptom prove harm: `proof` at any time, `strong` at the end of an extended soak. */
const SYMPTOM_COUNTS = { proof: 10, strong: 5 };
const VERBS = { failures: "failed", clientErrors: "got a status of 4xx", unfinished: "got no complete reply" };
/** A median latency of this many times that of the old version, and at least this many milliseconds more, is worth a warning. */
const SLOWDOWN = { factor: 3, ms: 10 };
/** Replies that each version needs before their median latencies are compared. */
const LATENCY_REPLIES_MIN = 20;
/** The approximate number of failures that prove harm, at a canary that gets a quarter of the requests. */
const FAILURES_FOR_PROOF = 7;

/**
 * Returns the evidence of harm: how many times better a harmful change explains the failures than a harmless change. The test
 * stays valid however often this is read.
 */
export function evidenceOf({ sums }: CanaryComparison): number {
  return sums.reduce((total, sum) => total + Math.exp(sum), 0) / sums.length;
}

/**
 * Decides from the request counts of the canaries and the old version whether a change is harmful, harmless, or still doubtful.
 * @param overtimeMs - the time since the planned end of the observation period. While it is negative, the verdict is
 * never `harmless`.
 */
export function judge(comparison: CanaryComparison, overtimeMs: number, limits: CanaryLimits = {}): Verdict {
  const { canary, old, overdue } = comparison;
  const { maxSlowdown = Number.POSITIVE_INFINITY, minRequests = 0 } = limits;
  const harmful = (reason: string): Verdict => ({ kind: "harmful", reason });
  const evidence = evidenceOf(comparison);
  const isLastChance = overtimeMs >= SOAK_EXTENSION_MS;
  const isFailing = isMostlyAtCanary(comparison, ({ failures, requests }) => failures / requests);
  const symptom = SYMPTOMS.find((field) => isMostlyAtCanary(comparison, (tally) => tally[field] / repliesOf(tally)));

  if (evidence >= (isLastChance && isFailing ? EVIDENCE.strong : EVIDENCE.proof)) {
    return harmful(contrastText(comparison, "failures"));
  }
  if (symptom && Math.min(canary[symptom], repliesOf(old)) >= SYMPTOM_COUNTS[isLastChance ? "strong" : "proof"]) {
    const hint =
      symptom === "clientErrors" ? ". If the program keeps sessions in its memory, it needs --no-canary" : "";
    return harmful(contrastText(comparison, symptom) + hint);
  }
  if (overtimeMs < 0) return { kind: "doubtful" };

  const isSlow = (latencyMs(canary, 0.5) ?? 0) > maxSlowdown * (latencyMs(old, 0.5) ?? Number.POSITIVE_INFINITY);
  if (isSlow && Math.min(repliesOf(canary), repliesOf(old)) >= LATENCY_REPLIES_MIN) {
    return harmful(slowdownText(comparison));
  }
  const isTooFew = canary.requests < minRequests;
  const isDoubtful = evidence > EVIDENCE.doubt || overdue > 0 || isFailing || symptom || isSlow || isTooFew;
  if (isDoubtful && !isLastChance) return { kind: "doubtful" };
  if (!isTooFew) return { kind: "harmless" };
  return harmful(
    `the change got only ${countText(canary.requests, "request")}, and at least ${minRequests} are required`,
  );
}

/** Whether the counts prove harm already, before the soak has ended. */
export function isHarmful(comparison: CanaryComparison): boolean {
  return judge(comparison, -1).kind === "harmful";
}

/** Returns what the user should know about a comparison that has passed: clear differences, and too few requests. */
export function comparisonWarnings(comparison: CanaryComparison): string[] {
  const { canary, old } = comparison;
  const symptoms = SYMPTOMS.filter(
    (field) => canary[field] >= SYMPTOM_COUNTS.proof && canary[field] * old.requests > 4 * old[field] * canary.requests,
  );
  const [newMs = 0, oldMs = Number.POSITIVE_INFINITY] = [canary, old].map((tally) => latencyMs(tally, 0.5));
  const isSlow = newMs > Math.max(SLOWDOWN.factor * oldMs, oldMs + SLOWDOWN.ms);
  return [
    ...symptoms.map((field) => contrastText(comparison, field)),
    isSlow ? slowdownText(comparison) : undefined,
    doubtText(comparison),
  ].filter((text) => text !== undefined);
}

/** Says why a comparison that has passed proves little, or returns undefined if it had enough requests and left no doubt. */
function doubtText(comparison: CanaryComparison): string | undefined {
  const { requests, failures } = comparison.canary;
  if (evidenceOf(comparison) > EVIDENCE.strong || failures > requests / 2) {
    return `${contrastText(comparison, "failures")}; that is not enough evidence against the change, so the change passed`;
  }
  if (requests === 0) return "the change got no requests, so it was tested only by its health check";
  const percent = Math.ceil((100 * FAILURES_FOR_PROOF) / requests);
  if (percent <= 5) return undefined;
  const blindSpot = percent >= 100 ? "to judge it" : `to detect an error rate below ${percent}%`;
  return `the change passed with ${countText(requests, "request")}, too few ${blindSpot}`;
}

/** Returns {@link latencyMs} for people, such as `4.2 ms`, or `-` without replies. */
export function latencyText(tally: Tally, quantile: number): string {
  const ms = latencyMs(tally, quantile);
  return ms === undefined ? "-" : `${Number(ms.toPrecision(2)).toLocaleString("en-US")} ms`;
}

/** Whether something happens to most requests of the canary, and less than a quarter as often at the old version. */
function isMostlyAtCanary({ canary, old }: CanaryComparison, rateOf: (tally: Tally) => number): boolean {
  return rateOf(canary) > 0.5 && (rateOf(old) || 0) < rateOf(canary) / 4;
}

function contrastText({ canary, old }: CanaryComparison, field: keyof typeof VERBS): string {
  const part = (tally: Tally): string =>
    [tally[field], tally.requests].map((one) => one.toLocaleString("en-US")).join(" of ");
  return `${part(canary)} requests ${VERBS[field]} with the change, ${part(old)} without it`;
}

function slowdownText({ canary, old }: CanaryComparison): string {
  return `the median latency is ${latencyText(canary, 0.5)} with the change, and ${latencyText(old, 0.5)} without it`;
}

function repliesOf({ requests, failures }: Tally): number {
  return requests - failures;
}
