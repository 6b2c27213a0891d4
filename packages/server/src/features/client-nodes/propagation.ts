import { sleep } from "@dister/model";
import {
  type Clock,
  isDisterError,
  LIMITS,
  type LogId,
  logIdIndex,
  type Member,
  type Membership,
  type NodeId,
  type Propagation,
} from "@dister/types";
import type { Gateway } from "../../gateway/gateway.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import type { Peers } from "../../peers/peers.ts";
import type { ChangeStream } from "./change-stream.ts";

type AppliedCall = PeerRequest<"watchers.acknowledged">;

/** Additional time for the answer of a member, in milliseconds. */
const ANSWER_MS = 500;
const RETRY_MS = 100;
/** Longest wait of one call, so that the calls end soon after their caller. */
const ROUND_MS = 1_000;
/** Further calls wait for a later round, because forwarded writes and renewals need the same connections. */
const CALLS_MAX = LIMITS.peerCallsMax / 10;

export interface PropagationParts {
  readonly self: NodeId;
  readonly peers: Pick<Peers, "call">;
  readonly member: {
    readonly services: {
      readonly raft: { readonly membership: Membership };
      readonly gateway: Pick<Gateway, "applied">;
    };
  };
  readonly changes: Pick<ChangeStream, "waitUntilSent">;
  readonly clock: Clock;
}

/** Waits until a change has reached all members and the client nodes that follow them. */
export class PropagationTracker {
  readonly #parts: PropagationParts;
  #callCount = 0;

  constructor(parts: PropagationParts) {
    this.#parts = parts;
  }

  /** Waits for all members; unreachable ones are reported as pending. Rejects with the reason of the signal. */
  async waitUntilAcknowledged(logId: LogId, waitMs: number, signal: AbortSignal): Promise<Propagation> {
    const deadlineMs = this.#parts.clock.nowMs() + waitMs;
    const { members } = this.#parts.member.services.raft.membership;
    const answers = await Promise.all(
      members.map((member) => this.#propagationAt(member, { logId, deadlineMs, signal })),
    );
    return {
      acknowledged: answers.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
      pending: answers.flatMap(({ pending }) => pending),
    };
  }

  /** Retries until the deadline: a restarting or disconnected member can return at any moment. */
  async #propagationAt(
    { id, name }: Member,
    { logId, deadlineMs, signal }: { logId: LogId; deadlineMs: number; signal: AbortSignal },
  ): Promise<Propagation> {
    const { clock, self, member } = this.#parts;
    let last: Propagation = { acknowledged: 0, pending: [name] };
    for (;;) {
      signal.throwIfAborted();
      const call: AppliedCall = { logId, waitMs: Math.min(Math.max(0, deadlineMs - clock.nowMs()), ROUND_MS) };
      try {
        if (id === self) last = await this.propagationHere(call);
        else if (this.#callCount < CALLS_MAX) last = await this.#ask(id, call);
        if (last.pending.length === 0) return last;
      } catch (error) {
        // Final errors: this node is stopping, or the member runs an older version.
        if (isDisterError(error, id === self ? "DISTER_ERR_STOPPED" : "DISTER_ERR_PEER_METHOD")) return last;
      }
      if (clock.nowMs() + RETRY_MS >= deadlineMs) return last;
      await sleep(clock, RETRY_MS);
      // A removed member no longer counts.
      if (!member.services.raft.membership.members.some((one) => one.id === id))
        return { acknowledged: 0, pending: [] };
    }
  }

  #ask(to: NodeId, call: AppliedCall): Promise<Propagation> {
    this.#callCount++;
    return this.#parts.peers
      .call(to, "watchers.acknowledged", call, call.waitMs + ANSWER_MS)
      .finally(() => this.#callCount--);
  }

  /** This member counts as one: its later replies include the change. */
  async propagationHere({ logId, waitMs }: AppliedCall): Promise<Propagation> {
    const { changes, member, clock } = this.#parts;
    const deadlineMs = clock.nowMs() + waitMs;
    await member.services.gateway.applied(logIdIndex(logId), waitMs);
    const { acknowledged, pending } = await changes.waitUntilSent(logId, Math.max(0, deadlineMs - clock.nowMs()));
    return { acknowledged: acknowledged + 1, pending };
  }
}
