import {
  checkArray,
  checkBoolean,
  checkInteger,
  checkObject,
  checkString,
  invalidArgument,
} from "@dister/types/internal/arguments";

/**
 * An object to choose from. A balancer reads only its optional fields `weight`, `alive`, `excluded`, `healthySinceMs`,
 * `tags`, and `zone`.
 */
export type Candidate = object & CandidateFields;

/** Identifies a candidate. A number is the same id as its decimal text. */
export type CandidateId = string | number;

interface CandidateFields {
  /** Share of the picks: an integer from 0 to {@link WEIGHT_MAX}; 0 is never chosen. Default: 1. */
  readonly weight?: number | undefined;
  /** False: never chosen. Default: true. */
  readonly alive?: boolean | undefined;
  /**
   * If set, the candidate is never chosen even though it is alive. The text is the reason that `explain` shows, such as
   * `draining`.
   */
  readonly excluded?: string | undefined;
  /** For slow start: when it became healthy, by the balancer's clock. Omitted: long ago. */
  readonly healthySinceMs?: number | undefined;
  /** For policy `first`: tags to match with `tagOrder`. */
  readonly tags?: readonly string[] | undefined;
  /** The name of its zone. Only a balancer with the option `zone` reads it, and requires a string or undefined. */
  readonly zone?: unknown;
}

/** The largest weight. The sum of any list of such weights is exact in a double. */
export const WEIGHT_MAX = 1_000_000;

/** Returns why a candidate is not eligible, or null if it is. Of several reasons, it returns the first that it checks. */
export function exclusionOf(candidate: Candidate): string | null {
  if (candidate.alive === false) return "dead";
  if (candidate.excluded !== undefined) return candidate.excluded;
  return candidate.weight === 0 ? "weight 0" : null;
}

/**
 * Checks all fields, also those of excluded candidates, so that a wrong list fails at once.
 * @throws DisterError `DISTER_ERR_INVALID` naming the field, for example `candidates.2.weight`.
 */
export function checkCandidate(candidate: Candidate, place: CandidateId): void {
  const field = `candidates.${place}`;
  checkObject(field, candidate);
  const { weight, alive, healthySinceMs, excluded, tags } = candidate;
  if (weight !== undefined) checkInteger(`${field}.weight`, weight, 0, WEIGHT_MAX);
  if (alive !== undefined) checkBoolean(`${field}.alive`, alive);
  if (healthySinceMs !== undefined) checkFinite(`${field}.healthySinceMs`, healthySinceMs);
  if (excluded !== undefined) checkString(`${field}.excluded`, excluded, 0);
  if (tags !== undefined) checkTags(`${field}.tags`, tags);
}

export function checkTags(field: string, tags: readonly string[]): void {
  checkArray(field, tags);
  for (const tag of tags) if (typeof tag !== "string") throw invalidArgument(field, tag, "only strings in the array");
}

export function checkFinite(field: string, value: number): void {
  if (!Number.isFinite(value)) throw invalidArgument(field, value, "a finite number");
}

/** Returns an id as text, which is what the hash reads. */
export function idText(field: string, id: CandidateId): string {
  if (typeof id === "string") return id;
  if (Number.isFinite(id)) return String(id);
  throw invalidArgument(field, id, "a string or a finite number");
}
