import { DisterError, type LogId, type StateReader } from "@dister/types";
import type { Consistency, Freshness, ReplyMetadata } from "@dister/types/internal";
import type { MemberState } from "../cluster/member-state.ts";
import type { Gateway } from "./gateway.ts";

/** Result of a read. */
export interface Answer<T> {
  readonly value: T;
  /** The value includes every write up to this log id. */
  readonly logId: LogId;
  /**
   * Extra fields for the reply that tell whether the value is stale or came from a cache, and how old it is. Absent if the value
   * was read from this node's own, current state.
   */
  readonly metadata?: ReplyMetadata | undefined;
}

interface ReadsParts {
  readonly state: Pick<StateReader, "appliedLogId" | "access">;
  readonly member: MemberState<{
    readonly gateway: Gateway;
    /** Resolves when a leader has confirmed the state for the first time since the start, or the wait for that has timed out. */
    readonly settled: Promise<void>;
  }>;
}

/**
 * Makes the reads of a member wait until they have the requested consistency. All reads use the state that the member has
 * applied.
 */
export class Reads {
  readonly #parts: ReadsParts;

  constructor(parts: ReadsParts) {
    this.#parts = parts;
  }

  /**
   * Waits until a synchronous read of the state has the requested consistency. Returns no promise for the usual local read.
   * @param maxStaleMs - maximum age of the state for a local read, in milliseconds.
   * @throws DisterError `DISTER_ERR_NOT_FORMED`, `DISTER_ERR_BEHIND`, `DISTER_ERR_STALE`, and as {@link Gateway.readBarrier}.
   */
  ready(consistency: Consistency, maxStaleMs = Number.POSITIVE_INFINITY): Promise<void> | undefined {
    const { gateway, raft } = this.#parts.member.services;
    if (consistency === "linearizable") return gateway.readBarrier();
    const { ageMs, isStale } = raft.freshness();
    if (isStale) return this.#readyIfStale();
    if (ageMs <= maxStaleMs) return undefined;
    return gateway.readBarrier(raft.staleMs).catch((cause: unknown) => {
      const details = { ageMs: Math.ceil(raft.freshness().ageMs), allowed: maxStaleMs };
      throw new DisterError("DISTER_ERR_STALE", details, { cause });
    });
  }

  /**
   * Allows a local read of a stale state, which is better than no answer. Throws if the node has no state yet. If the node knows
   * that it lacks committed entries, this also throws in two cases: no leader has confirmed its state since it started, or the
   * cluster has tokens, which the missing entries may revoke.
   */
  async #readyIfStale(): Promise<void> {
    const { member, state } = this.#parts;
    await member.services.settled;
    const { raft } = member.services;
    const { ageMs, isBehind } = raft.freshness();
    if (ageMs === Number.POSITIVE_INFINITY && !raft.membership.members.some(({ id }) => id === raft.id)) {
      throw new DisterError("DISTER_ERR_BEHIND", { reason: "it has not received the state yet" });
    }
    if (isBehind && (ageMs === Number.POSITIVE_INFINITY || state.access().tokens.size > 0)) throw behindError();
  }

  /**
   * Resolves when the state of this node is not stale. If it is stale, this waits for a read barrier.
   * @throws DisterError as {@link Reads.ready}.
   */
  current(): Promise<void> | undefined {
    return this.#parts.member.services.raft.freshness().isStale ? this.ready("linearizable") : undefined;
  }

  /**
   * Catches up to a log id that a caller has sent.
   * @returns false if the cluster has not reached that log id, which must then come from another cluster.
   * @throws DisterError as {@link ready}.
   */
  async includes(logId: LogId): Promise<boolean> {
    const { state } = this.#parts;
    if (logId > state.appliedLogId()) await this.ready("linearizable");
    return logId <= state.appliedLogId();
  }

  /** As {@link includes}, for the parameter `minLogId`. @throws DisterError `DISTER_ERR_INVALID` instead of returning false. */
  async applied(logId: LogId): Promise<void> {
    if (await this.includes(logId)) return;
    const allowed = `a log id of this cluster, at most ${this.#parts.state.appliedLogId()}`;
    throw new DisterError("DISTER_ERR_INVALID", { field: "minLogId", got: logId, allowed });
  }

  /**
   * Combines a value with the log id that this node has applied. The value must have been read in the same turn of the event
   * loop. Unless the read was linearizable, the answer is marked as stale if this node's state may be outdated.
   */
  answer<T>(value: T, consistency: Consistency): Answer<T> {
    const { state, member } = this.#parts;
    const logId = state.appliedLogId();
    if (consistency === "linearizable") return { value, logId };
    const { freshness } = member;
    if (!freshness.isStale) return { value, logId };
    return { value, logId, metadata: { stale: true, ...knownAge(freshness), logId } };
  }
}

/**
 * Returns the age of this node's state as the field `ageMs` of a reply. The field is absent if the age is unknown, because no
 * leader has confirmed the state since this node started.
 */
export function knownAge({ ageMs }: Freshness): { ageMs?: number } {
  return Number.isFinite(ageMs) ? { ageMs: Math.ceil(ageMs) } : {};
}

export function behindError(): DisterError {
  return new DisterError("DISTER_ERR_BEHIND", { reason: "it has not applied entries that the cluster has committed" });
}
