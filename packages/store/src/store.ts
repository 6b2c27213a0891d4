import {
  type CommandOutcome,
  DisterError,
  type GivenEntry,
  isDisterError,
  LIMITS,
  type Logger,
  type LogPosition,
  type Membership,
  type OutgoingSnapshot,
  type Scheduler,
  type SnapshotContent,
  type SnapshotSink,
  type SnapshotSource,
  type StateMachine,
} from "@dister/types";
import { LOG_ID_RANDOM_SIZE } from "@dister/types/internal";
import { checkFunction, checkInteger, completeEntries, invalidArgument } from "@dister/types/internal/arguments";
import { applyEntries } from "./apply.ts";
import { renumber } from "./backup/renumber.ts";
import { doubtResults } from "./backup/restored-instances.ts";
import { StoreReader } from "./reader.ts";
import { snapshotError } from "./snapshot/chunks.ts";
import type { RestoredState } from "./snapshot/filler.ts";
import { IncomingChunks } from "./snapshot/incoming.ts";
import { OutgoingSnapshotFile } from "./snapshot/outgoing.ts";
import { StoreSnapshotSink } from "./snapshot/sink.ts";
import { StoreSnapshotSource } from "./snapshot/source.ts";
import { writeChanges } from "./sqlite/checkpoint.ts";
import { MEMORY_PATH } from "./sqlite/database.ts";
import { databaseError } from "./sqlite/database-error.ts";
import {
  hasRoomForRewrite,
  incomingPath,
  removeDatabase,
  removeSideFiles,
  replaceDatabase,
  rewrittenPath,
  syncWriteAheadLog,
} from "./sqlite/database-file.ts";
import { load } from "./sqlite/load.ts";
import { createDatabase, FilePersister, MemoryPersister, type Persister } from "./sqlite/persister.ts";
import { schemaSql } from "./sqlite/schema.ts";
import { emptyState, type State } from "./state.ts";
import { checkedMeta, type StoreOptions } from "./store-arguments.ts";
import { TABLES } from "./tables.ts";

interface StoreParts extends Required<Pick<StoreOptions, "logger" | "scheduler">> {
  /** Releases the lock of the database. */
  readonly unlock: () => void;
}

/**
 * The state machine of a node, created by `openStore`. Entries are applied in memory only, and `checkpoint` writes the
 * changed rows to SQLite. After a crash, the entries since the last checkpoint are applied again from the log.
 *
 * A store is running, stopped, or closed. A failure to apply or to save stops it for good: it accepts no more entries, but still
 * serves reads. It is closed by `close`, or when a failure leaves the state or the file unusable; reads of keys then throw too.
 * `durable` is never ahead of `applied`, and only one operation uses the database at a time.
 */
export class Store extends StoreReader implements StateMachine<CommandOutcome> {
  readonly #logger: Logger;
  readonly #scheduler: Scheduler;
  readonly #options: StoreOptions;
  /** The snapshots that are still being read. */
  readonly #snapshots = new Set<SnapshotSource>();
  #persister: Persister;
  /** Resolves when all queued work on the database has ended; see {@link Store.#serialize}. */
  #lastWork: Promise<unknown> = Promise.resolve();
  #durable: LogPosition;
  /** The receiver of the newest incoming snapshot. */
  #sink: StoreSnapshotSink<State> | undefined;
  readonly #incoming: IncomingChunks;
  #outgoing: OutgoingSnapshotFile | undefined;
  /** The outgoing snapshot that is being built; concurrent requests wait for it. */
  #building: Promise<OutgoingSnapshotFile> | undefined;
  #restoring: Promise<unknown> = Promise.resolve();
  /** The error that is thrown once the store accepts no more entries; undefined while it is running. */
  #stopped: Error | undefined;
  /** True if a bug has left an entry half applied. The state must then never be saved. */
  #isDamaged = false;
  /** True if damage was found in the database file, and the file has not been replaced yet. */
  #isFileDamaged = false;
  /** True while another process keeps commits in the write-ahead log. The file is incomplete without it, so it is not replaced. */
  #isSyncBlocked = false;
  #fileNumber: number | undefined = 0;
  /** True if the store has stopped at an entry that it could not decode. The state before that entry can still be saved. */
  #hasRefusedEntry = false;
  readonly #unlock: () => void;
  #closing: Promise<void> | undefined;

  /**
   * Loads the database, and the incoming and outgoing snapshots of an earlier process.
   * @internal
   */
  static async open(parts: StoreParts, options: StoreOptions): Promise<Store> {
    const store = new Store(parts, options);
    await store.#incoming.adopt(store.state.applied.index);
    store.#outgoing = await OutgoingSnapshotFile.adopt(options.path, store.state.applied);
    return store;
  }

