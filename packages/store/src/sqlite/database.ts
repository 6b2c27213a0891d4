import { asBuffer } from "@dister/types/internal/platform";
import type BetterSqlite3 from "better-sqlite3";
import { loadDriver } from "./driver.ts";

// This module runs in a worker thread too: it must not import code of other packages.

/** A connection to a database. Only this file uses the driver. */
export type Database = BetterSqlite3.Database;
export type Statement<Bind extends unknown[], Row = unknown> = BetterSqlite3.Statement<Bind, Row>;

/** Name of an in-memory database, which ends with its connection. */
export const MEMORY_PATH = ":memory:";

/** Size to which the write-ahead log is truncated after a large checkpoint has made it larger. */
const WAL_BYTES_KEPT = 16 * 1024 * 1024;
/**
 * How long to wait for a locked database. Waiting helps only if another process holds the lock, such as an operator's sqlite3
 * shell.
 */
const BUSY_TIMEOUT_MS = 500;

const COMMON = [
  "cache_size = -4096", // 4 MiB per connection: rows are written in order, and the operating system caches the file.
  "temp_store = MEMORY",
  "cell_size_check = ON",
  "trusted_schema = OFF",
  "fullfsync = ON", // On macOS, a plain fsync leaves the data in the cache of the drive. Other systems ignore this setting.
];

/**
 * Opens the database for writing without changing it. The file must exist and can be empty.
 * @param image - initial content of an in-memory database.
 */
export function openForWriting(path: string, image?: Uint8Array): Database {
  const options = { timeout: BUSY_TIMEOUT_MS, fileMustExist: path !== MEMORY_PATH };
  const from = image === undefined ? path : asBuffer(image);
  return open(from, image === undefined ? options : {}, COMMON);
}

/** Enables the write-ahead log. A commit is then not synced to disk until `checkpointWal` runs. */
export function useWriteAheadLog(db: Database): void {
  db.pragma("journal_mode = WAL");
  db.pragma("synchronous = NORMAL");
  // An automatic checkpoint of SQLite would ignore a failed sync, and a later sync could report success for lost data.
  db.pragma("wal_autocheckpoint = 0");
  db.pragma(`journal_size_limit = ${WAL_BYTES_KEPT}`);
}

/**
 * Opens a new database for bulk inserts, without journal and syncs, because an unfinished one is discarded. The caller
 * must sync the file after closing it.
 */
export function openForFilling(path: string): Database {
  return open(path, { timeout: 0 }, [...COMMON, "journal_mode = OFF", "synchronous = OFF"]);
}

/** Opens an empty file and locks it against all other connections, of this and other processes. */
export function openExclusively(path: string): Database {
  // Without any write or journal this works on a full disk and leaves no files.
  const db = open(path, { timeout: 0 }, ["journal_mode = MEMORY"]);
  try {
    return db.exec("BEGIN EXCLUSIVE");
  } catch (error) {
    db.close();
    throw error;
  }
}

function open(from: string | Buffer, options: BetterSqlite3.Options, pragmas: readonly string[]): Database {
  let db: Database | undefined;
  try {
    const Driver = loadDriver();
    db = new Driver(from, options);
    for (const pragma of pragmas) db.pragma(pragma);
    return db;
  } catch (error) {
    db?.close();
    throw error;
  }
}

/**
 * Copies the write-ahead log to the database and syncs both files, as far as possible without waiting.
 * @returns true if all previous commits are in the database file and survive power loss.
 */
export function checkpointWal(db: Database): boolean {
  // FULL and TRUNCATE would wait for readers, such as an operator's sqlite3 shell.
  const [result] = db.pragma("wal_checkpoint(PASSIVE)") as { busy: number; log: number; checkpointed: number }[];
  return result !== undefined && result.busy === 0 && result.log === result.checkpointed;
}
