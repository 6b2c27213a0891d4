import { crc32 } from "node:zlib";
import type { RowKey } from "../core/row-map.ts";
import type { Cell, RowChange } from "../core/table.ts";
import { checkpointWal, type Database, type Statement } from "./database.ts";

// This module runs in a worker thread too: it must not import code of other packages.

/** Writes the changes of a checkpoint in one transaction. */
export class RowWriter {
  readonly #db: Database;
  readonly #statements = new Map<string, Record<"put" | "delete", Statement<unknown[]>>>();

  constructor(db: Database) {
    this.#db = db;
  }

  /** Adds changes to the transaction, at most one for each row, and reverts it after a failure. */
  write(changes: RowChange[]): void {
    // In order, so that rows of the same page are written together.
    changes.sort(([a, x], [b, y]) => (a === b ? (x < y ? -1 : 1) : a < b ? -1 : 1));
    try {
      if (!this.#db.inTransaction) this.#db.exec("BEGIN IMMEDIATE");
      for (const [table, key, cell] of changes) {
        if (cell === null) this.#prepared(table).delete.run(key);
        else this.#prepared(table).put.run(key, cell, rowChecksum(key, cell));
      }
    } catch (error) {
      if (this.#db.inTransaction) this.#db.exec("ROLLBACK");
      throw error;
    }
  }

  /** Commits and syncs. @returns false if a reader prevents a complete sync. */
  commit(): boolean {
    this.#db.exec("COMMIT");
    return checkpointWal(this.#db);
  }

  #prepared(table: string): Record<"put" | "delete", Statement<unknown[]>> {
    const statements = this.#statements.get(table) ?? {
      // An update keeps the row in its page.
      put: this.#db.prepare(
        `INSERT INTO "${table}" VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET cell = excluded.cell, checksum = excluded.checksum`,
      ),
      delete: this.#db.prepare(`DELETE FROM "${table}" WHERE key = ?`),
    };
    this.#statements.set(table, statements);
    return statements;
  }
}

export function rowChecksum(key: RowKey, cell: Cell): number {
  return crc32(cell, crc32(`${key}\0`));
}
