import type { Lease, LeaseId } from "@dister/types";
import type { PeerReply, PeerRequest } from "../peers/peer-calls.ts";
import { LeaderChecks, type LeaderChecksParts } from "./checks/leader-checks.ts";
import { LeaseKeeper, type LeaseKeeperParts } from "./lease-keeper.ts";
import { Presence, type PresenceParts } from "./presence.ts";
import type { Term } from "./term.ts";

type LeaderParts = PresenceParts & Omit<LeaseKeeperParts, "presence"> & Omit<LeaderChecksParts, "presence" | "leases">;

/** What a leader keeps in memory for one term: who was heard, when each lease ends, and the results of checks. */
export class Leader {
  readonly leases: LeaseKeeper;
  readonly checks: LeaderChecks;
  readonly #presence: Presence;

  constructor(term: Term, parts: LeaderParts) {
    const presence = new Presence(term, parts);
    this.#presence = presence;
    this.leases = new LeaseKeeper(term, { ...parts, presence });
    this.checks = new LeaderChecks(term, { ...parts, presence, leases: this.leases });
  }

  /** Handles `health.heartbeats`. */
  heard(request: PeerRequest<"health.heartbeats">): PeerReply<"health.heartbeats"> {
    this.#presence.heard(request.agents);
    const wanted = this.checks.receiveReports(request);
    this.leases.renewAgents(request.agents);
    const isWaiting = request.asksForWait && (this.leases.isWaiting || this.checks.isWaiting);
    return isWaiting ? { wanted, isWaiting } : wanted;
  }

  /** Handles `lease.renew`; see {@link LeaseKeeper.renew}. */
  renew(ids: readonly LeaseId[]): Promise<readonly Lease[]> {
    this.checks.leasesRenewed(ids);
    return this.leases.renew(ids);
  }
}
