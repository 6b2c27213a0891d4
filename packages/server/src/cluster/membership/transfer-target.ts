import type { CoreStatus } from "@dister/raft";
import type { NodeId, NodeInfo } from "@dister/types";
import { hasCaughtUp } from "./caught-up.ts";

type RaftView = Pick<CoreStatus, "id" | "membership" | "progress" | "lastIndex">;

/**
 * Chooses the next leader for a transfer. It is the voter that was started last, because in a rolling restart, that one
 * is already done: leadership moves at most twice.
 */
export class TransferTarget {
  /** Process id per node, ordered by the first contact with the current process. */
  readonly #boots = new Map<NodeId, string>();

  observe({ id, boot }: Pick<NodeInfo, "id" | "boot">): void {
    if (this.#boots.get(id) === boot) return;
    this.#boots.delete(id);
    this.#boots.set(id, boot);
  }

  /** The target voter; undefined if Raft should choose the one with the most complete log. */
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
