import type { LeaseId, LogId, NodeId } from "../base/ids.ts";
import type { InstanceName } from "../services/commands.ts";

/** An instance on which a lease depends. */
export interface LeaseDependency extends InstanceName {
  /** Id of the only check that counts; default: the status of the instance. */
  readonly check?: string;
}

/** What the creator of a lease determines. */
export interface LeaseOptions {
  /** Time after the last renewal at which the lease expires; 0: never. */
  readonly ttlMs: number;
  readonly name?: string;
  /** Its keys remain without a lease when it ends. */
  readonly keepsKeys?: true;
  /** When it ends, the locks with the names of its keys are delayed by this time. */
  readonly lockDelayMs?: number;
  /** It expires when this member is removed. */
  readonly member?: NodeId;
  /** It expires when one of these is removed or critical. */
  readonly instances?: readonly LeaseDependency[];
  /** It expires when the machine of this agent is removed or gets another agent. */
  readonly agent?: string;
  /** With `agent`: it also expires when the lease of the agent ends. */
  readonly needsAgent?: true;
}

export interface Lease extends LeaseOptions {
  readonly id: LeaseId;
  /** Name of the token that created it; absent without one. */
  readonly owner?: string;
  /** It was created for the keys or claims of a transaction, and ends as soon as nothing depends on it. */
  readonly isImplicit?: true;
  /** It is from the cluster before a restore or recovery: it cannot be renewed, and ends at once if it has no TTL. */
  readonly isInherited?: true;
  /** Log time at which it expires; absent without a TTL, and after a renewal until the next leader. It changes without an event. */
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

/** A lock that is held, claimed, or delayed. */
export interface Lock {
  readonly name: string;
  /** The holder, unless the lock is delayed, and then all others in the order of their claims. */
  readonly claims: readonly LockClaim[];
  /** Log time until which the lock remains free; 0 without a delay. */
  readonly delayedUntilMs: number;
  /** Owner of the lease whose end caused the delay, which counts as one of its claims. */
  readonly delayOwner?: string;
}

/** A lock in replies. */
export interface LockView {
  readonly name: string;
  /** Null for a free lock. */
  readonly holder: Omit<LockClaim, "delayMs"> | null;
  /** Number of leases that wait for the lock. */
  readonly waiting: number;
}
