import { createHash } from "node:crypto";
import { BytesError } from "../codec/bytes.ts";
import { decode } from "../codec/codec.ts";
import { membershipJson } from "../core/state-head.ts";
import type { Table } from "../core/table.ts";
import type { Announced } from "./chunk-list.ts";
import { refusal } from "./chunks.ts";
import { END_TAG, HEADER, HEADER_TAG, RecordSplitter, type SnapshotHeader, type SnapshotRecord } from "./records.ts";

export interface SnapshotRow<S> {
  readonly table: Table<S>;
  readonly row: unknown;
  /** Encoded size. */
  readonly bytes: number;
}

/**
 * Decodes the records of a snapshot and verifies the chunks, the order of the records, their counts, the hash, and the
 * announced identity of the snapshot.
 */
export class SnapshotReader<S> {
  readonly #tables: readonly Table<S>[];
  readonly #announced: Announced;
  readonly #splitter = new RecordSplitter();
  readonly #hash = createHash("sha256");
  /** Number of rows so far, by the position of their table. */
  readonly #counts: number[];
  #header: SnapshotHeader | undefined;
  /** Position of the table of the last row. */
  #current = 0;
  #isComplete = false;

  constructor(tables: readonly Table<S>[], announced: Announced) {
    this.#tables = tables;
    this.#announced = announced;
    this.#counts = tables.map(() => 0);
  }

  /**
   * Returns the rows that this chunk completes.
   * @throws DisterError `DISTER_ERR_SNAPSHOT`; the reader is then unusable.
   */
  *read(chunk: Uint8Array): Generator<SnapshotRow<S>> {
    try {
      for (const record of this.#splitter.split(chunk)) {
        if (this.#isComplete) throw refusal("unexpected bytes after its end");
        if ((record.tag === HEADER_TAG) !== (this.#header === undefined)) throw refusal("header out of order");
        if (this.#header === undefined) this.#begin(decode(HEADER, record.body));
        else if (record.tag === END_TAG) this.#end(record.body, this.#header);
        else yield this.#row(record, this.#header);
        this.#hash.update(record.bytes);
      }
      if (this.#isComplete && this.#splitter.hasRest) throw refusal("unexpected bytes after its end");
    } catch (error) {
      throw error instanceof BytesError ? refusal(error.message) : error;
    }
  }

  /**
   * Returns the header of a complete snapshot.
   * @throws DisterError `DISTER_ERR_SNAPSHOT` if the end is missing.
   */
  finish(): SnapshotHeader {
    if (this.#header === undefined || !this.#isComplete) throw refusal("incomplete: missing end");
    return this.#header;
  }

  #begin(header: SnapshotHeader): void {
    const { position, membership } = this.#announced;
    const { index, term } = header.position;
    if (index !== position.index || term !== position.term) {
      throw refusal(`unexpected position: index ${index}, term ${term}`);
    }
    if (header.membershipJson !== membershipJson(membership)) throw refusal("unexpected membership");
    this.#header = header;
  }

  #row({ tag, body }: SnapshotRecord, header: SnapshotHeader): SnapshotRow<S> {
    const at = this.#tables.findIndex((table) => table.tag === tag);
    const table = this.#tables[at];
    if (table === undefined) throw refusal(`unknown record type ${tag}`);
    if (at < this.#current) throw refusal(`record of type ${table.name} out of order`);
    this.#current = at;
    this.#counts[at]!++;
    const row = decode(table.codec, body);
    if (table.isPlausible?.(row, header) === false) throw refusal(`row of ${table.name} is newer than the snapshot`);
    return { table, row, bytes: body.length };
  }

  #end(hash: Buffer, { rows }: SnapshotHeader): void {
    for (const [at, { tag, name }] of this.#tables.entries()) {
      if (this.#counts[at] !== (rows.get(tag) ?? 0)) throw refusal(`wrong number of rows in ${name}`);
    }
    if (!this.#hash.copy().digest().equals(hash)) throw refusal("wrong hash");
    const announced = this.#announced.content?.digest;
    if (announced !== undefined && hash.toString("hex") !== announced) throw refusal("unexpected content");
    this.#isComplete = true;
  }
}
