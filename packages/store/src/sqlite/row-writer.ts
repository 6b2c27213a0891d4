import { crc32 } from "node:zlib";
import type { Lease } from "@dister/types";
import { leaseAttributesText } from "../leases/lease-attributes.ts";
import { checkpointWal, type Database, type Statement } from "./database.ts";
import type { LockRow, Positions, RequestRow, ServiceRow, VersionRow } from "./rows.ts";

// This module runs in a worker thread too: it must not import code of other packages.

const STATEMENTS = {
  // An update keeps the row in its page.
  keyBlockPut: `INSERT INTO key_block VALUES (?, ?, ?)
    ON CONFLICT DO UPDATE SET records = excluded.records, checksum = excluded.checksum`,
  keyBlockDelete: "DELETE FROM key_block WHERE from_key = ?",
  largeValuePut: "INSERT OR REPLACE INTO large_value VALUES (?, ?, ?)",
  largeValueDelete: "DELETE FROM large_value WHERE key = ?",
  servicePut: "INSERT OR REPLACE INTO service VALUES (?, ?, ?, ?)",
  serviceStatePut: "INSERT OR REPLACE INTO service_state VALUES (?, ?, ?, ?)",
  serviceDelete: "DELETE FROM service WHERE name = ?",
  serviceStateDelete: "DELETE FROM service_state WHERE name = ?",
  versionPut: "INSERT OR REPLACE INTO version VALUES (?, ?, ?)",
  versionDelete: "DELETE FROM version WHERE key = ?",
  leasePut: "INSERT OR REPLACE INTO lease VALUES (?, ?, ?, ?)",
  leaseDelete: "DELETE FROM lease WHERE id = ?",
  lockPut: "INSERT OR REPLACE INTO lock VALUES (?, ?, ?, ?)",
  lockDelete: "DELETE FROM lock WHERE name = ?",
  requestPut: "INSERT OR REPLACE INTO request VALUES (?, ?, ?, ?, ?)",
  requestDelete: "DELETE FROM request WHERE session = ?",
  accessPut: "INSERT OR REPLACE INTO access VALUES (1, ?, ?)",
  membershipPut: "INSERT OR REPLACE INTO membership VALUES (1, ?, ?)",
  positionPut: "INSERT OR REPLACE INTO position VALUES (1, ?, ?, ?, ?, ?, ?, ?, ?)",
} as const;

type StatementName = keyof typeof STATEMENTS;

export type Cell = string | number | Uint8Array | null;

/** A statement with its values, as plain data that can be sent to a worker thread. */
export type RowChange = readonly [statement: StatementName, ...values: Cell[]];

/** Writes rows with prepared statements. */
export class RowWriter {
  readonly #statements: Readonly<Record<StatementName, Statement<unknown[]>>>;

  constructor(db: Database) {
    const prepared = Object.entries(STATEMENTS).map(([name, sql]) => [name, db.prepare(sql)]);
    this.#statements = Object.fromEntries(prepared);
  }

  write([statement, ...values]: RowChange): void {
    if (statement.endsWith("Put")) this.#statements[statement].run(...values, checksumOf(values));
    else this.#statements[statement].run(...values);
  }
}

/** Writes the changes of a checkpoint in one transaction. */
export class CheckpointWriter {
  readonly #db: Database;
  readonly #rows: RowWriter;

  constructor(db: Database) {
    this.#db = db;
    this.#rows = new RowWriter(db);
  }

  /** Adds changes to the transaction, and reverts it after a failure. */
  write(changes: RowChange[]): void {
    // In order, so that rows of the same page are written together.
    changes.sort(([a, x], [b, y]) => (a === b ? (x! < y! ? -1 : 1) : a < b ? -1 : 1));
    try {
      if (!this.#db.inTransaction) this.#db.exec("BEGIN IMMEDIATE");
      for (const change of changes) this.#rows.write(change);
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
}

/** Checksum of a row without its last column. */
export function checksumOf(values: readonly Cell[]): number {
  const last = values.at(-1);
  return last instanceof Uint8Array ? crc32(last, checksumOf(values.slice(0, -1))) : crc32(values.join("\0"));
}

export function versionPut({ key, versions }: VersionRow): RowChange {
  return ["versionPut", key, versions];
}

export function leasePut(lease: Lease): RowChange {
  return ["leasePut", lease.id, lease.ttlMs, leaseAttributesText(lease)];
}

export function lockPut(row: LockRow): RowChange {
  return ["lockPut", row.name, row.delayed_until_ms, row.claims];
}

export function servicePut(row: ServiceRow): RowChange[] {
  return [["servicePut", row.name, row.definition, row.defined_index], serviceStatePut(row)];
}

/** Writes the state of the instances, which changes more often than their definitions. */
export function serviceStatePut(row: Pick<ServiceRow, "name" | "state" | "modify_index">): RowChange {
  return ["serviceStatePut", row.name, row.state, row.modify_index];
}

export function requestPut(row: RequestRow): RowChange {
  return ["requestPut", row.session, row.time_ms, row.open_from, row.outcomes];
}

export function positionPut({ applied, appliedLogId, serviceLogId, logTimeMs, restoredFrom }: Positions): RowChange {
  const restored = [restoredFrom.index, restoredFrom.term];
  return ["positionPut", applied.index, applied.term, appliedLogId, serviceLogId, logTimeMs, ...restored];
}

/** Approximate size in bytes. */
export function sizeOf(change: RowChange): number {
  return change.reduce<number>((sum, value) => sum + (typeof value === "number" ? 8 : (value?.length ?? 0)), 0);
}
