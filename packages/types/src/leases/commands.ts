import type { LeaseId } from "../base/ids.ts";
import type { LeaseOptions } from "./records.ts";

/** Creates a lease, whose id is the log id of the command. */
export interface LeaseAddCommand {
  readonly type: "leaseAdd";
  readonly lease: LeaseOptions;
}

/**
 * Ends leases: deletes their keys and instances, and releases their locks. Also grants the locks whose delay is over, even
 * without any lease.
 */
export interface LeaseEndCommand {
  readonly type: "leaseEnd";
  readonly leases: readonly LeaseId[];
  /** True if the owners did not renew the leases in time: only then do locks have a delay. */
  readonly isExpiry: boolean;
}

/** Removes the deadlines of leases, because they were renewed. Missing leases are ignored. */
export interface LeaseRenewCommand {
  readonly type: "leaseRenew";
  readonly leases: readonly LeaseId[];
}

/** A new leader gives the leases or the `ttl` checks that have no deadline one at their full TTL. */
export interface TimersStartCommand {
  readonly type: "timersStart";
  readonly kind: "leases" | "checks";
}

/** Commands for leases. */
export type LeaseCommand = LeaseAddCommand | LeaseEndCommand | LeaseRenewCommand | TimersStartCommand;