  private constructor({ logger, scheduler, unlock }: StoreParts, options: StoreOptions) {
    const state = emptyState();
    const persister = load(state, TABLES, options);
    super(state, { logger, scheduler });
    this.#scheduler = scheduler;
    this.#logger = logger;
    this.#options = options;
    this.#unlock = unlock;
    this.#incoming = new IncomingChunks(options.path, logger);
    this.#persister = persister;
    this.#durable = state.applied;
    logger.info("store opened", { path: options.path, applied: state.applied.index, keys: state.keys.size });
  }

  /**
   * A counter that increases whenever the store has replaced the database file. It is undefined during the replacement.
   * @internal
   */
  get fileNumber(): number | undefined {
    return this.#fileNumber;
  }

  applied(): LogPosition {
    return this.state.applied;
  }

  durable(): LogPosition {
    return this.#durable;
  }

  restoredFrom(): LogPosition {
    return this.state.restoredFrom;
  }

  membership(): Membership | undefined {
    return this.state.membership;
  }

  /**
   * Applies entries in memory, without yielding to the event loop. They are durable after the next checkpoint. Any failure other
   * than `DISTER_ERR_INVALID` stops the store for good.
   * @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_ENTRY`, and `DISTER_ERR_NEWER`, which change nothing;
   * `DISTER_ERR_STOPPED` after a failure or after `close`.
   */
  async apply(given: readonly GivenEntry[]): Promise<readonly (CommandOutcome | undefined)[]> {
    this.#assertRunning();
    const { applied } = this.state;
    const entries = completeEntries(given, { rMax: LOG_ID_RANDOM_SIZE - 1, termBefore: () => applied.term });
    const at = entries.findIndex(({ index }, position) => index !== applied.index + 1 + position);
    if (at >= 0)
      throw invalidArgument(`entries[${at}].index`, entries[at]!.index, `${applied.index + 1 + at}, the next index`);
    try {
      const { outcomes, events } = applyEntries(this.state, entries, this.stateDigests);
      if (outcomes.some(Boolean)) this.feed.commandsApplied(this.state.appliedLogId);
      this.feed.publish(events);
      return outcomes;
    } catch (error) {
      this.#hasRefusedEntry = isDisterError(error, "DISTER_ERR_ENTRY");
      // Any other error is a bug, and may have left the entries partly applied.
      if (!this.#hasRefusedEntry && !isDisterError(error, "DISTER_ERR_NEWER")) {
        this.#isDamaged = true;
        this.isClosed = true;
      }
      throw this.#stop(error);
    }
  }

  /**
   * Moves the state to the log index at which a new cluster starts; see `startIndex`. All modify indexes and fencing tokens are
   * set to this index, the history starts there, and existing leases can no longer be renewed. The change is durable after the
   * next checkpoint. Call it only while no node uses the store.
   * @internal
   */
  renumber(index: number): void {
    this.#assertRunning();
    checkInteger("index", index, this.state.applied.index + 1, LIMITS.indexMax);
    renumber(this.state, index);
  }

  /**
   * Makes the checked instances that are in use last resorts until their next results. Call it only after {@link renumber}.
   * @returns the keys of those instances.
   * @internal
   */
  doubtResults(wallMs: number): ReadonlySet<string> {
    this.#assertRunning();
    checkInteger("wallMs", wallMs);
    return doubtResults(this.state, wallMs);
  }

  /**
   * Writes all changes to the database and syncs it. While another process reads the database, a complete sync is impossible and
   * the durable position does not change. After damage or a purge, the database is written again from memory.
   * @throws DisterError `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`, `DISTER_ERR_STORE`. The store then stops for good, because a
   * second sync could report success for data that was lost.
   */
  async checkpoint(): Promise<LogPosition> {
    await this.#persist();
    await this.#incoming.removeUpTo(this.#durable.index);
    return this.#durable;
  }

