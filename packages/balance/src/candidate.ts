import { DisterError } from "@dister/types";

/** An object to choose from. Only `weight` and `alive` are required; some policies use the other fields. */
export interface Candidate {
  /** Share of the picks: an integer from 0 to {@link WEIGHT_MAX}; 0 is never chosen. */
  readonly weight: number;
  /** False: never chosen. */
  readonly alive: boolean;
  /**
   * If set, the candidate is never chosen even though it is alive. The text is the reason that `explain` shows, such as
   * `draining`.
   */
  readonly excluded?: string | undefined;
  /** For slow start: when it became healthy, by the balancer's clock. Omitted: long ago. */
  readonly healthySinceMs?: number | undefined;
  /** For policy `first`: tags to match with `tagOrder`. */
  readonly tags?: readonly string[] | undefined;
}

/** The largest weight. The sum of any list of such weights is exact in a double. */
export const WEIGHT_MAX = 1_000_000;

/** Returns why a candidate is not eligible, or null if it is. Of several reasons, it returns the first that it checks. */
export function exclusionOf(candidate: Candidate): string | null {
  if (!candidate.alive) return "dead";
  if (candidate.excluded !== undefined) return candidate.excluded;
  return candidate.weight === 0 ? "weight 0" : null;
}

/**
 * Checks all fields, also those of excluded candidates, so that a wrong list fails at once.
 * @throws DisterError `DISTER_ERR_INVALID` naming the field, for example `candidates.2.weight`.
 */
export function checkCandidate({ weight, healthySinceMs, excluded }: Candidate, place: number | string): void {
  const field = `candidates.${place}`;
  if (!Number.isSafeInteger(weight) || weight < 0 || weight > WEIGHT_MAX) {
    throw invalid(`${field}.weight`, weight, `an integer from 0 to ${WEIGHT_MAX}`);
  }
  if (healthySinceMs !== undefined && !Number.isFinite(healthySinceMs)) {
    throw invalid(`${field}.healthySinceMs`, healthySinceMs, "a finite number of milliseconds");
  }
  if (excluded !== undefined && typeof excluded !== "string") {
    throw invalid(`${field}.excluded`, excluded, "a reason as text, or undefined");
  }
}

/** Returns the error for a wrong argument. It quotes numbers and short texts, and shows only the type of other values. */
export function invalid(field: string, got: unknown, allowed: string): DisterError {
  const printable = typeof got === "number" || (typeof got === "string" && got.length <= 80);
  const shown = got === undefined ? "nothing" : printable ? got : typeof got;
  return new DisterError("DISTER_ERR_INVALID", { field, got: shown, allowed });
}
