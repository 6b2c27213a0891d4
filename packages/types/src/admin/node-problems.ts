/**
 * The severities of problems, most urgent first. `critical`: callers are harmed now. `warning`: an operator must act. `info`: dister
 * handles the fault, so it raises no alert, and does not change the exit code of `dister status`.
 */
export const SEVERITIES = Object.freeze(["critical", "warning", "info"] as const);

/** The severity of each type of problem. The comments below are the text of docs/reference/problems.md. */
export const NODE_PROBLEMS = Object.freeze({
  // Table: Problems of the cluster

  /** The group has a second cluster: a split brain. */
  otherCluster: "critical",
  /** The state exceeds `State.bytesMax`. */
  stateFull: "warning",
  /** An owner uses at least 80 % of its quota. */
  quota: "warning",
  /** The cluster uses at least 80 % of a limit: of its state, leases, locks, request ids, tokens, records of machines, or recently removed nodes, or of one service or lock. */
  limit: "warning",
  /** Members on different machines have the same name. */
  sameName: "warning",
  /** A cluster of more than one server stops if one more voter fails: it has two voters, or too many are down or damaged. */
  noSpareVoter: "warning",
  /** One zone has at least half of the voters, although the machines are in three or more zones. */
  zoneVoters: "warning",
  /** As `zoneVoters`, but the machines are in only two zones, where no placement of the voters can avoid that. */
  twoZones: "info",
  /** A member is not connected, whether it votes or not. */
  memberDown: "warning",
  /** A connected member has not reported its problems within 300 ms. */
  memberSlow: "warning",
  /** A member is more than 1,000 log entries behind the leader. */
  lag: "warning",
  /** A member has lost log entries that it had acknowledged. */
  lostData: "warning",

  // Table: Problems of a service

  /** A service has no instance in use, or only last resorts. */
  serviceDown: "critical",
  /** A service works, but at least half of its instances have failed. */
  serviceHalfFailed: "warning",
  /** A service works, but has a failed instance or a warning. */
  serviceDegraded: "info",

  // Table: Problems of a node

  /** A server is a cluster by itself, and its `Peers` do not answer. */
  alone: "warning",
  /** A monitor keeps its vote, because the servers would have no majority. */
  role: "warning",
  /** A node cannot be renamed to its `Name`. */
  name: "warning",
  /** The machine of an agent has lost the address in `Ip`, or other machines get a loopback address for a member. */
  address: "warning",
  /** A node without `Peers` scans only a /24 of its larger network. A client node reports it only while it has no server. */
  scan: "warning",
  /** A node reaches the raft port (4166) of another node, but not its repl port (4167). */
  blockedPort: "warning",
  /** The cluster has at least 80 % of the client nodes that the memory and the open files of a server allow. Or one address has 80 % of its share of them. */
  clientLimit: "warning",
  /** One token, or all callers together, use at least 80 % of the memory or the lasting connections that a member allows them. */
  account: "warning",
  /** A member's log is under repair. Its alert fires at once. */
  damagedLog: "warning",
  /** A member's disk has less than 1 GiB and less than 10 % free. */
  disk: "warning",
  /** A scheduled backup fails, or is late by half its interval. */
  backup: "warning",
  /** A certificate in a node's chain, up to the CA's root, expires within 14 days or has expired. */
  certificate: "warning",
  /** The agent of a machine has lost its lease, and the machine is neither a member nor drained. After a restore, it may be a former server. */
  machineAway: "warning",
  /** As `machineAway`, but the node has said that it stops, as in a shutdown. Its effects on services can raise the severity. */
  machineStopped: "info",
  /** A check of a machine does not pass, so the instances on that machine are out of use. */
  machineCheck: "warning",
  /** All checked instances on a machine or at an address have failed, and they belong to two or more services. */
  machineFailing: "info",
  /** The servers refuse the agent of a node, or a client node reaches them and cannot follow their cluster. */
  agent: "warning",
  /** The default token of a node is revoked, has expired, has the right `admin`, or cannot be sent to the servers. */
  defaultToken: "warning",
  /** A service file is not in effect. */
  serviceFile: "warning",
  /** The metadata of a machine is not in effect, or a node with `PreferZone` has lost its zone. */
  meta: "warning",
  /** A node cannot run a health check that is assigned to it. */
  check: "warning",
} as const satisfies Record<string, (typeof SEVERITIES)[number]>);

export type ProblemType = keyof typeof NODE_PROBLEMS;

/** A problem that another problem has caused. The line of its cause stands for it. */
interface ProblemEffect {
  readonly type: ProblemType;
  readonly service?: string;
}

/** A problem as the code that finds it describes it. The list of problems adds the severity and the node. */
export interface Finding {
  readonly type: ProblemType;
  /** The service that has the problem. */
  readonly service?: string;
  /** The name of the node that has the problem, if another node has found it. */
  readonly node?: string;
  /** The address of the machine that has the problem. */
  readonly address?: string;
  /** The number of machines or owners that have the problem, if it stands for several. */
  readonly count?: number;
  /** The first few of their names. */
  readonly names?: readonly string[];
  readonly effects?: readonly ProblemEffect[];
  /** What is wrong, without a final period. Other nodes show it too, so it does not say "this node". */
  readonly title: string;
  /** What the operator should do, in whole sentences. */
  readonly advice: string;
}

/** The used fraction of a quota, or of another limit, from which it is a problem. */
export const QUOTA_WARNING_PART = 0.8;
