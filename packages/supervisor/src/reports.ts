/** The types of what a supervisor reports, with their validators. This entry also works in a browser. */
export {
  ALL_ROUTES,
  ANOMALIES_MAX,
  ANOMALY_FIELDS,
  type Anomaly,
  addressOf,
  addTallies,
  CONTROLS,
  type Evidence,
  type Hit,
  type JudgedCounts,
  ROUTE,
  ROUTES_MAX,
  type Row,
  type Sample,
  SYMPTOMS,
  type Symptom,
  type Tally,
  TOTALS,
  type Totals,
  TRAFFIC,
  type TrafficReport,
  type Unit,
} from "./core/counts.ts";
export { FETCH_OUTPUT, type FetchOutput } from "./core/fetch-output.ts";
export {
  OUTPUT,
  OUTPUT_LIMITS,
  PROCESSES,
  type ProcessReport,
  START_HINT,
  type StartHint,
} from "./core/process-report.ts";
export { type Strategy, usesCommit } from "./core/program.ts";
export { isRoutePattern } from "./core/route-pattern.ts";
export type { TrialStep } from "./core/versions.ts";
