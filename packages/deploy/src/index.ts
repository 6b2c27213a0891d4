/** Deploys, rolls back, and scales the applications that `dister run` runs. */
export * from "./browser.ts";
export {
  type Change,
  type DeployOptions,
  type DeployResult,
  deploy,
  type Plan,
  RolloutError,
  readForChange,
  restart,
} from "./changes/deploy.ts";
export { retryReleaseCommand } from "./changes/release-command.ts";
export { publishedKeys } from "./changes/variables.ts";
export type { RolloutProgress, VerifiedStage } from "./rollout/driver.ts";
export { timeLimitsOf } from "./rollout/plan.ts";
