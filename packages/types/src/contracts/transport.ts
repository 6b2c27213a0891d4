import type { NodeId } from "../base/ids.ts";
import type { PeerAddress } from "../cluster/membership.ts";
import type { RaftMessage, SnapshotOffer, SnapshotReply } from "../cluster/raft-message.ts";

/** Returns the chunks of a snapshot from number `first` on, 0 to the offered number of chunks. */
export type ChunksFrom = (first: number) => AsyncIterable<Uint8Array>;

/** Handles the input of a transport. */
export interface TransportReceiver {
  /**
   * Receives a message from a peer. Messages from the same peer on the same port arrive in order, but may be late, duplicated, or
   * lost.
   * @throws DisterError `DISTER_ERR_MESSAGE`, and nothing else, for a message that no correct member sends. The message then has
   * no effect, and the transport closes the connection that carried it.
   */
  message(from: NodeId, message: RaftMessage): void;
  /** A connection to the peer is established. */
  peerUp(peer: NodeId): void;
  /** The peer closed its connection or the connection broke: the peer can still be alive. */
  peerDown(peer: NodeId): void;
  /** A large message to or from the peer is incomplete, but its bytes are arriving. Repeated a few times per second. */
  peerProgress(peer: NodeId): void;
  /**
   * Receives a snapshot from a peer. Resolves when the snapshot is durable and in use, or has been rejected.
   * @param chunksFrom - requests the snapshot's chunks, starting at the given chunk number. It is called at most once, and not
   * for a rejected snapshot.
   */
  snapshot(from: NodeId, offer: SnapshotOffer, chunksFrom: ChunksFrom): Promise<SnapshotReply>;
}

/**
 * Carries Raft messages. Can lose them; never changes them or delivers those of another group or cluster.
 *
 * Duties:
 * 1. `send` never blocks, and throws only for an invalid argument; it drops messages beyond `LIMITS.sendQueueBytesMax`.
 * 2. Heartbeats, votes, and comparisons never queue after log entries or snapshots.
 * 3. The transport connects to every set peer and reconnects with backoff.
 * 4. Nothing is delivered inside `send` or before `bind`.
 * 5. `from` is the node id of the peer's handshake.
 * 6. The receiver gets the requested chunks of a snapshot unchanged and in order, each verified. A stream that ends
 *    early is an error on both sides, never a short snapshot.
 * 7. `sendSnapshot` ends when the receiver replies, at any time, and when the receiver or the connection is lost.
 */
export interface Transport {
  /** Sets the one receiver of all input. It also gets `peerUp` for the peers that are already connected. */
  bind(receiver: TransportReceiver): void;
  /** Sets or changes the address of a peer. */
  setPeer(peer: NodeId, address: PeerAddress): void;
  /** Removes a peer and closes its connections. */
  removePeer(peer: NodeId): void;
  /** True while this node has an open connection to the peer; false for a peer that was never set. */
  isUp(peer: NodeId): boolean;
  /** Sends messages in order. Payloads of entries are shared until they are sent and must not be modified. */
  send(to: NodeId, messages: readonly RaftMessage[]): void;
  /**
   * Offers a snapshot, sends the chunks that the receiver lacks, with backpressure, and resolves with the reply.
   * @throws DisterError `DISTER_ERR_PEER_UNREACHABLE` if the stream broke; the receiver then keeps its old state.
   */
  sendSnapshot(to: NodeId, offer: SnapshotOffer, chunksFrom: ChunksFrom): Promise<SnapshotReply>;
  /** Stops listening, and closes all connections. Messages that are still queued may be lost. */
  close(): Promise<void>;
}
