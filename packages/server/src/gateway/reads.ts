import {
  type Consistency,
  DisterError,
  type Freshness,
  type LogId,
  type ReplyMetadata,
  type StateReader,
} from "@dister/types";
import type { MemberState } from "../cluster/member-state.ts";
import type { Gateway } from "./gateway.ts";

/** Result of a read. */
export interface Answer<T> {
  readonly value: T;
  /** The value includes every write up to this log id. */
  readonly logId: LogId;
  /** Source and age of the value; absent if this node is up to date. */
  readonly metadata?: ReplyMetadata | undefined;
}

interface ReadsParts {
  readonly state: Pick<StateReader, "appliedLogId" | "access">;
  readonly member: MemberState<{
    readonly gateway: Gateway;
    /** Resolves when a leader has confirmed the state after the start, or has had the time to. */
    readonly settled: Promise<void>;
  }>;
}

/** Gives the reads of a member their consistency. All of them read the state that it has applied itself. */
export class Reads {
  readonly #parts: ReadsParts;

  constructor(parts: ReadsParts) {
    this.#parts = parts;
  }

  /**
   * Waits until a synchronous read has the requested consistency. Returns no promise for the usual local read.
   * @param maxStale - highest age of a local read, in milliseconds.
   * @throws DisterError `DISTER_ERR_NOT_FORMED`, `DISTER_ERR_BEHIND`, `DISTER_ERR_STALE`, and as {@link Gateway.readBarrier}.
   */
  ready(consistency: Consistency, maxStale = Number.POSITIVE_INFINITY): Promise<void> | undefined {
    const { gateway, raft } = this.#parts.member.services;
    if (consistency === "linearizable") return gateway.readBarrier();
    const { ageMs, isStale } = raft.freshness();
    if (isStale) return this.#readyIfStale();
    if (ageMs <= maxStale) return undefined;
    return gateway.readBarrier(raft.staleMs).catch((cause: unknown) => {
      const details = { ageMs: Math.ceil(raft.freshness().ageMs), allowed: maxStale };
      throw new DisterError("DISTER_ERR_STALE", details, { cause });
    });
  }

  /** A stale state is better than none, unless it is far from the present or its tokens may have been revoked. */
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

  /** Resolves when this node has every change but those of the last moment. @throws DisterError as {@link Reads.ready}. */
  current(): Promise<void> | undefined {
    return this.#parts.member.services.raft.freshness().isStale ? this.ready("linearizable") : undefined;
  }

  /**
   * Catches up to a log id that a caller has sent.
   * @returns false if the cluster has not reached it, so that it must be from another one.
   * @throws DisterError as {@link ready}.
   */
  async includes(logId: LogId): Promise<boolean> {
    const { state } = this.#parts;
    if (logId > state.appliedLogId()) await this.ready("linearizable");
    return logId <= state.appliedLogId();
  }

  /** As {@link includes}, for `minIndex`. @throws DisterError `DISTER_ERR_INVALID` in place of false. */
  async applied(logId: LogId): Promise<void> {
    if (await this.includes(logId)) return;
    const allowed = `a log id of this cluster, at most ${this.#parts.state.appliedLogId()}`;
    throw new DisterError("DISTER_ERR_INVALID", { field: "minIndex", got: logId, allowed });
  }

  /** Adds the log id to a value that was read in this turn, and marks a local one if the state is stale. */
  answer<T>(value: T, consistency: Consistency): Answer<T> {
    const { state, member } = this.#parts;
    const logId = state.appliedLogId();
    if (consistency === "linearizable") return { value, logId };
    const { freshness } = member;
    if (!freshness.isStale) return { value, logId };
    return { value, logId, metadata: { stale: true, ...knownAge(freshness), logid: logId } };
  }
}

/** The age for a reply; absent if the state has not been confirmed since the start. */
export function knownAge({ ageMs }: Freshness): { ageMs?: number } {
  return Number.isFinite(ageMs) ? { ageMs: Math.ceil(ageMs) } : {};
}

export function behindError(): DisterError {
  return new DisterError("DISTER_ERR_BEHIND", { reason: "it has not applied entries that the cluster has committed" });
}
