import type { Application } from "./application.ts";
import type { Rule } from "./rules.ts";

/** Something that applications do with their clients, and the rules for it. */
export interface Workload {
  /** Starts one activity. */
  start(application: Application): void;
  /** Returns what has not recovered yet after the faults. */
  pending?(): readonly [Rule, string] | undefined;
}
