/** Deploys, rolls back, and scales the applications that `dister run` runs. */
// biome-ignore lint/performance/noReExportAll: this entry is the one for browsers, plus what needs Node.js.
export * from "./browser.ts";
export { type Change, type DeployOptions, type DeployResult, deploy, type Plan, RolloutError, restart } from "./changes/deploy.ts";
export { publishedKeys, type VariableEdits } from "./changes/variables.ts";
export type { RolloutOptions, RolloutProgress, VerifiedStage } from "./rollout/driver.ts";
