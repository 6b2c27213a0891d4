import type { LeaseId } from "../base/ids.ts";
import type { LeaseOptions } from "./records.ts";

/** Creates a lease, whose id is the log id of the command. */
export interface LeaseAddCommand {
  readonly type: "leaseAdd";
  readonly lease: LeaseOptions;
}

/**
 * Ends leases: deletes their keys and instances, and releases their locks. It also grants any locks whose delay is over, even if
 * the list of leases is empty.
 */
export interface LeaseEndCommand {
  readonly type: "leaseEnd";
  readonly leases: readonly LeaseId[];
  /** True if the leases expired because their owners did not renew them in time. Only then does the delay of their locks apply. */
  readonly isExpiry: boolean;
}

/**
 * Clears the stored expiry time (`endsAtMs`) of leases that have been renewed since a new leader set that time. Missing leases
 * are ignored.
 */
export interface LeaseRenewCommand {
  readonly type: "leaseRenew";
  readonly leases: readonly LeaseId[];
}

/** Written by a new leader. Every lease, or every `ttl` check, that has no deadline yet gets a deadline one full TTL from now. */
export interface TimersStartCommand {
  readonly type: "timersStart";
  readonly kind: "leases" | "checks";
}

/** Commands for leases. */
export type LeaseCommand = LeaseAddCommand | LeaseEndCommand | LeaseRenewCommand | TimersStartCommand;
