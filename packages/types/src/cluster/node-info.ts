import type { ClusterId, LogId, NodeId } from "../base/ids.ts";

/** Cluster role: a server votes and stores data, a client stores nothing, a monitor stores data and never votes. */
export const ROLE = Object.freeze({ server: 0, client: 1, monitor: 2 } as const);
/** A value of {@link ROLE}: 0 for a server, 1 for a client node, and 2 for a monitor. */
export type Role = (typeof ROLE)[keyof typeof ROLE];
export type RoleName = keyof typeof ROLE;

/** Raft role. A learner is reported as a follower. */
export const RAFT_ROLE = Object.freeze({ follower: 0, candidate: 1, leader: 2 } as const);
/** A value of {@link RAFT_ROLE}: 0 for a follower or learner, 1 for a candidate, and 2 for the leader (Raft §5.1). */
export type RaftRole = (typeof RAFT_ROLE)[keyof typeof RAFT_ROLE];

/** The status of a node or of an instance of a service. The numbers are the same as in dister's predecessor, a Go project. */
export const STATUS = Object.freeze({ dead: 0, alive: 1 } as const);
/** A value of {@link STATUS}: 0 for dead, and 1 for alive. */
export type Status = (typeof STATUS)[keyof typeof STATUS];

/** TCP ports of a node, 1 to 65535. */
export interface Ports {
  /**
   * The port for small messages between nodes, such as greetings, heartbeats, and votes. It is separate so that they never queue
   * behind bulk data.
   */
  readonly raft: number;
  /** The port for bulk data between nodes: log entries, snapshots, and forwarded writes and reads. */
  readonly repl: number;
  /** HTTP API. */
  readonly api: number;
}

/** Default ports. */
export const DEFAULT_PORTS: Ports = Object.freeze({ raft: 4166, repl: 4167, api: 4168 });

/**
 * What a node says about itself whenever it greets another node. The first ten fields have the same names as in the JSON of
 * dister's predecessor, a Go project.
 */
export interface NodeInfo {
  readonly name: string;
  readonly group: string;
  readonly id: NodeId;
  /**
   * The address at which other nodes reach this node. If it is empty, the receiver of this information fills in the remote
   * address of its connection to the node.
   */
  readonly ip: string;
  readonly status: Status;
  readonly role: Role;
  readonly raft: RaftRole;
  /** Log id of the last entry in this node's log, 0 for an empty log. */
  readonly logid: LogId;
  /** Log id of the last change to any service that this node has applied, 0 for none. */
  readonly serviceid: LogId;
  /** Version of the software, for display. */
  readonly version: string;
  readonly ports: Ports;
  /** Cluster of the node, empty for none. */
  readonly cluster: ClusterId;
  /** Newest state version that the node supports, 1 to 255; see `Membership.stateVersion`. */
  readonly stateVersion: number;
  /**
   * A random id of the process, 16 hexadecimal digits. If one node id shows two values at the same time, two processes use the
   * same data directory.
   */
  readonly boot: string;
}

/** The address at which a node was observed. */
export interface ObservedAddress {
  /** Address of the connection. */
  readonly host: string;
  /** True if the node has a configured address, which is its `ip`; false if its `ip` is the observed address. */
  readonly named: boolean;
}
