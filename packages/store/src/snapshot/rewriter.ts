import type { RewriteDefinition } from "../backup/secrets.ts";
import { BytesError } from "../codec/bytes.ts";
import { bodyOfChunk, ChunkCutter, refusal } from "./chunks.ts";
import { decodeRecord, encodeRecord, RECORD_HEAD_BYTES, RECORD_TYPE, recordLength } from "./records.ts";

/**
 * Rewrites the definitions of the services in a snapshot, chunk by chunk, without changes to other records. Verifies
 * the chunks and the decoded records but not the hash of the snapshot, and writes a new hash.
 */
export class SnapshotRewriter {
  readonly #rewrite: RewriteDefinition;
  readonly #cutter = new ChunkCutter();
  #sequence = 0;
  /** The start of a record that continues in the next chunk. */
  #rest: Buffer = Buffer.alloc(0);

  constructor(rewrite: RewriteDefinition) {
    this.#rewrite = rewrite;
  }

  /**
   * Returns the chunks that this one completes.
   * @throws DisterError `DISTER_ERR_SNAPSHOT`, and the errors of `rewrite`; the rewriter is then unusable.
   */
  write(chunk: Uint8Array): Uint8Array[] {
    const bytes = Buffer.concat([this.#rest, bodyOfChunk(chunk, this.#sequence++)]);
    try {
      this.#rest = bytes.subarray(this.#addRecords(bytes));
    } catch (error) {
      throw error instanceof BytesError ? refusal(error.message) : error;
    }
    return this.#cutter.take();
  }

  /** Returns the last chunk. */
  end(): Uint8Array[] {
    return this.#cutter.end();
  }

  /** @returns the position of the first incomplete record. */
  #addRecords(bytes: Buffer): number {
    let at = 0;
    while (bytes.length - at >= RECORD_HEAD_BYTES) {
      const length = recordLength(bytes.subarray(at));
      if (bytes.length - at < length) break;
      this.#cutter.add(this.#rewritten(bytes.subarray(at, at + length)));
      at += length;
    }
    return at;
  }

  #rewritten(bytes: Buffer): Uint8Array {
    if (bytes[0] !== RECORD_TYPE.service && bytes[0] !== RECORD_TYPE.end) return bytes;
    const record = decodeRecord(bytes);
    if (record.type === "end") return encodeRecord({ ...record, hash: this.#cutter.digest() });
    if (record.type !== "service") return bytes;
    const { row } = record;
    return encodeRecord({ ...record, row: { ...row, definition: this.#rewrite(row.definition) } });
  }
}
