// The records of a probation: its terms in the head, its progress, and its verdict. See docs/internals/judging.md.
// A machine's token can write the last two, so nothing in them can name a version, or change the terms.

import { integer, list, object, oneOf, optional, parse, text, time } from "@dister/model/shape";
import { INQUIRY, type Inquiry } from "../judge/inquiry.ts";
import { FAILURE, type RolloutFailure } from "./rollout.ts";
import type { ProbationTerms } from "./terms.ts";
import type { Head, Version } from "./version.ts";

/** A probation that is running. Its key exists from the commit until the verdict, or until the next head. */
export interface Probation {
  /** The `runId` of the version. */
  readonly runId: string;
  /** For how long an instance has judged the version, in milliseconds. It is written about once a minute. */
  readonly elapsedMs: number;
  /** The requests that the version has answered so far. */
  readonly requests: number;
  /** The value of `elapsedMs` until which processes of the former version stay for their pages. */
  readonly formerUntilMs: number;
  readonly inquiry: Inquiry;
  /** The former version has failed in a comparison, so nothing is compared or undone any more. */
  readonly isFormerBroken?: true | undefined;
  /** What looks wrong, and could not be decided. */
  readonly alarms: readonly RolloutFailure[];
}

/** How a probation has ended. Its key is written once. */
export interface Verdict extends Pick<Probation, "runId" | "alarms"> {
  readonly status: "passed" | "rejected";
  /** ISO 8601, by the clock of the machine that has judged. */
  readonly at: string;
  /** Why the version was rejected. */
  readonly failure?: RolloutFailure | undefined;
}

/** A probation lasts at least this long and for this many requests, and at most `maxMs`. */
export const PROBATION = { minMs: 900_000, requests: 3_000, maxMs: 86_400_000 };
/** For how long a page can still call the version that has served it, in milliseconds. */
export const OLD_PAGES_MS = 600_000;
export const ALARMS_MAX = 5;
/** The author of a version that a rejection has made. */
const JUDGE = "probation";

const ALARMS = list(FAILURE, ALARMS_MAX);

const PROGRESS = object<Probation>({
  runId: text,
  elapsedMs: integer(),
  requests: integer(),
  formerUntilMs: integer(),
  inquiry: INQUIRY,
  isFormerBroken: optional(oneOf(true)),
  alarms: ALARMS,
});

const VERDICT = object<Verdict>({
  runId: text,
  status: oneOf("passed", "rejected"),
  at: time,
  failure: optional(FAILURE),
  alarms: ALARMS,
});

export const parseProbation = (json: unknown): Probation | undefined => parse(PROGRESS, json);
export const parseVerdict = (json: unknown): Verdict | undefined => parse(VERDICT, json);

/** Returns the mode that a probation has at present. */
export function probationMode(
  { mode, isFormerFinal }: ProbationTerms,
  { elapsedMs, formerUntilMs }: Pick<Probation, "elapsedMs" | "formerUntilMs">,
): ProbationTerms["mode"] {
  return mode === "undo" && isFormerFinal && elapsedMs >= formerUntilMs ? "warn" : mode;
}

/**
 * Returns the head that a rejection amounts to: a rollback by one step. Every reader derives it in the same way, and the next change
 * stores it. Undefined if the terms allow no rejection.
 */
export function headAfterRejection(head: Head, { at, failure }: Verdict): Head | undefined {
  const { current, previous, probation: terms, history, revision, supersedes, purgedBelow } = head;
  if (terms?.mode !== "undo" || previous?.runId !== terms.formerId) return undefined;
  const restored: Version = {
    ...previous,
    number: current.number + 1,
    kind: "rollback",
    restores: previous.number,
    author: JUDGE,
    at,
    message: failure?.reason,
    isRejection: true,
  };
  return { history, revision: revision + 1, supersedes, purgedBelow, current: restored, isUndone: true };
}
