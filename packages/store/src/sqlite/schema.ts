import { DisterError } from "@dister/types";
import type { Table } from "../core/table.ts";
import type { Database } from "./database.ts";

/** Version of the database; increases with every change that older versions cannot read. */
const FORMAT_VERSION = 7;

/** "dist" in ASCII: identifies databases of dister, also for file(1). */
const APPLICATION_ID = 0x64697374;

/** Has one row, the `StateHead`. */
export const HEAD_TABLE = "head";

// All tables have the same columns. Text is compared by its UTF-8 bytes. `checksum` is that of the other columns: a flipped
// bit must not become an answer.
const COLUMNS = "key ANY NOT NULL PRIMARY KEY, cell ANY NOT NULL, checksum INTEGER NOT NULL";

/** Creates all tables atomically. */
export function createTables(db: Database, tables: readonly Pick<Table<never>, "sqlTables" | "hasSmallRows">[]): void {
  db.transaction(() => {
    db.exec(`CREATE TABLE "${HEAD_TABLE}" (${COLUMNS}) STRICT`);
    for (const { sqlTables, hasSmallRows } of tables) {
      const options = hasSmallRows ? "STRICT, WITHOUT ROWID" : "STRICT";
      for (const name of sqlTables) db.exec(`CREATE TABLE "${name}" (${COLUMNS}) ${options}`);
    }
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
