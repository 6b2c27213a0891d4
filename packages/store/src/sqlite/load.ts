import { DisterError } from "@dister/types";
import { loadState, type State } from "../state.ts";
import { checkpointWal, type Database, MEMORY_PATH, openForWriting, useWriteAheadLog } from "./database.ts";
import { databaseError } from "./database-error.ts";
import { FilePersister, MemoryPersister, type Persister } from "./persister.ts";
import { Tables } from "./row-reader.ts";
import { checkFormat, checkIntegrity, createTables, isEmpty } from "./schema.ts";

export interface Loaded {
  readonly state: State;
  readonly persister: Persister;
}

/** Opens or creates the database, makes its content durable, and loads it. */
export function load({ path, image }: { readonly path: string; readonly image?: Uint8Array }): Loaded {
  let db: Database | undefined;
  try {
    db = openForWriting(path, image);
    const isNew = isEmpty(db);
    if (!isNew) checkFormat(db);
    useWriteAheadLog(db);
    if (isNew) createTables(db);
    else checkIntegrity(db);
    // After a crash there can be unsynced transactions, and the opened state must be durable.
    if (!checkpointWal(db)) {
      throw new DisterError("DISTER_ERR_DISK", { operation: "sync", path, reason: "another process is reading it" });
    }
    const state = loadState(new Tables(db));
    if (path === MEMORY_PATH) return { state, persister: new MemoryPersister(db) };
    db.close();
    return { state, persister: new FilePersister({ path }) };
  } catch (error) {
    db?.close();
    throw databaseError(error, path);
  }
}
