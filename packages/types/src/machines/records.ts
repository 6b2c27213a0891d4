import type { LeaseId } from "../base/ids.ts";

/** The instances of a machine are out of use while it is `draining`. */
export const MACHINE_MODES = Object.freeze(["active", "draining"] as const);
/** Whether a machine is in use. */
export type MachineMode = (typeof MACHINE_MODES)[number];

/**
 * Where an agent runs. It distinguishes the agent from another agent that was started on a copy of its data directory. An agent
 * locks its data directory, so no two running agents have the same `directory` and `boot`.
 */
export interface AgentPlace {
  /** Identifies the data directory within its file system. */
  readonly directory: string;
  /** Identifies the running system. A reboot changes it. */
  readonly boot: string;
}

/** The drain of a zone, as each machine of that zone records it. */
export interface ZoneDrain {
  /** Why the zone is drained; empty if no reason was given. */
  readonly reason: string;
  /** False if the machine is also drained by itself, and so stays drained when the drain of its zone ends. */
  readonly isOnlyDrain: boolean;
}

/** A machine in the state machine. A member has a record only if it has been an agent, is drained, or has metadata. */
export interface Machine {
  /** The name of the machine. No two machines have the same name, ignoring case. */
  readonly name: string;
  readonly address: string;
  /**
   * The verified addresses of the machine, and for a member also its id. An instance without an agent belongs to this machine if
   * it matches one of them.
   */
  readonly aliases: readonly string[];
  /**
   * The addresses of its network interfaces, if its agent has given it a zone. Nobody has verified them, so they only decide the zone
   * of instances at an address that is no machine's alias.
   */
  readonly reportedAddresses?: readonly string[] | undefined;
  readonly mode: MachineMode;
  /** Metadata from its agent, or else from Consul's `catalog/register`. The name `zone` sets the machine's zone. */
  readonly meta: Readonly<Record<string, string>>;
  /** Present if `meta` comes from its agent. `catalog/register` then does not change it. */
  readonly hasAgentMeta?: true;
  /** The id and the further addresses of the node, if `catalog/register` has set either. An id that was not set is empty. */
  readonly consul?: { readonly id: string; readonly taggedAddresses: Readonly<Record<string, string>> } | undefined;
  /** The index of the log entry that last changed this machine record. */
  readonly modifyIndex: number;
  /** Why it is drained. */
  readonly reason?: string;
  /** Present while its zone is drained. The machine is then `draining`. */
  readonly zoneDrain?: ZoneDrain;
  /** Name of the token that created the record, or with which its agent has joined. */
  readonly owner?: string;
  /** Id of its agent. A machine without an agent is a member, or an external node of Consul's catalog. */
  readonly agent?: string;
  /** Where the agent ran when it last joined. */
  readonly place?: AgentPlace;
  /** The lease of the agent; absent while the agent is away. */
  readonly lease?: LeaseId;
  /** Present while the agent is away: the log time at which its lease ended. */
  readonly awaySinceMs?: number;
  /** Present from when the agent says that it stops until it joins again. */
  readonly stopped?: true;
  /** The log time at which the agent first joined from `address`. Absent if that address is not verified, as behind NAT. */
  readonly addressSinceMs?: number;
  /** Present while the agent is away, and another machine has got its address. */
  readonly addressTaken?: true;
  /** Present on the machine of a member from a restore until an agent joins. A member with its address takes its instances over. */
  readonly restored?: true;
  /** Present after a restore or recovery: the last log id of the former cluster that this cluster has got. */
  readonly backupLogId?: number;
  /**
   * The machine's previous address, as long as the machine still has it too. The instances at that address move when the machine
   * loses it.
   */
  readonly formerAddress?: string;
}

/** The fields of a machine that the Consul API and DNS may reveal. */
export type PublicMachine = Omit<Machine, "owner" | "place">;
