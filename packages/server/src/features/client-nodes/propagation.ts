import { sleep } from "@dister/model";
import {
  type Clock,
  isDisterError,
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

  constructor(parts: PropagationParts) {
    this.#parts = parts;
  }

  /** Waits for all members; unreachable ones are reported as pending. */
  async waitUntilAcknowledged(logId: LogId, waitMs: number): Promise<Propagation> {
    const deadlineMs = this.#parts.clock.nowMs() + waitMs;
    const { raft } = this.#parts.member.services;
    const { members } = raft.membership;
    const answers = await Promise.all(
      members.map((member) => this.#propagationAt(member, { raft, logId, deadlineMs })),
    );
    return {
      acknowledged: answers.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
      pending: answers.flatMap(({ pending }) => pending),
    };
  }

  /** Retries until the deadline: a restarting or disconnected member can return at any moment. */
  async #propagationAt(
    { id, name }: Member,
    { raft, logId, deadlineMs }: { raft: { readonly membership: Membership }; logId: LogId; deadlineMs: number },
  ): Promise<Propagation> {
    const { clock, self } = this.#parts;
    for (;;) {
      const call: AppliedCall = { logId, waitMs: Math.max(0, deadlineMs - clock.nowMs()) };
      try {
        return await (id === self ? this.propagationHere(call) : this.#ask(id, call));
      } catch (error) {
        // Final errors: this node is stopping, or the member runs an older version.
        const final = id === self ? "DISTER_ERR_STOPPED" : "DISTER_ERR_PEER_METHOD";
        if (isDisterError(error, final) || clock.nowMs() + RETRY_MS >= deadlineMs)
          return { acknowledged: 0, pending: [name] };
      }
      await sleep(clock, RETRY_MS);
      // A removed member no longer counts.
      if (!raft.membership.members.some((member) => member.id === id)) return { acknowledged: 0, pending: [] };
    }
  }

  #ask(to: NodeId, call: AppliedCall): Promise<Propagation> {
    return this.#parts.peers.call(to, "watchers.acknowledged", call, call.waitMs + ANSWER_MS);
  }

  /** This member counts as one: its later replies include the change. */
  async propagationHere({ logId, waitMs }: AppliedCall): Promise<Propagation> {
    const { changes, clock } = this.#parts;
    const deadlineMs = clock.nowMs() + waitMs;
    await this.#applied(logId, deadlineMs);
    const { acknowledged, pending } = await changes.waitUntilSent(logId, Math.max(0, deadlineMs - clock.nowMs()));
    return { acknowledged: acknowledged + 1, pending };
  }

  /** The gateway has a shorter time limit than this wait, so repeat the call. */
  async #applied(logId: LogId, deadlineMs: number): Promise<void> {
    const { clock } = this.#parts;
    for (;;) {
      try {
        return await this.#parts.member.services.gateway.applied(logIdIndex(logId), deadlineMs - clock.nowMs());
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_TIMEOUT") || clock.nowMs() >= deadlineMs) throw error;
      }
    }
  }
}
