/** Turns three functions of an application into the full `StateMachine` contract, for a state that fits in memory. */

import {
  DisterError,
  ENTRY_KIND,
  LIMITS,
  type LogEntry,
  type LogPosition,
  type Membership,
  type OutgoingSnapshot,
  type SnapshotContent,
  type SnapshotSink,
  type SnapshotSource,
  type StateMachine,
} from "@dister/types";
import { decodeMembership, invariant, LOG_START, NO_MEMBERSHIP, readEntry } from "@dister/types/internal";
import {
  type ArgumentCheck,
  accepts,
  CONTRACT_CHECKS,
  checkFunction,
  checkString,
  invalidArgument,
} from "@dister/types/internal/arguments";
import { asBuffer } from "@dister/types/internal/platform";
import { bytesOf } from "./given-bytes.ts";
import { checksumOf, type Snapshot, SnapshotFile, type SnapshotPlace } from "./snapshot-file.ts";
import { TaskQueue } from "./task-queue.ts";

/**
 * The state of an application, as three functions. They may return promises, and no two calls ever run at the same time. An
 * exception from any of them stops the replica.
 * @typeParam Result - what `apply` returns, and `propose` reports.
 */
export interface StateFunctions<Result> {
  /**
   * Applies a committed command. The effect must depend only on the state and the arguments, and never on a clock or a random
   * number (Raft §2). To reject a command, return that as a result: an exception would stop every replica, also after a restart.
   * @param command - a copy that belongs to this call, and fills its own `ArrayBuffer`.
   * @param index - the position of the command in the log. It is the same on every replica, and rises with gaps.
   */
  apply(command: Buffer, index: number): Result | Promise<Result>;
  /**
   * Returns the whole state, at most 2 GiB. A string is stored as UTF-8, and bytes are copied. Commands wait for this call, but not
   * for the write to disk (Raft §7).
   */
  snapshot(): string | Uint8Array | Promise<string | Uint8Array>;
  /**
   * Replaces the whole state by the result of `snapshot` on this or another replica. Its own result is ignored.
   * @param snapshot - a copy that belongs to this call.
   * @param index - the snapshot includes all commands up to this index.
   */
  restore(snapshot: Buffer, index: number): unknown;
  /**
   * Says which commands the state already has. Only its value at the start counts.
   * - `"in-memory"`: none, because each start begins with an empty state. The replica restores its last snapshot, and applies all
   *   later commands again.
   * - A number, for a state that survives a restart: the last `index` that `apply` or `restore` has stored, in one transaction with
   *   its change, or 0 at the first start. Commands up to it are not applied again.
   */
  readonly appliedIndex: number | "in-memory";
}

/** Returns the index up to which the state has the commands at a start. */
export function storedIndexOf({ appliedIndex }: StateFunctions<unknown>): number {
  return appliedIndex === "in-memory" ? 0 : appliedIndex;
}

/** `appliedIndex` has no default: a state on disk that was taken for one in memory would get its commands twice, without an error. */
export const checkStateFunctions: ArgumentCheck = accepts.having({
  apply: checkFunction,
  snapshot: checkFunction,
  restore: checkFunction,
  appliedIndex(field, value) {
    if (value === "in-memory" || (Number.isSafeInteger(value) && (value as number) >= 0)) return;
    const allowed =
      '"in-memory" for a state that is empty at each start, or the last index that a state on disk has stored, read from that state at each start';
    throw invalidArgument(field, value, allowed);
  },
});

/** Thrown in place of a call of the application, whose state is therefore still intact. */
export class SkippedCall extends DisterError {}

const checkStorage = accepts.fields({
  fileSystem: CONTRACT_CHECKS.fileSystem,
  directory: checkString,
  owner: accepts.optional(checkString),
});

/**
 * Returns a state machine for `RaftNode.start`, after it has restored the snapshot in the directory, if there is one.
 * @param storage - `directory` is created if it is missing, and belongs to this node alone. `owner` is the id of this node.
 * @throws DisterError `DISTER_ERR_INVALID` for a missing function or `appliedIndex`, `DISTER_ERR_DAMAGED` for a damaged snapshot,
 *   `DISTER_ERR_IDENTITY` for the snapshot of another owner, `DISTER_ERR_NEWER`, `DISTER_ERR_DISK`.
 */
export async function openStateMachine<R>(
  functions: StateFunctions<R>,
  storage: SnapshotPlace,
): Promise<StateMachine<R> & { saveAtClose(): Promise<void> }> {
  // A missing `restore` would otherwise be noticed only at the first restart.
  checkStateFunctions("functions", functions);
  checkStorage("storage", storage);
  const stateMachine = new SimpleStateMachine(functions, storage);
  await stateMachine.load();
  return stateMachine;
}

