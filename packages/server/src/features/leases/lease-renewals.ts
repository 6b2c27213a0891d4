import type { Lease, LeaseId } from "@dister/types";
import { atAnyLeader, type LeaderCaller } from "../../gateway/retry.ts";

/** Renews leases from any member, through the leader. */
export class LeaseRenewals {
  readonly #caller: LeaderCaller;

  constructor(caller: LeaderCaller) {
    this.#caller = caller;
  }

  /**
   * @returns the leases. Each is valid for its TTL from the time of the call, even if the leader changes.
   * @throws DisterError `DISTER_ERR_LEASE_NOT_FOUND` if a lease has ended, or dates from before a restore or recovery of the
   * cluster; no lease is renewed then. `DISTER_ERR_NO_LEADER`.
   */
  renew(ids: readonly LeaseId[]): Promise<readonly Lease[]> {
    return atAnyLeader(this.#caller, "lease.renew", ids);
  }
}
