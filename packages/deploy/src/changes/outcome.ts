// Whether a command has done what was asked. docs/deploys/exit-codes.md says what `success` promises for each command.

import type { Following } from "../rollout/convergence.ts";
import type { RollbackPlan } from "./rollback.ts";

/**
 * - `success`: the user has what they asked for.
 * - `behind`: the change is stored, but an instance has not followed it.
 * - `unchanged`: a rollback has found nothing to roll back.
 */
export type Outcome = "success" | "behind" | "unchanged";

/** Returns the outcome of an operation that has not thrown. @param rollback - the plan, if the operation is a rollback. */
export function outcomeOf(following: Following | undefined, rollback?: RollbackPlan): Outcome {
  if (following !== undefined && following.behind.length > 0) return "behind";
  return rollback !== undefined && (rollback.version ?? rollback.aborts) === undefined ? "unchanged" : "success";
}