/**
 * Implements `StateMachine` with the three functions of an application.
 *
 * All calls of these functions run one at a time in the queue `#calls`. Between two calls, the application's state includes
 * exactly the entries up to `#applied`, or up to `#storedIndex` if that is higher. No snapshot is taken in the second case.
 * If `apply` or `restore` throws, the state may be half changed, so all later calls fail
 * with the same error, and the state is never saved or sent.
 *
 * Writes of the snapshot file run in the queue `#saves`. Each task there also takes or restores its snapshot, so an older
 * snapshot never replaces a newer one in the file. Unfinished transfers are kept in memory only, and start again after a restart.
 */
class SimpleStateMachine<R> implements StateMachine<R> {
  readonly #functions: StateFunctions<R>;
  readonly #file: SnapshotFile;
  /** Does not count as durable, so the log keeps all entries after `#file`, and this file can always be deleted. */
  readonly #fileAtClose: SnapshotFile;
  readonly #calls = new TaskQueue();
  readonly #saves = new TaskQueue();
  #applied = LOG_START;
  /** The index up to which the application had stored the commands before this start. */
  #storedIndex: number;
  /** The index of the last command that the application has applied since this start. */
  #lastCommandIndex = 0;
  #durable = LOG_START;
  #restoredFrom = LOG_START;
  #membership: Membership | undefined;
  #failure: { readonly error: unknown } | undefined;
  #outgoing: OutgoingSnapshot | undefined;
  /** The chunks of an interrupted incoming transfer. */
  #suspended: { readonly digest: string; readonly chunks: Uint8Array[] } | undefined;

  constructor(functions: StateFunctions<R>, place: SnapshotPlace) {
    this.#functions = functions;
    this.#file = new SnapshotFile(place);
    this.#fileAtClose = new SnapshotFile(place, "snapshot-at-close");
    this.#storedIndex = storedIndexOf(functions);
  }

  applied = (): LogPosition => this.#applied;
  durable = (): LogPosition => this.#durable;
  restoredFrom = (): LogPosition => this.#restoredFrom;
  membership = (): Membership | undefined => this.#membership;

  apply(entries: readonly LogEntry[]): Promise<(R | undefined)[]> {
    return this.#change(async () => {
      const results: (R | undefined)[] = [];
      for (const entry of entries) {
        const { index, term, kind, payload } = entry;
        invariant(index === this.#applied.index + 1, `entry ${index} is applied after ${this.#applied.index}`);
        if (kind === ENTRY_KIND.membership) this.#membership = readEntry(entry, decodeMembership);
        const isNew = kind === ENTRY_KIND.command && index > this.#storedIndex;
        results.push(isNew ? await this.#functions.apply(asBuffer(payload), index) : undefined);
        if (isNew) this.#lastCommandIndex = index;
        this.#applied = { index, term };
      }
      return results;
    });
  }

