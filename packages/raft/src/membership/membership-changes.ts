// The steps of which every membership change consists. Which step is due is the decision of the caller.
import { type Clock, isDisterError, type Member, type Membership, type NodeId } from "@dister/types";
import { voterIds, withMembers } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { RaftNode } from "../raft-node.ts";
import { TaskQueue } from "../task-queue.ts";
import { assertQuorum } from "./quorum.ts";

/** How long a membership change waits for an earlier change to finish, in milliseconds. */
const WAIT_MS = 5_000;
const RETRY_MS = 100;

type Leader = Pick<RaftNode, "status" | "changeMembership">;

/** Runs the membership changes of a leader one after the other. */
export class MembershipChanges {
  readonly #raft: Leader;
  readonly #clock: Clock;
  readonly #queue = new TaskQueue();

  constructor(raft: Leader, clock: Clock) {
    this.#raft = raft;
    this.#clock = clock;
  }

  /**
   * Resolves when the change is committed.
   * @param change - computes the new membership when its turn has come. It returns its argument if nothing is to be changed.
   * @throws DisterError as `RaftNode.changeMembership`, and what `change` throws.
   */
  run(change: (membership: Membership) => Membership): Promise<void> {
    return this.#queue.run(() => this.#commit(change));
  }

  async #commit(change: (membership: Membership) => Membership): Promise<void> {
    const deadlineMs = this.#clock.nowMs() + WAIT_MS;
    for (;;) {
      const { membership } = this.#raft.status();
      const to = change(membership);
      if (to === membership) return;
      try {
        await this.#raft.changeMembership(to);
        return;
      } catch (error) {
        // A leader that removes itself steps down on commit and cannot confirm the outcome.
        if (isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME") && this.#isCommitted(to)) return;
        const again = isDisterError(error, "DISTER_ERR_MEMBERSHIP_PENDING") && this.#clock.nowMs() < deadlineMs;
        if (!again) throw error;
        await sleep(this.#clock, RETRY_MS);
      }
    }
  }

  #isCommitted(wanted: Membership): boolean {
    const { membership, membershipIndex, commitIndex } = this.#raft.status();
    return commitIndex >= membershipIndex && JSON.stringify(membership) === JSON.stringify(wanted);
  }
}

/** Adds a member, or replaces the member that has the same id. */
export function withMember(membership: Membership, member: Member): Membership {
  return withMembers(membership, [...membership.members.filter(({ id }) => id !== member.id), member]);
}

/**
 * Removes a member.
 * @throws DisterError `DISTER_ERR_MEMBERSHIP` unless a majority of the remaining voters answers.
 */
export function withoutMember(membership: Membership, id: NodeId, answers: (id: NodeId) => boolean): Membership {
  const remaining = withMembers(
    membership,
    membership.members.filter((member) => member.id !== id),
  );
  assertQuorum(voterIds(remaining), answers);
  return remaining;
}
