import type { AgentPlace, Machine, MachineMode } from "./records.ts";

/** What an agent says about itself, with the address at which a server sees it. */
export interface AgentClaim extends Pick<Machine, "name" | "address" | "aliases"> {
  readonly agent: string;
  readonly place: AgentPlace;
  /** True if the agent is a member of the cluster, whose name and identity the membership has already verified. */
  readonly isMember: boolean;
  /**
   * True if the cluster has refused this agent for several lease periods. Another agent with the same identity must then be
   * running, so this agent was probably started on a copy of its data directory.
   */
  readonly isCopy: boolean;
  /** The address that the cluster last confirmed to this process. */
  readonly knownAddress?: string | undefined;
  /** Present if the machine has `address` itself, and has connected from it. It is then neither behind NAT, nor only claims it. */
  readonly isAddressVerified?: true | undefined;
}

/**
 * Assigns a machine to an agent, with a lease. If the machine belongs to another agent that is away, that agent is replaced and
 * its instances are removed. If the address has changed, the agent's instances move with it. Rejected with `DISTER_ERR_CONFLICT`
 * as `joinConflict` describes.
 */
export interface MachineJoinCommand extends AgentClaim {
  readonly type: "machineJoin";
  readonly leaseMs: number;
  /**
   * True if the machine can still be reached at its previous address. Only the instances that were registered without an explicit
   * address then move to the new address.
   */
  readonly keepsAddress: boolean;
}

/** Records that an agent stops. Its lease stays, because it may only be restarting. An unknown agent is ignored. */
export interface MachineStopCommand {
  readonly type: "machineStop";
  readonly agent: string;
}

/** Creates or replaces an external node of Consul's catalog. If the machine has an agent, its address stays, and so does metadata from that agent. */
export interface MachineSetCommand extends Pick<Machine, "name" | "address" | "meta" | "consul"> {
  readonly type: "machineSet";
}

/** Replaces the metadata of a machine with that of its agent. Rejected with `DISTER_ERR_MACHINE_NOT_FOUND`. */
export interface MachineMetaCommand extends Pick<Machine, "name" | "meta" | "reportedAddresses"> {
  readonly type: "machineMeta";
  /** Present for a member: its aliases, by which the instances without an agent get its zone. */
  readonly aliases?: readonly string[] | undefined;
}

/**
 * Drains the present and future machines of a zone, or ends that drain. Rejected with `DISTER_ERR_MACHINE_NOT_FOUND` if the zone has
 * no machine, and with `DISTER_ERR_CONFLICT` if the drain would leave a service without instances.
 */
export interface ZoneModeCommand {
  readonly type: "zoneMode";
  readonly zone: string;
  readonly mode: MachineMode;
  /** Default: the reason of the zone's present drain. */
  readonly reason?: string | undefined;
  /** Drains even the last instances of a service. */
  readonly isForced?: true | undefined;
}

/**
 * Drains a machine with its present and future instances, or ends that drain. A drain of its zone stays. Rejected with
 * `DISTER_ERR_MACHINE_NOT_FOUND`.
 */
export interface MachineModeCommand {
  readonly type: "machineMode";
  readonly name: string;
  readonly mode: MachineMode;
  readonly reason?: string | undefined;
  /** The addresses of the machine if it is a member, because a member may have no machine record yet. */
  readonly member?: Pick<Machine, "address" | "aliases"> | undefined;
}

/**
 * Removes a machine, with the lease and the instances of its agent. Other instances on the machine remain, and stay drained if
 * they were.
 */
export interface MachineDeleteCommand {
  readonly type: "machineDelete";
  readonly name: string;
}

/**
 * Renames a machine, together with the instances that name it. Rejected with `DISTER_ERR_MACHINE_NOT_FOUND`, or with
 * `DISTER_ERR_CONFLICT` if the new name or the new id of an instance is in use.
 */
export interface MachineRenameCommand {
  readonly type: "machineRename";
  readonly from: string;
  readonly name: string;
  /** The id that its agent has under the new name. Absent if the machine has no agent. */
  readonly agent?: string | undefined;
}

/** Commands for machines. */
export type MachineCommand =
  | MachineJoinCommand
  | MachineStopCommand
  | MachineSetCommand
  | MachineMetaCommand
  | MachineModeCommand
  | ZoneModeCommand
  | MachineDeleteCommand
  | MachineRenameCommand;
