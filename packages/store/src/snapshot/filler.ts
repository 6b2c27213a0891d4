import type { Scheduler } from "@dister/types";
import type { StateHead } from "../core/state-head.ts";
import { restoreRow, type Table } from "../core/table.ts";
import { writeChanges } from "../sqlite/checkpoint.ts";
import { MEMORY_PATH } from "../sqlite/database.ts";
import { withRowErrors } from "../sqlite/database-error.ts";
import { removeDatabase, syncFile } from "../sqlite/database-file.ts";
import { createDatabase, type Persister } from "../sqlite/persister.ts";
import { schemaSql } from "../sqlite/schema.ts";
import type { ChunkList, SnapshotMeta } from "./chunk-list.ts";
import { SnapshotReader } from "./reader.ts";

/** The new database is synced after this many chunks, which keeps the final sync short. */
const CHUNKS_PER_SYNC = 64;

/** A state restored from a snapshot, with its new database. If the database is a file, it is already closed and durable. */
export interface RestoredState<S> {
  readonly persister: Persister;
  readonly state: S;
}

export interface FillerOptions<S> {
  readonly tables: readonly Table<S>[];
  readonly emptyState: () => S;
  readonly meta: SnapshotMeta;
  readonly scheduler: Scheduler;
}

/**
 * Fills a new database with the rows of a snapshot, in small batches that yield to the event loop. The database is
 * unused until {@link fill} returns it, and {@link discard} removes it completely.
 */
export class SnapshotFiller<S extends StateHead> {
  readonly #path: string;
  readonly #options: FillerOptions<S>;
  #persister: Persister | undefined;

  constructor(path: string, options: FillerOptions<S>) {
    this.#path = path;
    this.#options = options;
  }

  /**
   * Builds a new state and a new database from the chunks of a received snapshot.
   * @param assertActive - throws if the snapshot transfer has ended; called after every wait.
   * @throws DisterError `DISTER_ERR_SNAPSHOT`, and errors of the database and the disk.
   */
  async fill(chunks: ChunkList, assertActive: () => void): Promise<RestoredState<S>> {
    const { tables, meta, scheduler } = this.#options;
    const isFile = this.#path !== MEMORY_PATH;
    const state = this.#options.emptyState();
    const reader = new SnapshotReader(tables, meta);
    const persister = await createDatabase(this.#path, schemaSql(tables));
    this.#persister = persister;
    const write = () => writeChanges(state, { tables, persister, scheduler });
    for (let at = 0; at < chunks.count; at++) {
      const chunk = await chunks.read(at);
      assertActive();
      for (const { table, row } of reader.read(chunk)) {
        withRowErrors(() => restoreRow(table, state, row));
        if (!scheduler.isBusy) continue;
        await scheduler.next();
        assertActive();
      }
      await write();
      if (isFile && at % CHUNKS_PER_SYNC === CHUNKS_PER_SYNC - 1) await syncFile(this.#path);
      assertActive();
    }
    const { position, appliedLogId, serviceLogId, logTimeMs } = reader.finish();
    const { membership } = meta;
    const head: StateHead = {
      applied: position,
      appliedLogId,
      serviceLogId,
      logTimeMs,
      restoredFrom: position,
      membership,
    };
    Object.assign(state, head);
    for (const table of tables) withRowErrors(() => table.restored?.(state));
    await write();
    await persister.commit();
    if (isFile) {
      await persister.close();
      await syncFile(this.#path);
    }
    assertActive();
    return { persister, state };
  }

  async discard(): Promise<void> {
    // Ignore errors from closing, because the caller reports the earlier failure that led here.
    await this.#persister?.close().catch(() => undefined);
    await removeDatabase(this.#path);
  }
}
