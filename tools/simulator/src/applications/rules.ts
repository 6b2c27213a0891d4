import type { GUARANTEES } from "./guarantees.ts";

/** The rules of the workload `deployments`. tools/simulator/docs/deploys.md explains them. */
export const DEPLOYMENT_RULES = [
  "healthy-processes",
  "serving-count",
  "exclusive-programs",
  "no-request-lost",
  "no-process-left",
  "trial-not-saved",
  "saved-version",
  "stored-version",
  "broken-rollouts",
  "good-rollouts",
  "fair-blame",
  "rolled-back-trials",
  "fetched-code",
  "extra-processes",
  "supervisor-invariants",
  "final-rollbacks",
  "repeated-rollbacks",
  "kept-versions",
  "saved-state",
  "one-step-back",
  "ended-bakes",
  "newer-versions",
  "allowed-rejections",
  "stored-rejections",
  "final-rejections",
  "announced-rejections",
  "former-processes",
  "single-release-commands",
  "released-code",
  "page-versions",
] as const;

/** The rules of the workload `machines`, which the same page explains. */
export const MACHINE_RULES = [
  "healthy-instances",
  "true-catalog",
  "late-returns",
  "copies",
  "drained-machines",
  "operator-modes",
  "failover",
  "second-way",
  "true-drains",
  "lost-zones",
  "reunions",
] as const;

/** The rules of the workload `health`. */
export const HEALTH_RULES = ["live-instances", "dead-addresses", "false-alarms", "replaced-instances"] as const;

export type Rule =
  keyof typeof GUARANTEES | (typeof DEPLOYMENT_RULES | typeof MACHINE_RULES | typeof HEALTH_RULES)[number];
