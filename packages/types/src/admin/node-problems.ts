/**
 * The severities of problems, most urgent first. `critical`: callers are harmed now. `warning`: an operator must act. `info`: dister
 * handles the fault, so it raises no alert, and does not change the exit code of `dister status`.
 */
export const SEVERITIES = Object.freeze(["critical", "warning", "info"] as const);

/** The severity of each type of problem. docs/reference/problems.md explains the types. */
export const NODE_PROBLEMS = Object.freeze({
  otherCluster: "critical",
  stateFull: "warning",
  quota: "warning",
  sameName: "warning",
  memberDown: "warning",
  memberSlow: "warning",
  lag: "warning",
  lostData: "warning",

  serviceDown: "critical",
  serviceProtected: "critical",
  serviceDegraded: "info",

  alone: "warning",
  role: "warning",
  name: "warning",
  address: "warning",
  scan: "warning",
  blockedPort: "warning",
  damagedLog: "warning",
  disk: "warning",
  backup: "warning",
  certificate: "warning",
  agent: "warning",
  serviceFile: "warning",
  check: "warning",
} as const satisfies Record<string, (typeof SEVERITIES)[number]>);

export type ProblemType = keyof typeof NODE_PROBLEMS;

/** A problem as the code that finds it describes it. The list of problems adds the severity and the node. */
export interface Finding {
  readonly type: ProblemType;
  /** The service that has the problem. */
  readonly service?: string;
  /** The name of the node that has the problem, if another node has found it. */
  readonly node?: string;
  /** What is wrong, without a final period. Other nodes show it too, so it does not say "this node". */
  readonly title: string;
  /** What the operator should do, in whole sentences. */
  readonly advice: string;
}

/** The used fraction of a quota from which it is a problem. */
export const QUOTA_WARNING_PART = 0.8;
