// The keys in which `@dister/deploy` stores its records, and the little of their content that a server reads.
// packages/deploy/docs/rollout-protocol.md describes the records.

import type { LeaseId } from "@dister/types";
import { RESERVED_PREFIX } from "../keys/reserved-prefix.ts";

/** The process type that registers under the name of its application. */
export const WEB = "web";

/**
 * What an instance of `dister run` can report as being wrong with it:
 * - `crashLoop`: a process keeps failing soon after each start.
 * - `outdated`: it cannot run the current version.
 * - `drift`: it keeps another version than the cluster's, after a restore or a local rollback.
 * - `unsaved`: it cannot write its state file.
 * - `failing`: most of its latest requests have failed.
 * - `notify`: the command of that setting has failed.
 * - `rolledBack`, `alert`: the last bake of its application has rolled back a version, or has raised an alert.
 */
export type ReportedProblem = (typeof REPORTED_PROBLEMS)[number];
export const REPORTED_PROBLEMS = [
  "crashLoop",
  "outdated",
  "drift",
  "unsaved",
  "failing",
  "notify",
  "rolledBack",
  "alert",
] as const;

/** Returns the keys of one application. The names that end in a slash are prefixes. */
export function deployKeys(application: string) {
  const all = `${RESERVED_PREFIX}${application}/`;
  return {
    all,
    /** The keys that each instance watches: those from `head` to `hold`. */
    now: `${all}now/`,
    head: `${all}now/head`,
    scale: `${all}now/scale`,
    trial: `${all}now/trial`,
    bake: `${all}now/bake`,
    verdict: `${all}now/verdict`,
    alert: `${all}now/alert`,
    job: `${all}now/job`,
    hold: `${all}now/hold`,
    versions: `${all}versions/`,
    rollouts: `${all}rollouts/`,
    reports: `${all}reports/`,
    /** The locks with which the instances of an exclusive program take turns, one for each process type, and the lock of the judge. */
    turns: `${all}turns/`,
  } as const;
}

/** Returns the key of an instance's report. It is named after the instance's lease, whose owner alone can write it. */
export function instanceReportKey(application: string, lease: LeaseId): string {
  return deployKeys(application).reports + lease;
}

/** Returns the service under which a process type registers: `shop` for `web`, and `shop:mailer` for `mailer`. */
export function serviceOfProcess(application: string, type: string): string {
  return type === WEB ? application : `${application}:${type}`;
}

/** The reverse of {@link serviceOfProcess}. The name of an application contains no colon. */
export function processOfService(service: string): { readonly application: string; readonly type: string } {
  const colon = service.indexOf(":");
  if (colon < 0) return { application: service, type: WEB };
  return { application: service.slice(0, colon), type: service.slice(colon + 1) };
}
