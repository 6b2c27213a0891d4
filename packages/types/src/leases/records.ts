import type { LeaseId, LogId, NodeId } from "../base/ids.ts";
import type { InstanceName } from "../services/commands.ts";

/** An instance on which a lease depends. */
export interface LeaseDependency extends InstanceName {
  /** The id of the one check that the lease depends on. Default: the status of the whole instance. */
  readonly check?: string;
}

/** The settings that the creator of a lease chooses. */
export interface LeaseOptions {
  /** Time after the last renewal at which the lease expires; 0: never. */
  readonly ttlMs: number;
  readonly name?: string;
  /** When the lease ends, its keys are kept without a lease instead of being deleted. */
  readonly keepsKeys?: true;
  /** When the lease ends, the locks named after its keys cannot be acquired for this many milliseconds. */
  readonly lockDelayMs?: number;
  /** The id of a cluster member. The lease expires when that member is removed from the cluster. */
  readonly member?: NodeId;
  /** The lease expires when one of these instances is removed or becomes critical. */
  readonly instances?: readonly LeaseDependency[];
  /** The lease expires when the machine of this agent is removed or gets another agent. */
  readonly agent?: string;
  /** Applies only together with `agent`. If set, this lease also expires when that agent's own lease ends. */
  readonly needsAgent?: true;
}

/** A lifetime that keys, locks, and instances can depend on. Its `id` is the log id of the command that created it. */
export interface Lease extends LeaseOptions {
  readonly id: LeaseId;
  /** Name of the token that created it; absent without one. */
  readonly owner?: string;
  /**
   * Set if a transaction has created the lease for its keys or its requests for locks. Such a lease ends as soon as nothing
   * depends on it.
   */
  readonly isImplicit?: true;
  /** The lease predates a restore or recovery of the cluster. It cannot be renewed, and ends at once if it has no TTL. */
  readonly isInherited?: true;
  /**
   * The log time at which the lease expires unless it is renewed. A renewal clears this field, because the leader then tracks the
   * expiry in memory, and the next leader sets it again. Absent for a lease without a TTL. Changes of this field cause no watch
   * event.
   */
  readonly endsAtMs?: number;
}

/** A lease that holds a lock or waits for it. */
export interface LockClaim {
  readonly lease: LeaseId;
  readonly value: string;
  readonly delayMs: number;
  /** Fencing token: log id of the entry that granted the lock, higher than that of every earlier holder; 0 while waiting. */
  readonly token: LogId;
}

/** A lock that is in use: a lease holds it or waits for it, or it is kept free for a while after its holder's lease has expired. */
export interface Lock {
  readonly name: string;
  /**
   * The leases that hold the lock or wait for it, in the order in which they asked. The first is the holder, unless the lock is
   * being kept free until `delayedUntilMs`.
   */
  readonly claims: readonly LockClaim[];
  /**
   * After a holder's lease has expired, the lock may be kept free for a while. This is the log time at which that delay ends, or
   * 0 if there is no delay.
   */
  readonly delayedUntilMs: number;
  /**
   * While the lock is kept free after its holder's lease has ended: the owner of that lease. For that time, the lock still counts
   * towards the owner's quota of lock claims.
   */
  readonly delayOwner?: string;
}

/** A lock in replies. */
export interface LockView {
  readonly name: string;
  /** Null for a free lock. */
  readonly holder: Omit<LockClaim, "delayMs"> | null;
  /** Number of leases that wait for the lock. */
  readonly waiting: number;
  /** Present while the lock has no holder, and nobody can get it until its last holder has had time to stop. */
  readonly isDelayed?: true;
}
