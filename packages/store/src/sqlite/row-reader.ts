import { crc32 } from "node:zlib";
import type { RowKey } from "../core/row-map.ts";
import type { Cell, ReadRows } from "../core/table.ts";
import type { Database } from "./database.ts";

// This module runs in a worker thread too: it must not import code of other packages.

/** Has one row, the {@link FileDigest} as JSON. */
export const DIGEST_TABLE = "digest";

/**
 * For each table of a checkpoint, the sum of the checksums of its rows modulo 2^32; absent is 0. It finds rows that are intact
 * but old, missing, or surplus, as after a write that the disk has lost. Updating it costs only the changed rows.
 */
export type FileDigest = Readonly<Record<string, number>>;

export function rowChecksum(key: RowKey, cell: Cell): number {
  return crc32(cell, crc32(`${key}\0`));
}

/** Reads the tables of a connection, which is busy until the end of each iteration, and verifies them. */
export function rowReader(db: Database, digest: FileDigest): ReadRows {
  return function* (sqlTable) {
    const sum = yield* checkedRows(db, sqlTable);
    if (sum !== (digest[sqlTable] ?? 0)) throw damage(`the table ${sqlTable} is not that of the last checkpoint`);
  };
}

/** Empty before the first checkpoint. */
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
