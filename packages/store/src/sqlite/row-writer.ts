import type { RowChange } from "../core/table.ts";
import { checkpointWal, type Database, type Statement } from "./database.ts";
import { DIGEST_TABLE, type FileDigest, rowChecksum } from "./row-reader.ts";

// This module runs in a worker thread too: it must not import code of other packages.

type Statements = Record<"get" | "put" | "delete", Statement<unknown[]>>;

export interface Committed {
  readonly digest: FileDigest;
  /**
   * False if the sync was incomplete, because another process is reading the database. A power loss can then undo the
   * transaction.
   */
  readonly isDurable: boolean;
}

/** Writes the changes of a checkpoint and its digest in one transaction. It is unusable after a failure. */
export class RowWriter {
  readonly #db: Database;
  readonly #statements = new Map<string, Statements>();
  readonly #digest: Record<string, number>;

  /**
   * @param digest - the digest of the last checkpoint. It is not read from the file, which may have fallen back to an earlier
   * checkpoint.
   */
  constructor(db: Database, digest: FileDigest) {
    this.#digest = { ...digest };
    this.#db = db;
  }

  /** Adds changes to the transaction, at most one for each row. A failure rolls back the whole transaction. */
  write(changes: RowChange[]): void {
    // Sort by table and key, so that rows of the same page are written together.
    changes.sort(([a, x], [b, y]) => (a === b ? (x < y ? -1 : 1) : a < b ? -1 : 1));
    try {
      if (!this.#db.inTransaction) this.#db.exec("BEGIN IMMEDIATE");
      for (const [table, key, cell] of changes) {
        const statements = this.#prepared(table);
        const checksum = cell === null ? 0 : rowChecksum(key, cell);
        this.#digest[table] = ((this.#digest[table] ?? 0) + checksum - Number(statements.get.get(key) ?? 0)) >>> 0;
        if (cell === null) statements.delete.run(key);
        else statements.put.run(key, cell, checksum);
      }
    } catch (error) {
      if (this.#db.inTransaction) this.#db.exec("ROLLBACK");
      throw error;
    }
  }

  /** Commits and syncs. */
  commit(): Committed {
    const json = JSON.stringify(this.#digest);
    this.#prepared(DIGEST_TABLE).put.run(0, json, rowChecksum(0, json));
    this.#db.exec("COMMIT");
    return { digest: { ...this.#digest }, isDurable: checkpointWal(this.#db) };
  }

  #prepared(table: string): Statements {
    const statements = this.#statements.get(table) ?? {
      get: this.#db.prepare(`SELECT checksum FROM "${table}" WHERE key = ?`).pluck(),
      // Update an existing row instead of replacing it, so that the row stays in its page.
      put: this.#db.prepare(
        `INSERT INTO "${table}" VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET cell = excluded.cell, checksum = excluded.checksum`,
      ),
      delete: this.#db.prepare(`DELETE FROM "${table}" WHERE key = ?`),
    };
    this.#statements.set(table, statements);
    return statements;
  }
}
