/** The rules of `pnpm sim --clients`, each with the first words of its entry under "Guaranteed" in the README of the client. */
export const RULES = {
  "write-outcomes": "A write applies at most once",
  "time-limits": "A call ends within `timeoutMs`",
  "silent-connections": "A silent connection is left",
  "canceled-calls": "A call that is aborted",
  "watch-order": "A watch has every change once and in order",
  "lease-signal": "The signal of a lease or a lock aborts",
  "exclusive-work": "`withLock`, `campaign`, and `once` release their lock only",
  standby: "A wait for a lock without `waitMs`",
  once: "`once` does not start a job again",
  registration: "`register` resolves within two seconds",
  "drained-instances": "After `drain` has resolved",
  "shared-ids": "A process never drains or removes the instance of another one",
  options: "A method refuses an option that it does not have",
  bytes: "Bytes are returned as a `Uint8Array`",
  "config-value": "The value of a `config` has passed its schema",
  "config-start": "Without a leader, a `config` starts",
  "config-updates": "`update` changes the stored JSON",
  "balancer-shares": "`fetch` and a balancer give each instance the share",
  "last-instances": "Their first call for a service waits",
  "expired-instances": "If no instance is eligible",
  "fetch-retries": "`fetch` repeats a request only",
  drains: "A drain that ends with nothing pending",
  stalls: "After a stall",
  "fetch-secrets": "`fetch` sends the token of the client to no instance",
  "background-errors": "No error of work in the background",
  "keep-alive": "An idle client does not keep the process alive",
  close: "After `close()`",
} as const;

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

export type Rule = keyof typeof RULES | (typeof DEPLOYMENT_RULES | typeof MACHINE_RULES | typeof HEALTH_RULES)[number];
