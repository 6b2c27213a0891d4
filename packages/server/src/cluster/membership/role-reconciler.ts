import type { CoreStatus, RaftNode } from "@dister/raft/internal";
import type { CommandOutcome, Logger, NodeId } from "@dister/types";
import { type RoleFacts, roleChanges, stayingVoters } from "./role-change.ts";

type RaftView = Pick<CoreStatus, "membership" | "progress" | "transferring">;

/** Transfers leadership if the leader became a monitor, and logs once which new monitors must keep their votes. */
export class RoleReconciler {
  readonly #raft: Pick<RaftNode<CommandOutcome>, "transferLeadership">;
  readonly #logger: Logger;
  #logged: ReadonlySet<NodeId> = new Set();

  constructor(parts: { raft: Pick<RaftNode<CommandOutcome>, "transferLeadership">; logger: Logger }) {
    this.#raft = parts.raft;
    this.#logger = parts.logger;
  }

  /**
   * Transfers leadership if this leader is now configured as a monitor (a node that must not vote).
   * @returns true while that transfer is under way. The caller must then make no membership change.
   */
  reconcile(status: RaftView, facts: RoleFacts): boolean {
    const { held, leaderLeaves } = roleChanges(status.membership, facts);
    const target = leaderLeaves ? transferTargetOf(status, facts) : undefined;
    const stuck = new Set(held.map(({ id }) => id));
    if (leaderLeaves && target === undefined) stuck.add(facts.self.id);
    for (const node of stuck) {
      if (this.#logged.has(node)) continue;
      this.#logger.warn("a new monitor keeps its vote: without it, the servers have no majority", { node });
    }
    this.#logged = stuck;
    if (target === undefined) return false;
    if (status.transferring) return true;
    this.#logger.info("transferring leadership: this node is now a monitor", { to: target });
    this.#raft.transferLeadership(target);
    return true;
  }
}

/** Returns the voter with the most complete log among the voters that can take over. */
function transferTargetOf({ membership, progress }: RaftView, facts: RoleFacts): NodeId | undefined {
  const matchOf = (id: NodeId): number => progress.find((peer) => peer.id === id)?.match ?? 0;
  return stayingVoters(membership, facts).sort((a, b) => matchOf(b) - matchOf(a))[0];
}
