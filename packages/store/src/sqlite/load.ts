import { DisterError } from "@dister/types";
import { decode } from "../codec/codec.ts";
import { STATE_HEAD, type StateHead } from "../core/state-head.ts";
import { bytesIn, type Table } from "../core/table.ts";
import { assertStateVersion } from "../state-version.ts";
import { checkpointWal, type Database, MEMORY_PATH, openForWriting, useWriteAheadLog } from "./database.ts";
import { databaseError, withRowErrors } from "./database-error.ts";
import { FilePersister, MemoryPersister, type Persister } from "./persister.ts";
import { checkIntegrity, readDigest, rowReader } from "./row-reader.ts";
import { checkFormat, HEAD_TABLE, isEmpty, schemaSql, tableSql } from "./schema.ts";

/** Opens or creates the database, makes its content durable, verifies it, and loads it into an empty state. */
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
    if (isNew) db.exec(schemaSql(tables));
    else checkIntegrity(db);
    // After a crash there can be unsynced transactions, and the opened state must be durable.
    if (!checkpointWal(db)) {
      throw new DisterError("DISTER_ERR_DISK", { operation: "sync", path, reason: "another process is reading it" });
    }
    const digest = readDigest(db);
    const read = rowReader(db, digest);
    withRowErrors(() => {
      for (const [, cell] of read(HEAD_TABLE)) Object.assign(state, decode(STATE_HEAD, bytesIn(cell)));
      assertStateVersion(path, state.membership);
      // Create missing tables, because a database of an earlier release has fewer. The digest still detects a table that was
      // lost.
      db!.exec(tables.map(tableSql).join(";"));
      for (const table of tables) table.load(state, read);
      for (const table of tables) table.restored?.(state);
      // Discard the changes that loading has recorded, because the database already contains these rows.
      for (const table of tables) table.takeChanges(state);
    });
    if (path === MEMORY_PATH) return new MemoryPersister(db, digest);
    db.close();
    return new FilePersister({ path, digest });
  } catch (error) {
    db?.close();
    throw databaseError(error, path);
  }
}
