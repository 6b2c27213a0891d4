import { type Consistency, type LogId, logIdIndex, type ReplyMetadata, type StateReader } from "@dister/types";
import type { MemberState } from "../cluster/member-state.ts";
import type { Gateway } from "./gateway.ts";

/** Result of a read. */
export interface Answer<T> {
  readonly value: T;
  /** The value includes every write up to this log id. */
  readonly logId: LogId;
  /** Source and age of the value; absent if this node is up to date. */
  readonly metadata?: ReplyMetadata;
}

interface ReadsParts {
  readonly state: Pick<StateReader, "appliedLogId">;
  readonly member: MemberState<{ readonly gateway: Gateway }>;
  /** Milliseconds since this node lost its leader; undefined if it has had none since its start. */
  readonly leaderlessMs: () => number | undefined;
}

/** Gives the reads of a member their consistency. All of them read the state that it has applied itself. */
export class Reads {
  readonly #parts: ReadsParts;

  constructor(parts: ReadsParts) {
    this.#parts = parts;
  }

  /**
   * Waits until a synchronous read has the requested consistency.
   * @throws DisterError `DISTER_ERR_NOT_FORMED`, and as {@link Gateway.readBarrier}.
   */
  ready(consistency: Consistency): Promise<void> | undefined {
    const { gateway } = this.#parts.member.services;
    return consistency === "linearizable" ? gateway.readBarrier() : undefined;
  }

  /** Resolves when the state includes a log id. @throws DisterError `DISTER_ERR_TIMEOUT`. */
  applied(logId: LogId): Promise<void> {
    return this.#parts.member.services.gateway.applied(logIdIndex(logId), Number.POSITIVE_INFINITY);
  }

  /** Adds the log id to a value that was read in this turn, and marks a local one as stale without a leader. */
  answer<T>(value: T, consistency: Consistency): Answer<T> {
    const { state, member, leaderlessMs } = this.#parts;
    const logId = state.appliedLogId();
    if (consistency === "linearizable" || member.services.raft.leader !== null) return { value, logId };
    const ageMs = leaderlessMs();
    return { value, logId, metadata: { stale: true, ...(ageMs !== undefined && { ageMs }), logid: logId } };
  }
}
