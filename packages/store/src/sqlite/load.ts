import { DisterError } from "@dister/types";
import type { StateHead } from "../core/state-head.ts";
import type { Table } from "../core/table.ts";
import { checkpointWal, type Database, MEMORY_PATH, openForWriting, useWriteAheadLog } from "./database.ts";
import { databaseError } from "./database-error.ts";
import { FilePersister, MemoryPersister, type Persister } from "./persister.ts";
import { readHead, rowReader, withRowErrors } from "./row-reader.ts";
import { checkFormat, checkIntegrity, createTables, isEmpty } from "./schema.ts";

/** Opens or creates the database, makes its content durable, and loads it into an empty state. */
export function load<S extends StateHead>(
  state: S,
  tables: readonly Table<S>[],
  { path, image }: { readonly path: string; readonly image?: Uint8Array },
): Persister {
  let db: Database | undefined;
  try {
    db = openForWriting(path, image);
    const isNew = isEmpty(db);
    if (!isNew) checkFormat(db);
    useWriteAheadLog(db);
    if (isNew) createTables(db, tables);
    else checkIntegrity(db);
    // After a crash there can be unsynced transactions, and the opened state must be durable.
    if (!checkpointWal(db)) {
      throw new DisterError("DISTER_ERR_DISK", { operation: "sync", path, reason: "another process is reading it" });
    }
    const read = rowReader(db);
    withRowErrors(() => {
      Object.assign(state, readHead(read));
      for (const table of tables) table.load(state, read);
      for (const table of tables) table.restored?.(state);
      // The database already has the rows that were just added.
      for (const table of tables) table.takeChanges(state);
    });
    if (path === MEMORY_PATH) return new MemoryPersister(db);
    db.close();
    return new FilePersister({ path });
  } catch (error) {
    db?.close();
    throw databaseError(error, path);
  }
}
