import type { ChunksFrom, Logger, NodeId } from "@dister/types";

/** Result of a snapshot transfer. */
export interface SnapshotTransfer {
  readonly direction: "sent" | "received";
  readonly peer: NodeId;
  /** Index of the last entry in the snapshot. */
  readonly index: number;
  /** Bytes sent or received in this transfer, also if it failed; without the chunks of earlier attempts. */
  readonly bytes: number;
  readonly durationMs: number;
  /** How the transfer ended. `refused` means that the receiver already has the entries, or follows another leader. */
  readonly outcome: "done" | "refused" | "failed";
}

/**
 * Receives events for metrics and status output. Calls are synchronous and part of the node's loop: they must be fast
 * and must not throw.
 */
export interface RaftObserver {
  /** This node, the leader, has appended a proposal at `index`. */
  proposed(index: number): void;
  /** The known commit index has increased to `index`. */
  committed(index: number): void;
  /** A batch of entries is applied. */
  applied(entryCount: number, durationMs: number): void;
  /** A connection to the peer is open; called once per change. */
  peerUp(peer: NodeId): void;
  /** The connection to the peer is closed; called once per change. */
  peerDown(peer: NodeId): void;
  snapshot(transfer: SnapshotTransfer): void;
}

const nothing = (): void => {};

/** Ignores all events. */
export const NO_OBSERVER: RaftObserver = Object.freeze({
  proposed: nothing,
  committed: nothing,
  applied: nothing,
  peerUp: nothing,
  peerDown: nothing,
  snapshot: nothing,
});

/** Logs that a snapshot was sent or received. Failed transfers are skipped, because they are logged where they fail. */
export function logTransfer(logger: Logger, transfer: SnapshotTransfer): void {
  const { direction, peer, index, bytes, durationMs, outcome } = transfer;
  if (outcome === "failed") return;
  const fields = { peer, index, bytes, durationMs: Math.round(durationMs), outcome };
  if (direction === "sent") logger.info("snapshot sent", fields);
  else logger.info("snapshot received", fields);
}

/** Forwards chunks and counts their bytes. */
export class CountedChunks {
  readonly #chunksFrom: ChunksFrom;
  bytes = 0;

  constructor(chunksFrom: ChunksFrom) {
    this.#chunksFrom = chunksFrom;
  }

  readonly from: ChunksFrom = (first) => this.#counted(first);

  async *#counted(first: number): AsyncGenerator<Uint8Array> {
    for await (const chunk of this.#chunksFrom(first)) {
      this.bytes += chunk.length;
      yield chunk;
    }
  }
}
