// The records of a bake: its policy in the head, its progress, and its verdict. See packages/deploy/docs/judging.md.
// A machine's token can write the last two, so nothing in them can name a version, or change the policy.

import { integer, list, object, oneOf, optional, parse, text, time } from "@dister/model/shape";
import { ANALYSIS_STATE, type AnalysisState } from "../judge/analysis.ts";
import type { BakePolicy } from "./policy.ts";
import { FAILURE, type RolloutFailure } from "./rollout.ts";
import { type Head, rollbackTo, type Version } from "./version.ts";

/** A bake that is running. Its key exists from the promotion until the verdict, or until the next head. */
export interface Bake {
  /** The `runId` of the version. */
  readonly runId: string;
  /** For how long an instance has judged the version, in milliseconds. It is written about once a minute. */
  readonly elapsedMs: number;
  /** The requests that the version has answered so far. */
  readonly requests: number;
  /** The value of `elapsedMs` until which processes of the former version stay for their pages. */
  readonly formerUntilMs: number;
  readonly analysis: AnalysisState;
  /** The former version has failed in a comparison, so nothing is compared or rolled back any more. */
  readonly isFormerBroken?: true | undefined;
  /** What looks wrong, and could not be decided. */
  readonly alerts: readonly RolloutFailure[];
}

/** How a bake has ended. Its key is written once. */
export interface Verdict extends Pick<Bake, "runId" | "alerts"> {
  readonly status: "passed" | "rejected";
  /** ISO 8601, by the clock of the machine that has judged. */
  readonly at: string;
  /** Why the version was rejected. */
  readonly failure?: RolloutFailure | undefined;
}

/** A bake lasts at least this long and for this many requests, and at most `maxMs`. */
export const BAKE = { minMs: 900_000, requests: 3_000, maxMs: 86_400_000 };
/** For how long a page can still call the version that has served it, in milliseconds. */
export const OLD_PAGES_MS = 600_000;
export const ALERTS_MAX = 5;
/** The author of a version that an automatic rollback has made. */
const JUDGE = "bake";

const ALERTS = list(FAILURE, ALERTS_MAX);

const PROGRESS = object<Bake>({
  runId: text,
  elapsedMs: integer(),
  requests: integer(),
  formerUntilMs: integer(),
  analysis: ANALYSIS_STATE,
  isFormerBroken: optional(oneOf(true)),
  alerts: ALERTS,
});

const VERDICT = object<Verdict>({
  runId: text,
  status: oneOf("passed", "rejected"),
  at: time,
  failure: optional(FAILURE),
  alerts: ALERTS,
});

export const parseBake = (json: unknown): Bake | undefined => parse(PROGRESS, json);
export const parseVerdict = (json: unknown): Verdict | undefined => parse(VERDICT, json);

/** Returns the mode that a bake has at present. */
export function bakeMode(
  { mode, isFormerFinal }: BakePolicy,
  { elapsedMs, formerUntilMs }: Pick<Bake, "elapsedMs" | "formerUntilMs">,
): BakePolicy["mode"] {
  return mode === "rollback" && isFormerFinal && elapsedMs >= formerUntilMs ? "warn" : mode;
}

/** Returns the version with which the bake of a head compares, if the head contains it. */
export function bakeTargetOf({ bake, bakeTarget, previous }: Head): Version | undefined {
  const target = bakeTarget ?? previous;
  return target?.runId === bake?.formerId ? target : undefined;
}

/**
 * Returns the head that an automatic rollback amounts to: a rollback by one step. Every reader derives it in the same way, and the next change
 * stores it. Undefined if the policy allows no automatic rollback.
 */
export function headAfterAutoRollback(head: Head, { at, failure }: Verdict): Head | undefined {
  const previous = bakeTargetOf(head);
  const { current, bake: policy, history, revision, supersedes, purgedBelow } = head;
  if (policy?.mode !== "rollback" || previous === undefined) return undefined;
  const stamp = { number: current.number + 1, author: JUDGE, at, message: failure?.reason };
  const restored: Version = { ...rollbackTo(previous, stamp), isAutoRollback: true };
  return { history, revision: revision + 1, supersedes, purgedBelow, current: restored, isRolledBack: true };
}