  checkpoint(): Promise<LogPosition> {
    return this.#saves.run(async () => {
      if (this.#durable.index === this.#applied.index || this.#isStateAhead) return this.#durable;
      const snapshot = await this.#takeSnapshot();
      await this.#save(this.#file, snapshot);
      this.#durable = snapshot.position;
      return this.#durable;
    });
  }

  async snapshot(onTaken?: () => void): Promise<SnapshotSource> {
    const offer = offerOf(await this.#takeSnapshot(onTaken));
    return {
      position: offer.position,
      membership: offer.membership,
      chunks: offer.chunksFrom(0),
      close: () => undefined,
    };
  }

  async outgoing(from: number): Promise<OutgoingSnapshot> {
    if (this.#outgoing === undefined || this.#outgoing.position.index < from) {
      this.#outgoing = offerOf(await this.#takeSnapshot());
    }
    return this.#outgoing;
  }

  discardOutgoing(): void {
    this.#outgoing = undefined;
  }

  async restore(position: LogPosition, membership: Membership, content?: SnapshotContent): Promise<SnapshotSink> {
    const suspended = this.#suspended;
    const chunks = suspended !== undefined && suspended.digest === content?.digest ? suspended.chunks : [];
    this.#suspended = undefined;
    return {
      chunkCount: chunks.length,
      write: async (chunk) => void chunks.push(Buffer.from(chunk)),
      commit: async () => {
        // Empty the list of chunks, so that a later transfer does not resume with damaged chunks.
        const state = Buffer.concat(chunks.splice(0));
        if (content !== undefined && checksumOf(state).toString("hex") !== content.digest) {
          throw new DisterError("DISTER_ERR_SNAPSHOT", { reason: "its checksum does not match" });
        }
        await this.#install({ position, membership, restoredFrom: position, state });
      },
      abort: () => undefined,
      suspend: () => {
        if (content !== undefined) this.#suspended = { digest: content.digest, chunks };
      },
    };
  }

  close(): Promise<void> {
    return this.#saves.run(async () => undefined);
  }

  /** Saves an intact state in memory that has new commands, so that the next start runs `restore`. Raft must have stopped. */
  async saveAtClose(): Promise<void> {
    const isInMemory = this.#functions.appliedIndex === "in-memory";
    if (!isInMemory || this.#failure !== undefined || this.#lastCommandIndex <= this.#durable.index) return;
    try {
      await this.#save(this.#fileAtClose, await this.#takeSnapshot());
    } catch (error) {
      // A partial file would keep the disk full.
      await this.#fileAtClose.remove().catch(() => undefined);
      throw error;
    }
  }

  /** Continues from the newest snapshot on disk, at the start. */
  async load(): Promise<void> {
    const regular = this.#file.load();
    const durable = regular?.position ?? LOG_START;
    const atClose = this.#fileAtClose.load(". Delete this file, which loses nothing, and start again");
    const snapshot = atClose !== undefined && atClose.position.index > durable.index ? atClose : regular;
    if (snapshot === undefined) return;
    if (snapshot.position.index > this.#storedIndex) await this.#switchTo(snapshot);
    else this.#moveTo(snapshot);
    this.#durable = durable;
  }

  /** Removes the snapshot of the last `close` first, so that the disk never needs room for more than two snapshots. */
  async #save(file: SnapshotFile, snapshot: Snapshot): Promise<void> {
    await this.#fileAtClose.remove();
    await file.save(snapshot);
  }

  get #isStateAhead(): boolean {
    return this.#storedIndex > this.#applied.index;
  }

  /** Replaces the application's state with a snapshot. The snapshot must already be saved on disk. */
  #switchTo(snapshot: Snapshot): Promise<void> {
    return this.#change(async () => {
      await this.#functions.restore(asBuffer(snapshot.state), snapshot.position.index);
      this.#storedIndex = 0;
      this.#moveTo(snapshot);
    });
  }

  #moveTo({ position, membership, restoredFrom }: Snapshot): void {
    this.#applied = position;
    this.#durable = position;
    this.#restoredFrom = restoredFrom;
    this.#membership = membership;
  }

  /** Saves a received snapshot first, so that the old state remains in use if the disk fails. */
  #install(snapshot: Snapshot): Promise<void> {
    return this.#saves.run(async () => {
      await this.#save(this.#file, snapshot);
      await this.#switchTo(snapshot);
    });
  }

  #takeSnapshot(onTaken?: () => void): Promise<Snapshot> {
    return this.#call(async () => {
      if (this.#isStateAhead)
        throw new DisterError("DISTER_ERR_SNAPSHOT", { reason: "this node is still replaying its log" });
      const bytes = bytesOf("result of snapshot", await this.#functions.snapshot());
      // The bytes are copied, because the application may change them with its next command.
      const state = Buffer.from(bytes);
      onTaken?.();
      return { position: this.#applied, membership: this.#membership, restoredFrom: this.#restoredFrom, state };
    });
  }

  #change<T>(task: () => Promise<T>): Promise<T> {
    return this.#call(() =>
      task().catch((error: unknown) => {
        if (!(error instanceof SkippedCall)) this.#failure = { error };
        throw error;
      }),
    );
  }

  #call<T>(task: () => Promise<T>): Promise<T> {
    return this.#calls.run(() => (this.#failure === undefined ? task() : Promise.reject(this.#failure.error)));
  }
}

/** Cuts a snapshot into chunks. An empty state is one empty chunk. */
function offerOf({ position, membership = NO_MEMBERSHIP, state }: Snapshot): OutgoingSnapshot {
  const size = LIMITS.snapshotChunkBytes;
  const chunkCount = Math.max(1, Math.ceil(state.length / size));
  return {
    position,
    membership,
    content: { digest: checksumOf(state).toString("hex"), chunkCount, byteCount: state.length },
    chunksFrom: async function* (first) {
      for (let chunk = first; chunk < chunkCount; chunk++) yield state.subarray(chunk * size, (chunk + 1) * size);
    },
  };
}
