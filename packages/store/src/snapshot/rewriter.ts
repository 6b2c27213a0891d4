import { BytesError } from "../codec/bytes.ts";
import { decode, encode } from "../codec/codec.ts";
import type { Table } from "../core/table.ts";
import { ChunkCutter, snapshotError } from "./chunks.ts";
import { END_TAG, encodeRecord, RecordSplitter, type SnapshotRecord } from "./records.ts";

/**
 * Rewrites the rows of one table in a snapshot, chunk by chunk. Verifies the chunks and these rows but not the hash of the
 * snapshot, and writes a new hash.
 */
export class SnapshotRewriter<Row> {
  readonly #table: Pick<Table<never, Row>, "tag" | "codec">;
  readonly #rewrite: (row: Row) => Row;
  readonly #splitter = new RecordSplitter();
  readonly #cutter = new ChunkCutter();

  constructor(table: Pick<Table<never, Row>, "tag" | "codec">, rewrite: (row: Row) => Row) {
    this.#table = table;
    this.#rewrite = rewrite;
  }

  /**
   * Takes the next input chunk, and returns the output chunks that are now complete.
   * @throws DisterError `DISTER_ERR_SNAPSHOT`, and the errors of `rewrite`; the rewriter is then unusable.
   */
  write(chunk: Uint8Array): Uint8Array[] {
    try {
      for (const record of this.#splitter.split(chunk)) this.#cutter.add(this.#rewritten(record));
    } catch (error) {
      throw error instanceof BytesError ? snapshotError(error.message) : error;
    }
    return this.#cutter.take();
  }

  /** Returns the last chunk. */
  end(): Uint8Array[] {
    return this.#cutter.end();
  }

  #rewritten({ tag, body, bytes }: SnapshotRecord): Uint8Array {
    if (tag === END_TAG) return encodeRecord(tag, this.#cutter.digest());
    if (tag !== this.#table.tag) return bytes;
    const { codec } = this.#table;
    return encodeRecord(tag, encode(codec, this.#rewrite(decode(codec, body))));
  }
}
