import { DisterError } from "@dister/types";
import type { Database } from "./database.ts";

/** Version of the tables below; increases with every change that older versions cannot read. */
const FORMAT_VERSION = 5;

/** "dist" in ASCII: identifies databases of dister, also for file(1). */
const APPLICATION_ID = 0x64697374;

// Text is UTF-8 and compared byte by byte, so keys are sorted by their UTF-8 bytes.
// A row of `key_block` has the keys up to the next row (key-block.ts).
// A service has rows in two tables with the same key: a status change must not rewrite the definitions of thousands of
// instances.
// `checksum` is that of the other columns: a flipped bit must not become an answer.
const TABLES = `
  CREATE TABLE key_block (
    from_key TEXT NOT NULL PRIMARY KEY,
    records BLOB NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT;

  CREATE TABLE large_value (
    key TEXT NOT NULL PRIMARY KEY,
    value TEXT NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT;

  CREATE TABLE service (
    name TEXT NOT NULL PRIMARY KEY,
    definition TEXT NOT NULL,
    defined_index INTEGER NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT, WITHOUT ROWID;

  CREATE TABLE service_state (
    name TEXT NOT NULL PRIMARY KEY,
    state TEXT NOT NULL,
    modify_index INTEGER NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT, WITHOUT ROWID;

  CREATE TABLE version (
    key TEXT NOT NULL PRIMARY KEY,
    versions TEXT NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT, WITHOUT ROWID;

  CREATE TABLE lease (
    id INTEGER PRIMARY KEY,
    ttl_ms INTEGER NOT NULL,
    attributes TEXT NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT;

  CREATE TABLE lock (
    name TEXT NOT NULL PRIMARY KEY,
    delayed_until_ms INTEGER NOT NULL,
    claims TEXT NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT, WITHOUT ROWID;

  CREATE TABLE request (
    session TEXT NOT NULL PRIMARY KEY,
    time_ms INTEGER NOT NULL,
    open_from INTEGER NOT NULL,
    outcomes TEXT NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT, WITHOUT ROWID;

  CREATE TABLE position (
    one INTEGER PRIMARY KEY CHECK (one = 1),
    applied_index INTEGER NOT NULL,
    applied_term INTEGER NOT NULL,
    applied_log_id INTEGER NOT NULL,
    service_log_id INTEGER NOT NULL,
    log_time_ms INTEGER NOT NULL,
    restored_index INTEGER NOT NULL,
    restored_term INTEGER NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT;

  CREATE TABLE access (
    one INTEGER PRIMARY KEY CHECK (one = 1),
    text TEXT NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT;

  CREATE TABLE membership (
    one INTEGER PRIMARY KEY CHECK (one = 1),
    json TEXT NOT NULL,
    checksum INTEGER NOT NULL
  ) STRICT;
`;

/** Creates all tables atomically. */
export function createTables(db: Database): void {
  db.transaction(() => {
    db.exec(TABLES);
    db.pragma(`application_id = ${APPLICATION_ID}`);
    db.pragma(`user_version = ${FORMAT_VERSION}`);
  })();
}

/** True for an empty database, such as a new file. */
export function isEmpty(db: Database): boolean {
  return numberOf(db, "schema_version") === 0;
}

/**
 * Verifies that a database belongs to dister and has this format; changes nothing.
 * @throws DisterError `DISTER_ERR_STORE`.
 */
export function checkFormat(db: Database): void {
  if (numberOf(db, "application_id") !== APPLICATION_ID) throw unusable(db, "not a dister database");
  const version = numberOf(db, "user_version");
  if (version !== FORMAT_VERSION) {
    throw unusable(db, `unsupported format ${version}, expected ${FORMAT_VERSION}`);
  }
}

/**
 * Verifies the structure of the complete database; takes as long as reading it.
 * @throws DisterError `DISTER_ERR_STORE`. Damage inside a value is not detected if the structure is intact.
 */
export function checkIntegrity(db: Database): void {
  const [found] = db.pragma("quick_check(1)") as { quick_check: string }[];
  if (found?.quick_check !== "ok") throw unusable(db, `damaged: ${found?.quick_check}`);
}

function numberOf(db: Database, pragma: string): number {
  return Number(db.pragma(pragma, { simple: true }));
}

function unusable(db: Database, reason: string): DisterError {
  return new DisterError("DISTER_ERR_STORE", { reason: `${db.name}: ${reason}` });
}
