import { DisterError, isDisterError } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { decode } from "../codec/codec.ts";
import type { RowKey } from "../core/row-map.ts";
import { STATE_HEAD, type StateHead } from "../core/state-head.ts";
import { bytesIn, type Cell, type ReadRows } from "../core/table.ts";
import type { Database } from "./database.ts";
import { rowChecksum } from "./row-writer.ts";
import { HEAD_TABLE } from "./schema.ts";

/** Reads the tables of a connection, which is busy until the end of each iteration, and verifies the checksums. */
export function rowReader(db: Database): ReadRows {
  return function* (sqlTable) {
    const rows = db.prepare<[], [RowKey, Cell, number]>(`SELECT key, cell, checksum FROM "${sqlTable}" ORDER BY key`);
    for (const [key, cell, checksum] of rows.raw().iterate()) {
      if (rowChecksum(key, cell) !== checksum) throw new BytesError("wrong checksum");
      yield [key, cell];
    }
  };
}

/** Undefined before the first checkpoint. @throws BytesError */
export function readHead(read: ReadRows): StateHead | undefined {
  const [row] = read(HEAD_TABLE);
  return row && decode(STATE_HEAD, bytesIn(row[1]));
}

/** Runs a function that reads rows. @throws DisterError `DISTER_ERR_STORE` for an invalid row. */
export function withRowErrors<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof BytesError || isDisterError(cause, "DISTER_ERR_COMMAND"))) throw cause;
    throw new DisterError("DISTER_ERR_STORE", { reason: `invalid row: ${cause.message}` }, { cause });
  }
}
