import type { KvRecord, Lease } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { KeyBlock } from "../keys/key-block.ts";
import { leaseAttributesOf } from "../leases/lease-attributes.ts";
import type { Database } from "./database.ts";
import { type Cell, checksumOf } from "./row-writer.ts";
import type { LockRow, Positions, RequestRow, ServiceRow, VersionRow } from "./rows.ts";

/** A block without its large values, which can be a hundred megabytes. */
export interface KeyBlockRow {
  readonly block: KeyBlock;
  /** Must be called for each of them, in order. */
  readonly readLargeValue: (key: string) => string;
}

/** Reads the tables of one connection, and verifies the checksum of each row. Call it inside `readable`. */
export class Tables {
  readonly #db: Database;

  constructor(db: Database) {
    this.#db = db;
  }

  positions(): Positions {
    const columns = "applied_index, applied_term, applied_log_id, service_log_id, log_time_ms, restored_index";
    const [row] = [...this.#rows<number[]>(`SELECT ${columns}, restored_term, checksum FROM position`)];
    const [index, term, appliedLogId, serviceLogId, logTimeMs, restoredIndex, restoredTerm] = row ?? NO_POSITION;
    const restoredFrom = { index: restoredIndex!, term: restoredTerm! };
    return {
      ...{ applied: { index: index!, term: term! }, appliedLogId: appliedLogId! },
      ...{ serviceLogId: serviceLogId!, logTimeMs: logTimeMs!, restoredFrom },
    };
  }

  membershipJson(): string | undefined {
    const [row] = [...this.#rows<[string]>("SELECT json, checksum FROM membership")];
    return row?.[0];
  }

  /** Iterates over all keys in order; the connection is busy until the end of the iteration. */
  *everyKv(): Generator<KvRecord> {
    for (const { block, readLargeValue } of this.everyKeyBlock()) {
      for (let position = 0; position < block.count; position++) {
        const record = block.record(position);
        yield block.isLarge(position) ? { ...record, value: readLargeValue(record.key) } : record;
      }
    }
  }

  *everyKeyBlock(): Generator<KeyBlockRow> {
    const values = this.#rows<[string, string]>("SELECT key, value, checksum FROM large_value ORDER BY key");
    const readLargeValue = (key: string): string => {
      const next = values.next();
      if (next.done || next.value[0] !== key) throw new BytesError("a key has no value");
      return next.value[1];
    };
    try {
      const rows = this.#rows<[string, Buffer]>("SELECT from_key, records, checksum FROM key_block ORDER BY from_key");
      for (const [from, records] of rows) yield { block: new KeyBlock(from, records), readLargeValue };
      if (!values.next().done) throw new BytesError("a value has no key");
    } finally {
      values.return(undefined);
    }
  }

  *everyVersion(): Generator<VersionRow> {
    const rows = this.#rows<[string, string]>("SELECT key, versions, checksum FROM version ORDER BY key");
    for (const [key, versions] of rows) yield { key, versions };
  }

  *everyLease(): Generator<Lease> {
    const rows = this.#rows<[number, number, string]>("SELECT id, ttl_ms, attributes, checksum FROM lease ORDER BY id");
    for (const [id, ttlMs, attributes] of rows) yield { id, ttlMs, ...leaseAttributesOf(attributes) };
  }

  /** At most one row. */
  *everyAccess(): Generator<string> {
    for (const [text] of this.#rows<[string]>("SELECT text, checksum FROM access")) yield text;
  }

  *everyLock(): Generator<LockRow> {
    const sql = "SELECT name, delayed_until_ms, claims, checksum FROM lock ORDER BY name";
    for (const [name, delayed_until_ms, claims] of this.#rows<[string, number, string]>(sql)) {
      yield { name, delayed_until_ms, claims };
    }
  }

  *everyService(): Generator<ServiceRow> {
    // Both tables side by side: a snapshot must not read all states in one turn of the event loop.
    const states = this.#rows<[string, string, number]>(
      "SELECT name, state, modify_index, checksum FROM service_state ORDER BY name",
    );
    const ofServices = "SELECT name, definition, defined_index, checksum FROM service ORDER BY name";
    try {
      for (const [name, definition, defined_index] of this.#rows<[string, string, number]>(ofServices)) {
        const next = states.next();
        if (next.done || next.value[0] !== name) throw new BytesError("a service has no state");
        yield { name, definition, defined_index, state: next.value[1], modify_index: next.value[2] };
      }
      if (!states.next().done) throw new BytesError("a state has no service");
    } finally {
      states.return(undefined);
    }
  }

  *everyRequest(): Generator<RequestRow> {
    const sql = "SELECT session, time_ms, open_from, outcomes, checksum FROM request ORDER BY session";
    for (const [session, time_ms, open_from, outcomes] of this.#rows<[string, number, number, string]>(sql)) {
      yield { session, time_ms, open_from, outcomes };
    }
  }

  /** @throws BytesError for a damaged row. */
  *#rows<Row extends Cell[]>(sql: string): Generator<Row> {
    for (const row of this.#db.prepare<[], Cell[]>(sql).raw().iterate()) {
      const checksum = row.pop();
      if (checksumOf(row) !== checksum) throw new BytesError("wrong checksum");
      yield row as Row;
    }
  }
}

const NO_POSITION = [0, 0, 0, 0, 0, 0, 0];
