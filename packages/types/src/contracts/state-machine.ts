import type { LogEntry, LogPosition } from "../cluster/log-entry.ts";
import type { Membership } from "../cluster/membership.ts";
import type { SnapshotContent } from "../cluster/raft-message.ts";

/** A readable snapshot. */
export interface SnapshotSource {
  readonly position: LogPosition;
  readonly membership: Membership;
  /** The chunks in order, each at most `LIMITS.snapshotChunkBytes`; equal on every node for the same position. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Releases the resources of the snapshot; required, also after an error. */
  close(): void;
}

/** A snapshot that is ready to send, completely or from any chunk on, any number of times. */
export interface OutgoingSnapshot {
  readonly position: LogPosition;
  readonly membership: Membership;
  readonly content: SnapshotContent;
  /**
   * Returns the chunks in order from number `first` on, 0 to `content.chunkCount`. Each is verified when it is read.
   * @throws DisterError `DISTER_ERR_SNAPSHOT` during the read if the snapshot was discarded or is damaged; a damaged
   *   snapshot is not offered again.
   */
  chunksFrom(first: number): AsyncIterable<Uint8Array>;
}

/** Receives a snapshot; the current state remains in use until `commit`. */
export interface SnapshotSink {
  /** Number of chunks already present from a suspended transfer; the next chunk to write has this number. */
  readonly chunkCount: number;
  /** Writes the next chunk; after the promise resolves, this process does not need the chunk again. */
  write(chunk: Uint8Array): Promise<void>;
  /**
   * Verifies the snapshot and replaces the state; resolves when the new state is durable.
   * @throws DisterError `DISTER_ERR_SNAPSHOT` if the snapshot is incomplete or damaged; the old state remains in use.
   */
  commit(): Promise<void>;
  /** Cancels the transfer and removes the received chunks; no effect after the end. */
  abort(): void;
  /**
   * Stops receiving the snapshot, and keeps the received chunks so that the next `restore` of the same content can resume. If
   * `restore` was called without `content`, this is the same as `abort`. It has no effect once the transfer has ended.
   */
  suspend(): void;
}

/**
 * Applies the log. `R` is the result of a command entry. `Store` of `@dister/store` implements this contract.
 * A replica of `@dister/raft` needs only the three `StateFunctions`.
 *
 * Duties:
 * 1. Applying is deterministic: it depends only on the state and the entry, never on clocks, random numbers, hash
 *    order, or I/O.
 * 2. The entries and the applied position change in one transaction: a crash leaves both or neither.
 * 3. `applied` is visible to readers; `durable` survives power loss; `durable <= applied`.
 * 4. A membership entry sets the membership as of its index.
 * 5. An entry at or below `applied` and a gap are broken invariants. An undecodable entry stops the node with
 *    `DISTER_ERR_ENTRY`, as on every other node; a rejected command is a normal result.
 * 6. A snapshot has the state of one position, even if entries are applied during the read.
 * 7. Reading and building a large snapshot happens in small steps that yield to the event loop.
 * 8. `outgoing` returns the same snapshot until it is discarded or older than requested. It may be kept across
 *    restarts.
 * 9. A suspended transfer keeps every intact chunk, and may keep them across restarts. A `restore`
 *    of different content removes them: there is at most one suspended transfer.
 */
export interface StateMachine<R = unknown> {
  /** Returns the position of the last entry that readers see; `{0, 0}` for an empty state. */
  applied(): LogPosition;
  /** Returns the position up to which the state survives a power loss. The log must keep all later entries. */
  durable(): LogPosition;
  /** Returns the log position of the last snapshot that was restored, or `{0, 0}` if none was. */
  restoredFrom(): LogPosition;
  /** Membership as of `applied`; undefined before the first membership entry or restored snapshot. */
  membership(): Membership | undefined;
  /**
   * Applies consecutive entries; returns one result per entry, undefined for entries without a command.
   * @throws DisterError `DISTER_ERR_ENTRY` for an entry that no member can apply. Every failure is final.
   */
  apply(entries: readonly LogEntry[]): Promise<readonly (R | undefined)[]>;
  /**
   * Writes the effects of all applied entries durably to disk, and returns the log position up to which the state is now durable.
   */
  checkpoint(): Promise<LogPosition>;
  /**
   * Takes a snapshot of the applied state.
   * @param onTaken - called at the moment when the state equals the snapshot, which may be later than this call.
   */
  snapshot(onTaken?: () => void): Promise<SnapshotSource>;
  /**
   * Returns a snapshot to send: the existing one if its position is at least `from`, otherwise a new one.
   * @throws DisterError `DISTER_ERR_DISK_FULL` if there is no space for a new snapshot; nothing else changes.
   */
  outgoing(from: number): Promise<OutgoingSnapshot>;
  /** Removes the snapshot that is ready to send; its readers may get an error. No effect if there is none. */
  discardOutgoing(): void;
  /**
   * Starts to receive a snapshot; a second call ends the first transfer.
   * @param content - identity of the content, with which a suspended transfer can resume.
   * @throws DisterError `DISTER_ERR_STOPPED` if the state machine has stopped for good, which stops the node. After any other
   *   error, the leader offers the snapshot again.
   */
  restore(position: LogPosition, membership: Membership, content?: SnapshotContent): Promise<SnapshotSink>;
  /** Releases the files of the state. No entry may be applied afterwards. */
  close(): Promise<void>;
}
