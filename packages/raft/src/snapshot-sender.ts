import {
  type Clock,
  DisterError,
  type Logger,
  type LogStore,
  type NodeId,
  type SnapshotReply,
  type StateMachine,
  type Timer,
  type Transport,
} from "@dister/types";
import { CountedChunks, type SnapshotTransfer } from "./observer.ts";

/** How long an interrupted transfer can be resumed, in milliseconds. It is long enough for the receiver to restart. */
const GRACE_MS = 60_000;

interface SenderParts {
  readonly log: LogStore;
  readonly stateMachine: StateMachine<unknown>;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called at the end of each transfer. */
  readonly onTransfer: (transfer: SnapshotTransfer) => void;
  /** Called whenever the transport takes a chunk. */
  readonly onChunk: (to: NodeId) => void;
}

/**
 * Sends snapshots to followers. An interrupted transfer resumes with the same snapshot, provided that the log still contains all
 * entries after that snapshot. These entries are therefore kept during transfers, and for a grace period after the last transfer.
 * When the grace period ends, the prepared snapshot is deleted.
 */
export class SnapshotSender {
  readonly #parts: SenderParts;
  readonly #stopped = Promise.withResolvers<never>();
  #isStopped = false;
  /** Number of transfers in progress. */
  #transferCount = 0;
  /** A transfer was interrupted, so the prepared snapshot may be needed again. */
  #isResumable = false;
  #heldFrom = Number.POSITIVE_INFINITY;
  /**
   * The timer that ends the grace period after the last snapshot transfer, during which the log entries after the snapshot are
   * kept.
   */
  #grace: Timer | null = null;

  constructor(parts: SenderParts) {
    this.#parts = parts;
    this.#stopped.promise.catch(() => undefined);
    // Keep a snapshot that was prepared before the restart for a while, because its receiver may resume the transfer.
    this.#startGrace(GRACE_MS);
  }

  /** Index after which receivers of snapshots need the log; infinity if there are none. */
  get heldFrom(): number {
    return this.#heldFrom;
  }

  get isSending(): boolean {
    return this.#transferCount > 0;
  }

  /**
   * Sends a snapshot.
   * @param leaderTerm - called when the snapshot is ready; returns null if this node is no longer the leader.
   * @returns the reply of the receiver, null if there is none.
   */
  async send(to: NodeId, leaderTerm: () => number | null): Promise<SnapshotReply | null> {
    const { transport, logger, clock } = this.#parts;
    // Do not prepare a snapshot for an unreachable peer.
    if (!transport.isUp(to)) return null;
    this.#grace?.cancel();
    this.#transferCount++;
    const startMs = clock.nowMs();
    let reply: SnapshotReply | null = null;
    try {
      reply = await Promise.race([this.#sendOne(to, leaderTerm), this.#stopped.promise]);
    } catch (error) {
      if (!this.#isStopped) logger.warn("sending a snapshot failed", { to, error });
    }
    this.#transferCount--;
    if (reply?.ok !== true) this.#isResumable = true;
    if (this.#transferCount === 0 && !this.#isStopped) this.#release(Math.max(GRACE_MS, clock.nowMs() - startMs));
    return reply;
  }

  /** Stops all transfers. The prepared snapshot remains for the next start. */
  stop(): void {
    this.#isStopped = true;
    this.#grace?.cancel();
    this.#stopped.reject(new DisterError("DISTER_ERR_STOPPED", { what: "the node" }));
  }

  async #sendOne(to: NodeId, leaderTerm: () => number | null): Promise<SnapshotReply | null> {
    const { log, stateMachine, transport, clock, logger, onTransfer } = this.#parts;
    this.#hold(stateMachine.applied().index);
    const outgoing = await stateMachine.outgoing(log.base().index);
    const { position, membership, content } = outgoing;
    this.#hold(position.index);
    // Only the leader of a term can send a snapshot in it.
    const term = leaderTerm();
    if (term === null) return null;
    const facts = { to, index: position.index, chunks: content.chunkCount, bytes: content.byteCount };
    const chunks = new CountedChunks((first) => {
      if (first === 0) logger.info("sending a snapshot", facts);
      else logger.info("resuming an interrupted snapshot", { ...facts, first });
      return this.#untilStopped(to, outgoing.chunksFrom(first));
    });
    const sinceMs = clock.nowMs();
    let reply: SnapshotReply | null = null;
    try {
      reply = await transport.sendSnapshot(to, { term, position, membership, content }, chunks.from);
    } finally {
      const outcome = reply === null ? "failed" : reply.ok ? "done" : "refused";
      const durationMs = clock.nowMs() - sinceMs;
      onTransfer({ direction: "sent", peer: to, index: position.index, bytes: chunks.bytes, durationMs, outcome });
    }
    return reply;
  }

  async *#untilStopped(to: NodeId, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      if (this.#isStopped) return this.#stopped.promise;
      this.#parts.onChunk(to);
      yield chunk;
    }
  }

  /**
   * Called when no transfer is running any more. Deletes the prepared snapshot, unless an interrupted transfer may resume. The
   * log entries after the snapshot are kept for another `graceMs`.
   */
  #release(graceMs: number): void {
    if (!this.#isResumable) this.#parts.stateMachine.discardOutgoing();
    this.#startGrace(graceMs);
  }

  #startGrace(graceMs: number): void {
    this.#grace = this.#parts.clock.setTimer(graceMs, () => {
      this.#isResumable = false;
      this.#heldFrom = Number.POSITIVE_INFINITY;
      this.#parts.stateMachine.discardOutgoing();
    });
  }

  #hold(index: number): void {
    this.#heldFrom = Math.min(this.#heldFrom, index);
  }
}
