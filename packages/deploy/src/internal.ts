/** What dister's own programs and tests use. It can change in any release. */
export * from "./browser.ts";
export { readForChange } from "./changes/deploy.ts";
export { type ReleaseCommandOptions, retryReleaseCommand } from "./changes/release-command.ts";
export { publishedKeys, type VariableEdits } from "./changes/variables.ts";
export * from "./index.ts";
export type { RolloutOptions, RolloutProgress, VerifiedStage } from "./rollout/driver.ts";
export { timeLimitsOf } from "./rollout/plan.ts";
