// The record of `dister exec --once`. A machine adds a claim, and the server that takes the write notes who has added it, and when.

import { integer, list, object, optional, parse, text } from "../json/shape.ts";

export interface ClaimedPeriod {
  readonly period: number;
  readonly machine: string;
  /** The name of the machine's token. Absent for a token that may write the whole key, as is `claimedMs`. */
  readonly claimer?: string | undefined;
  /** The time of the claim by the clock of a server, in milliseconds since 1970. */
  readonly claimedMs?: number | undefined;
}

/** Several periods are kept, so that a machine with a wrong clock neither repeats a period nor blocks later ones. */
const KEPT_COUNT = 20;
/** How long before its beginning a period can be claimed, because clocks differ. */
const EARLY_MS_MAX = 60_000;
const CLAIMS = list(
  object<ClaimedPeriod>({ period: integer(), machine: text, claimer: optional(text), claimedMs: optional(integer()) }),
  KEPT_COUNT,
);

/** Returns the claims in a record, the newest first. A missing or invalid record has none. */
export function parseClaims(json: unknown): readonly ClaimedPeriod[] {
  return parse(CLAIMS, json) ?? [];
}

/** Adds a claim. In a full record, the claimer with the most claims loses its oldest, so nobody can push out the latest of another. */
export function withClaim(claims: readonly ClaimedPeriod[], claim: ClaimedPeriod): readonly ClaimedPeriod[] {
  const all = [claim, ...claims];
  if (all.length <= KEPT_COUNT) return all;
  const counts = all.map(({ claimer }) => all.filter((other) => other.claimer === claimer).length);
  const dropped = counts.lastIndexOf(Math.max(...counts));
  return all.filter((_claim, at) => at !== dropped);
}

/** Whether a claim was made too long before its period. Such a claim does not count. */
export function isEarlyClaim({ period, claimedMs }: ClaimedPeriod, periodMs: number): boolean {
  return claimedMs !== undefined && claimedMs < period * periodMs - EARLY_MS_MAX;
}
