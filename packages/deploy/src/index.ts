/** Deploys, rolls back, and scales the applications that `dister run` runs. */
export { accept, awaitBake } from "./changes/accept.ts";
export {
  type Change,
  type DeployOptions,
  type DeployResult,
  deploy,
  type Plan,
  RolloutError,
  restart,
} from "./changes/deploy.ts";
export { outcomeOf } from "./changes/outcome.ts";
export { purge } from "./changes/purge.ts";
export { differencesOf, reconcile } from "./changes/reconcile.ts";
export { abortRollout, type RollbackOptions, type RollbackResult, rollback } from "./changes/rollback.ts";
export { scale } from "./changes/scale.ts";
export { type Application, readApplication } from "./records/application.ts";
export { historyOf, readWithLists } from "./records/history.ts";
export { problemsOf } from "./records/problems.ts";
export type { Version } from "./records/version.ts";
export type { Settings } from "./settings/settings.ts";
