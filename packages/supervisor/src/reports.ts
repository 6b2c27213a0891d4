/** The types of what a supervisor reports, with their validators. This entry also works in a browser. */
export { type CanaryComparison, COMPARISON, latencyMs, sumComparisons, type Tally } from "./core/comparison.ts";
export {
  OUTPUT,
  OUTPUT_LIMITS,
  PROCESSES,
  type ProcessReport,
  type ProcessState,
  START_HINT,
  type StartHint,
} from "./core/process-report.ts";
export type { TrialStep } from "./core/versions.ts";
