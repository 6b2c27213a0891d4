/** Turns three functions of an application into the full `StateMachine` contract, for a state that fits in memory. */
import {
  accepts,
  CONTRACT_CHECKS,
  checkBytes,
  checkMethods,
  checkString,
  DisterError,
  decodeMembership,
  ENTRY_KIND,
  type FileSystem,
  invariant,
  LIMITS,
  LOG_START,
  type LogEntry,
  type LogPosition,
  type Membership,
  NO_MEMBERSHIP,
  type OutgoingSnapshot,
  readEntry,
  type SnapshotContent,
  type SnapshotSink,
  type SnapshotSource,
  type StateMachine,
} from "@dister/types";
import { checksumOf, type Snapshot, SnapshotFile } from "./snapshot-file.ts";

/**
 * The state of an application. The functions may return promises, and no two calls ever run at the same time. The state
 * must be empty at the start: the node restores its last snapshot, and applies all later commands again.
 */
export interface StateFunctions<R> {
  /**
   * Applies a committed command, and returns the result that `propose` reports. The effect must depend only on the state
   * and the command. An exception stops the node, so return a rejected command as a result.
   */
  apply(command: Uint8Array): R | Promise<R>;
  /** Returns the whole state as bytes. Commands wait for this call, but not for the write of the bytes to disk. */
  snapshot(): Uint8Array | Promise<Uint8Array>;
  /** Replaces the whole state by the result of `snapshot` on this or another node. */
  restore(snapshot: Uint8Array): void | Promise<void>;
}

const checkStorage = accepts.fields({ fileSystem: CONTRACT_CHECKS.fileSystem, directory: checkString });

/**
 * Returns a state machine for `RaftNode.start`, after it has restored the snapshot in the folder, if there is one.
 * @param storage - `directory` is created if it is missing, and belongs to this node alone.
 * @throws DisterError `DISTER_ERR_INVALID` for a missing function, `DISTER_ERR_DAMAGED` for a damaged snapshot,
 *   `DISTER_ERR_NEWER`, `DISTER_ERR_DISK`.
 */
export async function openStateMachine<R>(
  functions: StateFunctions<R>,
  storage: { readonly fileSystem: FileSystem; readonly directory: string },
): Promise<StateMachine<R>> {
  // A missing `restore` would otherwise be noticed only at the first restart.
  checkMethods("functions", functions, ["apply", "snapshot", "restore"]);
  checkStorage("storage", storage);
  const file = new SnapshotFile(storage.fileSystem, storage.directory);
  const stateMachine = new SimpleStateMachine(functions, file);
  const saved = file.load();
  if (saved !== undefined) await stateMachine.switchTo(saved);
  return stateMachine;
}

/**
 * Implements `StateMachine` with the three functions of an application.
 *
 * All calls of these functions run one at a time in the queue `#calls`. Between two calls, the application's state includes
 * exactly the entries up to `#applied`. If `apply` or `restore` throws, the state may be half changed, so all later calls fail
 * with the same error, and the state is never saved or sent.
 *
 * Writes of the snapshot file run in the queue `#saves`. Each task there also takes or restores its snapshot, so an older
 * snapshot never replaces a newer one in the file. Unfinished transfers are kept in memory only, and start again after a restart.
 */
class SimpleStateMachine<R> implements StateMachine<R> {
  readonly #functions: StateFunctions<R>;
  readonly #file: SnapshotFile;
  readonly #calls = new TaskQueue();
  readonly #saves = new TaskQueue();
  #applied = LOG_START;
  #durable = LOG_START;
  #restoredFrom = LOG_START;
  #membership: Membership | undefined;
  #failure: { readonly error: unknown } | undefined;
  #outgoing: OutgoingSnapshot | undefined;
  /** The chunks of an interrupted incoming transfer. */
  #suspended: { readonly digest: string; readonly chunks: Uint8Array[] } | undefined;

  constructor(functions: StateFunctions<R>, file: SnapshotFile) {
    this.#functions = functions;
    this.#file = file;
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
        results.push(kind === ENTRY_KIND.command ? await this.#functions.apply(payload) : undefined);
        this.#applied = { index, term };
      }
      return results;
    });
  }

  checkpoint(): Promise<LogPosition> {
    return this.#saves.run(async () => {
      if (this.#durable.index === this.#applied.index) return this.#durable;
      const snapshot = await this.#takeSnapshot();
      await this.#file.save(snapshot);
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

  /** Replaces the application's state with a snapshot. The snapshot must already be saved on disk. */
  switchTo({ position, membership, restoredFrom, state }: Snapshot): Promise<void> {
    return this.#change(async () => {
      await this.#functions.restore(state);
      this.#applied = position;
      this.#durable = position;
      this.#restoredFrom = restoredFrom;
      this.#membership = membership;
    });
  }

  /** Saves a received snapshot first, so that the old state remains in use if the disk fails. */
  #install(snapshot: Snapshot): Promise<void> {
    return this.#saves.run(async () => {
      await this.#file.save(snapshot);
      await this.switchTo(snapshot);
    });
  }

  #takeSnapshot(onTaken?: () => void): Promise<Snapshot> {
    return this.#call(async () => {
      const bytes = await this.#functions.snapshot();
      checkBytes("result of snapshot", bytes);
      // The bytes are copied, because the application may change them with its next command.
      const state = Buffer.from(bytes);
      onTaken?.();
      return { position: this.#applied, membership: this.#membership, restoredFrom: this.#restoredFrom, state };
    });
  }

  #change<T>(task: () => Promise<T>): Promise<T> {
    return this.#call(() =>
      task().catch((error: unknown) => {
        this.#failure = { error };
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

/** Runs tasks one after the other, also after one has failed. */
class TaskQueue {
  #last: Promise<unknown> = Promise.resolve();

  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(task);
    this.#last = result.catch(() => undefined);
    return result;
  }
}
