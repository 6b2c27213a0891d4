import { type CoreStatus, hasCaughtUp } from "@dister/raft/internal";
import type { NodeId, NodeInfo } from "@dister/types";

type RaftView = Pick<CoreStatus, "id" | "membership" | "progress" | "lastIndex">;

/**
 * Chooses the next leader for a transfer: the voter that was started last. In a rolling restart, that voter has already been
 * restarted, so leadership moves at most twice.
 */
export class TransferTarget {
  /** For each node, the id of its current process, which changes at every restart. The most recently restarted node comes last. */
  readonly #boots = new Map<NodeId, string>();

  observe({ id, boot }: Pick<NodeInfo, "id" | "boot">): void {
    if (this.#boots.get(id) === boot) return;
    this.#boots.delete(id);
    this.#boots.set(id, boot);
  }

  /** Returns the voter that should become the leader, or undefined if Raft should choose the voter with the most complete log. */
  of({ id: self, membership, progress, lastIndex }: RaftView, isUp: (peer: NodeId) => boolean): NodeId | undefined {
    const fit = progress.filter((peer) => {
      const { id } = peer;
      const isVoter = membership.members.some((member) => member.id === id && member.voter && id !== self);
      // Missing entries would delay the transfer.
      return isVoter && isUp(id) && hasCaughtUp(peer, lastIndex);
    });
    return [...this.#boots.keys()].reverse().find((id) => fit.some((peer) => peer.id === id));
  }
}
