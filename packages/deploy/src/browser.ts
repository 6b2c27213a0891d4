/** Reads applications, and rolls them back. This entry also works in a browser, and loads nothing large. */

export type { ProcessReport, Totals, TrafficReport, TrialStep } from "@dister/supervisor/internal/reports";
export { accept, awaitBake, type WaitOptions } from "./changes/accept.ts";
export { outcomeOf } from "./changes/outcome.ts";
export { purge } from "./changes/purge.ts";
export {
  type Decision,
  differencesOf,
  reconcile,
} from "./changes/reconcile.ts";
export {
  abortRollout,
  type RollbackOptions,
  type RollbackPlan,
  type RollbackResult,
  rollback,
} from "./changes/rollback.ts";
export type { Destination } from "./changes/rollback-target.ts";
export { scale } from "./changes/scale.ts";
export { proportionText, type RouteSummary, type Summary, summaryOf } from "./judge/summary.ts";
export { type Activity, activityOf } from "./records/activity.ts";
export {
  type Application,
  applicationOf,
  applicationProblem,
  awaitsJob,
  deployStateOf,
  isSupervised,
  type RunningInstance,
  readApplication,
  releaseJobOf,
} from "./records/application.ts";
export { BAKE, type Bake, bakeMode, OLD_PAGES_MS, type Verdict } from "./records/bake.ts";
export {
  type HistoryEntry,
  historyOf,
  type Lists,
  listsOf,
  readWithLists,
} from "./records/history.ts";
export type { BakePolicy } from "./records/policy.ts";
export { addedProblems, namesText, type Problem, problemsOf } from "./records/problems.ts";
export { DEFAULT_RELEASE_TIMEOUT_MS, jobText, type ReleaseJob } from "./records/release-job.ts";
export { withoutRepeats } from "./records/repeated-lines.ts";
export {
  type InstanceReport,
  judgedCounts,
  type TrialReport,
} from "./records/report.ts";
export { expectAdvice, type Retry, recordedCommand } from "./records/retry.ts";
export {
  currentStage,
  type Rollout,
  type RolloutFailure,
  type RolloutStatus,
  releaseWarning,
  type Stage,
  type Trial,
} from "./records/rollout.ts";
export {
  type Changes,
  COMMIT_HASH,
  type Code,
  type Content,
  type Counts,
  changesBetween,
  codeText,
  type Head,
  hashOf,
  isSameSource,
  NO_VERSION,
  scaledCount,
  type Version,
  versionText,
} from "./records/version.ts";
export { bakeSummary } from "./rollout/bake.ts";
export type { Following, FollowOptions } from "./rollout/convergence.ts";
export { isOutage, type OperationOptions } from "./rollout/operation.ts";
export { HOSTS_RULE, isSshHost } from "./settings/hosts.ts";
export {
  type ChangeSettings,
  type Overrides,
  PROCESS_TYPE,
  PROCESS_TYPE_RULE,
  type ProcessSettings,
  pickSettings,
  processContradiction,
  processSettings,
  releaseContradiction,
  type Settings,
  settingChanges,
  strategyOf,
} from "./settings/settings.ts";
export {
  CHANGE_SETTINGS,
  PROCESS_SETTINGS,
  RELEASE_SETTINGS,
  readSetting,
  type Setting,
  type SettingTable,
  writtenName,
} from "./settings/table.ts";
