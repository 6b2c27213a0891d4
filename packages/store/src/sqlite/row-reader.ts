import { crc32 } from "node:zlib";
import type { RowKey } from "../core/row-map.ts";
import type { Cell, ReadRows } from "../core/table.ts";
import type { Database } from "./database.ts";

// This module runs in a worker thread too: it must not import code of other packages.

/** The table whose only row contains the {@link FileDigest} as JSON. */
export const DIGEST_TABLE = "digest";

/**
 * For each table of a checkpoint, the sum of its rows' checksums modulo 2^32; a missing table counts as 0. The digest detects
 * rows that are intact but outdated, missing, or surplus, as after a write that the disk has lost. Updating it requires only the
 * changed rows.
 */
export type FileDigest = Readonly<Record<string, number>>;

export function rowChecksum(key: RowKey, cell: Cell): number {
  return crc32(cell, crc32(`${key}\0`));
}

/** Returns a function that reads a table and verifies it against the digest. The connection is busy until each iteration ends. */
export function rowReader(db: Database, digest: FileDigest): ReadRows {
  return function* (sqlTable) {
    const sum = yield* checkedRows(db, sqlTable);
    if (sum !== (digest[sqlTable] ?? 0)) throw damage(`the table ${sqlTable} is not that of the last checkpoint`);
  };
}

/** Reads the digest that is stored in the database. It is empty before the first checkpoint. */
export function readDigest(db: Database): FileDigest {
  const [row] = checkedRows(db, DIGEST_TABLE);
  return row === undefined ? {} : JSON.parse(String(row[1]));
}

/** Verifies the structure of the complete database; takes as long as reading it. */
export function checkIntegrity(db: Database): void {
  const [found] = db.pragma("quick_check(1)") as { quick_check: string }[];
  if (found?.quick_check !== "ok") throw damage(String(found?.quick_check));
}

/** Verifies that a database has exactly the checkpoint with this digest. */
export function verifyDatabase(db: Database, digest: FileDigest): void {
  checkIntegrity(db);
  if (JSON.stringify(readDigest(db)) !== JSON.stringify(digest)) throw damage("it has an earlier checkpoint");
  const read = rowReader(db, digest);
  const names = db.prepare<[], string>("SELECT name FROM sqlite_schema WHERE type = 'table'").pluck().all();
  for (const name of new Set([...names, ...Object.keys(digest)])) {
    if (name !== DIGEST_TABLE) for (const _ of read(name));
  }
}

/** An error like that of SQLite for a damaged file. */
export function damage(reason: string, cause?: unknown): Error {
  return Object.assign(new Error(reason, { cause }), { code: "SQLITE_CORRUPT" });
}

/** @returns the sum of the checksums. */
function* checkedRows(db: Database, sqlTable: string): Generator<readonly [RowKey, Cell], number> {
  const rows = db.prepare<[], [RowKey, unknown, number]>(`SELECT key, cell, checksum FROM "${sqlTable}" ORDER BY key`);
  let sum = 0;
  for (const [key, cell, checksum] of rows.raw().iterate()) {
    const isCell = typeof cell === "string" || cell instanceof Uint8Array;
    if (!isCell || rowChecksum(key, cell) !== checksum) throw damage(`a row of ${sqlTable} has a wrong checksum`);
    sum = (sum + checksum) >>> 0;
    yield [key, cell];
  }
  return sum;
}
