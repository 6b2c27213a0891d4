import type { CheckType } from "./check-types.ts";
import type { CheckStatus, InstanceState, Writers } from "./records.ts";

/** The results of the health checks that one node (an observer) runs for an instance. */
export interface ObserverChecks {
  /** The node that runs the checks: the id of a cluster member, or the name of the agent on the instance's machine. */
  readonly node: string;
  readonly state: CheckStatus;
  /** One line that explains the result of the last check. It contains nothing from the target's reply except the status code. */
  readonly output: string;
  /** Smoothed duration of the successful checks in milliseconds; null before the first success. */
  readonly latencyMs: number | null;
  /** Number of checks by this observer since the instance was last redefined. */
  readonly checks: number;
  /**
   * Milliseconds since the node that runs this check last reported its result to the leader; the result may have changed since.
   * Nodes report every 2,000 ms. Absent if the leader runs the check itself.
   */
  readonly silentMs?: number | undefined;
}

/** Results of one of the `checks` of an instance. */
export interface CheckResults {
  readonly id: string;
  readonly type: CheckType;
  /** Decision of its observers. */
  readonly state: ObserverChecks["state"];
  /** The results from each node that runs the check and has reported. A majority of the nodes that can run it decides. */
  readonly observers: readonly ObserverChecks[];
}

/** An instance with its check results. */
export interface InstanceChecks extends Writers {
  readonly id: string;
  readonly state: InstanceState;
  /** Whether the instance gets requests, and not only as a last resort. */
  readonly inUse: boolean;
  /** Time of the last status change by checks, ISO 8601; absent before the first result. */
  readonly since?: string;
  /** Present if the instance does not pass, but callers get it while no other instance is available. */
  readonly lastResort?: true;
  /** Present if the instance is critical because a check of its machine has failed, or has no result. */
  readonly machineChecks?: "critical" | "unknown";
  /** Present if the instance is critical because the agent on its machine has stopped renewing its lease. */
  readonly away?: true;
  /** Present if the instance is critical because its agent fell silent, and the leader could not connect to its port. */
  readonly portFailure?: "refused" | "unreachable";
  /** The results of each check, in the order of their definitions. */
  readonly checks: readonly CheckResults[];
}

/** The check results of the instances of a service. */
export interface ServiceChecks {
  readonly name: string;
  readonly instances: readonly InstanceChecks[];
}
