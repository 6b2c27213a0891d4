import { DisterError } from "@dister/types";
import { assertFormat } from "@dister/types/internal";
import type { Table } from "../core/table.ts";
import type { Database } from "./database.ts";
import { DIGEST_TABLE } from "./row-reader.ts";

/**
 * Version of the database format: the layout that all tables share, and the head row. The state version covers the other tables
 * and their rows.
 */
const FORMAT_VERSION = 11;

/** "dist" in ASCII: identifies databases of dister, also for file(1). */
const APPLICATION_ID = 0x64697374;

/** The table whose only row contains the `StateHead`. */
export const HEAD_TABLE = "head";

// All tables have the same columns. Text keys are compared by their UTF-8 bytes. `checksum` covers the other two columns, so that
// a flipped bit is detected and never served to a client.
const COLUMNS = "key ANY NOT NULL PRIMARY KEY, cell ANY NOT NULL, checksum INTEGER NOT NULL";

type SqlTables = Pick<Table<never>, "sqlTables" | "hasSmallRows">;

/** Returns the SQL that creates a table, unless it exists. */
export function tableSql({ sqlTables, hasSmallRows }: SqlTables): string {
  const options = hasSmallRows ? "STRICT, WITHOUT ROWID" : "STRICT";
  return sqlTables.map((name) => `CREATE TABLE IF NOT EXISTS "${name}" (${COLUMNS}) ${options}`).join(";");
}

/** Returns the SQL that creates all tables atomically. */
export function schemaSql(tables: readonly SqlTables[]): string {
  const creations = [{ sqlTables: [HEAD_TABLE, DIGEST_TABLE] }, ...tables].map(tableSql);
  const pragmas = [`PRAGMA application_id = ${APPLICATION_ID}`, `PRAGMA user_version = ${FORMAT_VERSION}`];
  return ["BEGIN", ...creations, ...pragmas, "COMMIT"].join(";");
}

/** True for an empty database, such as a new file. */
export function isEmpty(db: Database): boolean {
  return numberOf(db, "schema_version") === 0;
}

/**
 * Verifies that a database belongs to dister and has this format; changes nothing.
 * @throws DisterError `DISTER_ERR_STORE`, `DISTER_ERR_NEWER`.
 */
export function checkFormat(db: Database): void {
  if (numberOf(db, "application_id") !== APPLICATION_ID) throw unusable(db, "not a dister database");
  const version = numberOf(db, "user_version");
  assertFormat(`the format of ${db.name}`, { got: version, supported: FORMAT_VERSION });
}

function numberOf(db: Database, pragma: string): number {
  return Number(db.pragma(pragma, { simple: true }));
}

function unusable(db: Database, reason: string): DisterError {
  return new DisterError("DISTER_ERR_STORE", { reason: `${db.name}: ${reason}` });
}
