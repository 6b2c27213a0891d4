import { createHash } from "node:crypto";
import { BytesError } from "../codec/bytes.ts";
import { decode } from "../codec/codec.ts";
import { membershipJson } from "../core/state-head.ts";
import type { Table } from "../core/table.ts";
import type { SnapshotMeta } from "./chunk-list.ts";
import { snapshotError } from "./chunks.ts";
import { END_TAG, HEADER, HEADER_TAG, RecordSplitter, type SnapshotHeader, type SnapshotRecord } from "./records.ts";

export interface SnapshotRow<S> {
  readonly table: Table<S>;
  readonly row: unknown;
}

/**
 * Decodes the records of a snapshot and verifies the chunks, the order of the records, their counts, the hash, and the
 * announced identity of the snapshot.
 */
export class SnapshotReader<S> {
  readonly #tables: readonly Table<S>[];
  readonly #meta: SnapshotMeta;
  readonly #splitter = new RecordSplitter();
  readonly #hash = createHash("sha256");
  /** The number of rows read so far for each table, in the order of `#tables`. */
  readonly #counts: number[];
  #header: SnapshotHeader | undefined;
  /** The index in `#tables` of the table to which the last row belonged. */
  #current = 0;
  #isComplete = false;

  constructor(tables: readonly Table<S>[], meta: SnapshotMeta) {
    this.#tables = tables;
    this.#meta = meta;
    this.#counts = tables.map(() => 0);
  }

  /**
   * Returns the rows that this chunk completes.
   * @throws DisterError `DISTER_ERR_SNAPSHOT`; the reader is then unusable.
   */
  *read(chunk: Uint8Array): Generator<SnapshotRow<S>> {
    try {
      for (const record of this.#splitter.split(chunk)) {
        if (this.#isComplete) throw snapshotError("unexpected bytes after its end");
        if ((record.tag === HEADER_TAG) !== (this.#header === undefined)) throw snapshotError("header out of order");
        if (this.#header === undefined) this.#begin(decode(HEADER, record.body));
        else if (record.tag === END_TAG) this.#end(record.body, this.#header);
        else yield this.#row(record, this.#header);
        this.#hash.update(record.bytes);
      }
      if (this.#isComplete && this.#splitter.hasRest) throw snapshotError("unexpected bytes after its end");
    } catch (error) {
      throw error instanceof BytesError ? snapshotError(error.message) : error;
    }
  }

  /**
   * Returns the header of a complete snapshot.
   * @throws DisterError `DISTER_ERR_SNAPSHOT` if the end is missing.
   */
  finish(): SnapshotHeader {
    if (this.#header === undefined || !this.#isComplete) throw snapshotError("incomplete: missing end");
    return this.#header;
  }

  #begin(header: SnapshotHeader): void {
    const { position, membership } = this.#meta;
    const { index, term } = header.position;
    if (index !== position.index || term !== position.term) {
      throw snapshotError(`unexpected position: index ${index}, term ${term}`);
    }
    if (header.membershipJson !== membershipJson(membership)) throw snapshotError("unexpected membership");
    this.#header = header;
  }

  #row({ tag, body }: SnapshotRecord, header: SnapshotHeader): SnapshotRow<S> {
    const at = this.#tables.findIndex((table) => table.tag === tag);
    const table = this.#tables[at];
    if (table === undefined) throw snapshotError(`unknown record type ${tag}`);
    if (at < this.#current) throw snapshotError(`record of type ${table.name} out of order`);
    this.#current = at;
    this.#counts[at]!++;
    const row = decode(table.codec, body);
    if (table.isPlausible?.(row, header) === false)
      throw snapshotError(`row of ${table.name} is newer than the snapshot`);
    return { table, row };
  }

  #end(hash: Buffer, { rows }: SnapshotHeader): void {
    for (const [at, { tag, name }] of this.#tables.entries()) {
      if (this.#counts[at] !== (rows.get(tag) ?? 0)) throw snapshotError(`wrong number of rows in ${name}`);
    }
    if (!this.#hash.copy().digest().equals(hash)) throw snapshotError("wrong hash");
    const meta = this.#meta.content?.digest;
    if (meta !== undefined && hash.toString("hex") !== meta) throw snapshotError("unexpected content");
    this.#isComplete = true;
  }
}
