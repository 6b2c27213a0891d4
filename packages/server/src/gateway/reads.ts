import { type Consistency, DisterError, type LogId, type ReplyMetadata, type StateReader } from "@dister/types";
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

  /** Adds the log id to a value that was read in this turn, and marks a local one as stale without a leader. */
  answer<T>(value: T, consistency: Consistency): Answer<T> {
    const { state, member, leaderlessMs } = this.#parts;
    const logId = state.appliedLogId();
    if (consistency === "linearizable" || member.services.raft.leader !== null) return { value, logId };
    const ageMs = leaderlessMs();
    return { value, logId, metadata: { stale: true, ...(ageMs !== undefined && { ageMs }), logid: logId } };
  }
}
