// What the two ends of deploys share: the daemon, which enforces their rules, and the callers. The core never imports this entry.

export { applicationsOf, grantedNames, grantedPrefixes, impliedRules } from "./application-rules.ts";
export {
  deployKeys,
  instanceReportKey,
  processOfService,
  REPORTED_PROBLEMS,
  type ReportedProblem,
  serviceOfProcess,
  WEB,
} from "./deploy-keys.ts";
export { COMMIT_VARIABLE, CURRENT_LINK, releasePart, releaseProblem, SHARED_DIRECTORY } from "./release-names.ts";
export { RUN_VARIABLE, type RunInstance } from "./run-instance.ts";