  /**
   * Verifies the whole database in another thread, and rewrites it from memory if it is damaged. Without this, damage would be
   * found only at the next start, when the copy in memory is gone. Checkpoints wait meanwhile. Failures are logged, and the next
   * call tries again.
   */
  scrub(): Promise<void> {
    return this.#serialize(async () => {
      if (this.#stopped !== undefined) return;
      try {
        await this.#repairing(() => this.#persister.verify());
      } catch (error) {
        this.#logger.error("database scrub failed", { error: databaseError(error, this.#options.path) });
      }
    });
  }

  /** Writes all changes. */
  #persist(): Promise<void> {
    this.#assertRunning();
    return this.#serialize(() => this.#persistChanges());
  }

  /** Runs work on the database after all earlier work on it. */
  #serialize(work: () => Promise<void>): Promise<void> {
    const done = this.#lastWork.then(work);
    this.#lastWork = done.catch(() => undefined);
    return done;
  }

  async #persistChanges(): Promise<void> {
    if (this.#isDamaged) throw this.#stopped;
    try {
      await this.#repairing(async () => {
        const wasBlocked = this.#isSyncBlocked;
        // A purge is not committed to the old file. After a crash, it is then applied again, and asks for a new file again.
        if (this.#hasPurgedValues() && !wasBlocked && (await this.#rewriteIfRoom())) return;
        const position = this.state.applied;
        if (this.#durable.index === position.index) return;
        // Write an in-memory database without yielding, so that `image` never sees a half-written checkpoint.
        const scheduler = this.#options.path === MEMORY_PATH ? undefined : this.#scheduler;
        await writeChanges(this.state, { tables: TABLES, persister: this.#persister, scheduler });
        this.#isSyncBlocked = !(await this.#persister.commit());
        if (this.#isSyncBlocked) return;
        this.#durable = position;
        if (this.#hasPurgedValues() && wasBlocked) await this.#rewriteIfRoom();
      });
    } catch (error) {
      this.#hasRefusedEntry = false;
      throw this.#stop(error);
    }
  }

  /**
   * Runs work on the database. If the work finds damage, or damage was found earlier, rewrites the database from memory instead.
   */
  async #repairing(work: () => Promise<void>): Promise<void> {
    const { path } = this.#options;
    try {
      if (!this.#isFileDamaged) return await work();
    } catch (thrown) {
      const error = databaseError(thrown, path);
      if (path === MEMORY_PATH || !isDisterError(error, "DISTER_ERR_DAMAGED")) throw error;
      this.#logger.error("database damaged", { path, reason: error.details["reason"] });
      this.#isFileDamaged = true;
    }
    await this.#rewrite();
    this.#logger.warn("database written again from memory", { path, index: this.#durable.index });
  }

  #hasPurgedValues(): boolean {
    return this.state.history.needsNewDatabase && this.#options.path !== MEMORY_PATH;
  }

  /**
   * Rewrites the database after a purge, but only if the disk has room; otherwise a later checkpoint tries again. A failed
   * rewrite stops the store, and any writer could cause that by asking for a purge.
   * @returns true if the database was rewritten.
   */
  async #rewriteIfRoom(): Promise<boolean> {
    const { path } = this.#options;
    const hasRoom = await hasRoomForRewrite(path);
    if (hasRoom) await this.#rewrite();
    else this.#logger.warn("no disk space to erase purged values from the database", { path });
    return hasRoom;
  }

  /** Writes the whole in-memory state to a new database file, which then replaces the current file. */
  async #rewrite(): Promise<void> {
    const { path } = this.#options;
    const draft = rewrittenPath(path);
    const persister = await createDatabase(draft, schemaSql(TABLES));
    const position = this.state.applied;
    this.state.history.needsNewDatabase = false;
    try {
      if (this.#isDamaged) throw this.#stopped;
      await writeChanges(this.state, { tables: TABLES, persister, scheduler: this.#scheduler, isNew: true });
      await persister.commit();
      await persister.close();
    } catch (error) {
      await persister.close();
      await removeDatabase(draft);
      throw error;
    }
    await this.#replaceFile(draft, persister);
    this.#durable = position;
  }

  /** Returns a snapshot of the current state. If the store is closed or restored meanwhile, reading the snapshot fails. */
  async snapshot(onTaken?: () => void): Promise<SnapshotSource> {
    if (onTaken !== undefined) checkFunction("onTaken", onTaken);
    const source = this.#source();
    try {
      onTaken?.();
      return source;
    } catch (error) {
      source.close();
      throw error;
    }
  }

  async outgoing(from: number): Promise<OutgoingSnapshot> {
    this.#assertRunning();
    checkInteger("from", from);
    const ready = this.#outgoing;
    if (ready !== undefined && !ready.removed && ready.position.index >= from) return ready;
    this.#building ??= this.#buildOutgoing().finally(() => {
      this.#building = undefined;
    });
    return this.#building;
  }

  discardOutgoing(): void {
    this.#outgoing?.remove();
  }

  async #buildOutgoing(): Promise<OutgoingSnapshotFile> {
    this.discardOutgoing();
    const source = this.#source();
    try {
      // Save the state first, because after a restart the snapshot is kept only if the database has reached its position.
      await this.#persist();
      await this.#outgoing?.settled();
      const built = await OutgoingSnapshotFile.build(this.#options.path, source);
      if (this.isClosed) built.close();
      else this.#outgoing = built;
      this.#assertRunning();
      return built;
    } finally {
      source.close();
    }
  }

  #source(): StoreSnapshotSource<State> {
    this.#assertRunning();
    const source = new StoreSnapshotSource(this.state, {
      tables: TABLES,
      scheduler: this.#scheduler,
      chunkBytes: this.#options.chunkBytes,
      onClose: (closed) => this.#snapshots.delete(closed),
    });
    this.#snapshots.add(source);
    return source;
  }

  async restore(position: LogPosition, membership: Membership, content?: SnapshotContent): Promise<SnapshotSink> {
    this.#assertRunning();
    const meta = checkedMeta({ position, membership, content });
    const next = this.#restoring.then(async () => {
      this.#sink?.suspend();
      const chunks = await this.#incoming.of(meta);
      this.#assertRunning();
      const use = (restored: RestoredState<State>): Promise<void> =>
        this.#serialize(() => this.#replace(position, restored));
      const parts = { path: this.#options.path, tables: TABLES, emptyState, scheduler: this.#scheduler };
      this.#sink = new StoreSnapshotSink({ ...parts, meta, chunks, use });
      return this.#sink;
    });
    this.#restoring = next.catch(() => undefined);
    return next;
  }

  /**
   * Returns the database of an in-memory state as the bytes of a file: the state at the last checkpoint.
   * @throws DisterError `DISTER_ERR_STOPPED` if the store is closed.
   */
  image(): Uint8Array {
    this.assertOpen();
    if (this.#persister instanceof MemoryPersister) return this.#persister.image();
    throw invalidArgument("options.path", this.#options.path, ":memory:, because only a state in memory has an image");
  }

  /**
   * Ends incoming and outgoing snapshots, makes the state durable, closes the database, and releases its lock. A second call only
   * waits for the first one. After a failed checkpoint, nothing more is saved.
   */
  async close(): Promise<void> {
    // The first call reports the failure.
    if (this.#closing !== undefined) return this.#closing.catch(() => undefined);
    this.#closing = this.#close().finally(this.#unlock);
    return this.#closing;
  }

  /** Calls `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    const canSave = this.#stopped === undefined || this.#hasRefusedEntry;
    const persisted = canSave ? this.#serialize(() => this.#persistChanges()) : this.#lastWork;
    this.isClosed = true;
    this.#stopped ??= new DisterError("DISTER_ERR_STOPPED", { what: "the store" });
    this.#sink?.suspend();
    const chunksClosed = this.#incoming.close();
    this.#outgoing?.close();
    this.#endSnapshots();
    try {
      await persisted;
    } finally {
      await Promise.all([this.#persister.close(), chunksClosed, this.#outgoing?.settled()]);
    }
    if (canSave && this.#durable.index < this.state.applied.index) await syncWriteAheadLog(this.#options.path);
  }

  /** Replaces the state and the database. */
  async #replace(position: LogPosition, { persister, state }: RestoredState<State>): Promise<void> {
    this.#assertRunning();
    if (position.index < this.state.applied.index) throw snapshotError("older than the state");
    this.#endSnapshots();
    this.discardOutgoing();
    await this.#replaceFile(incomingPath(this.#options.path), persister);
    this.state = state;
    this.#durable = state.applied;
    this.#logger.info("store restored from a snapshot", { index: position.index, keys: state.keys.size });
    this.feed.reset(state.appliedLogId);
  }

  /** Switches to the new database that `filled` has written at the path `from`. A failure closes the store for good. */
  async #replaceFile(from: string, filled: Persister): Promise<void> {
    const { path } = this.#options;
    const number = this.#fileNumber!;
    this.#fileNumber = undefined;
    try {
      await this.#persister.close();
      // Remove the old write-ahead log, which SQLite can leave behind if the database is damaged or another process has it open.
      if (this.#isFileDamaged || from === rewrittenPath(path)) await removeSideFiles(path);
      if (path !== MEMORY_PATH) await replaceDatabase(path, from);
      this.#persister = path === MEMORY_PATH ? filled : new FilePersister({ path, digest: filled.digest });
      this.#isFileDamaged = false;
    } catch (error) {
      this.isClosed = true;
      throw this.#stop(error);
    } finally {
      this.#fileNumber = number + 1;
    }
  }

  #endSnapshots(): void {
    if (this.#snapshots.size > 0) this.#logger.warn("snapshot reads aborted", { count: this.#snapshots.size });
    for (const source of [...this.#snapshots]) source.close();
  }

  /** Records the failure that stops the store; reads continue. */
  #stop(thrown: unknown): unknown {
    const cause = databaseError(thrown, this.#options.path);
    this.#stopped = new DisterError("DISTER_ERR_STOPPED", { what: "the store" }, { cause });
    this.#logger.error("store stopped", { applied: this.state.applied.index, error: cause });
    return cause;
  }

  #assertRunning(): void {
    if (this.#stopped !== undefined) throw this.#stopped;
  }
}
