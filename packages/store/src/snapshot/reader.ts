import { createHash } from "node:crypto";
import { type LogPosition, logIdIndex, type Membership, type SnapshotContent } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { membershipJson } from "../codec/membership-json.ts";
import { bodyOfChunk, refusal } from "./chunks.ts";
import {
  decodeRecord,
  noRows,
  RECORD_HEAD_BYTES,
  ROW_TYPES,
  type RowCounts,
  type RowType,
  recordLength,
  type SnapshotHead,
  type SnapshotRecord,
} from "./records.ts";

/** A record that is stored as a row. */
export type RowRecord = Extract<SnapshotRecord, { type: RowType }>;

/** Order of the records. */
const ORDER: readonly SnapshotRecord["type"][] = ["header", ...ROW_TYPES, "end"];

/**
 * Decodes the records of a snapshot and verifies the chunks, the order of the records, their counts, the hash, and the
 * announced identity of the snapshot.
 */
export class SnapshotReader {
  readonly #position: LogPosition;
  readonly #membershipJson: string;
  readonly #content: SnapshotContent | undefined;
  readonly #hash = createHash("sha256");
  readonly #rows = noRows();
  #head: SnapshotHead | undefined;
  #stage: SnapshotRecord["type"] = "header";
  #sequence = 0;
  /** The start of a record that continues in the next chunk. */
  #rest: Buffer = Buffer.alloc(0);

  constructor(announced: { position: LogPosition; membership: Membership; content?: SnapshotContent | undefined }) {
    this.#position = announced.position;
    this.#membershipJson = membershipJson(announced.membership);
    this.#content = announced.content;
  }

  /**
   * Returns the rows that this chunk completes.
   * @throws DisterError `DISTER_ERR_SNAPSHOT`; the reader is then unusable.
   */
  *read(chunk: Uint8Array): Generator<RowRecord> {
    try {
      const body = bodyOfChunk(chunk, this.#sequence++);
      const bytes = Buffer.concat([this.#rest, body]);
      let at = 0;
      for (let length = 0; bytes.length - at >= RECORD_HEAD_BYTES; at += length) {
        length = recordLength(bytes.subarray(at));
        if (bytes.length - at < length) break;
        const record = decodeRecord(bytes.subarray(at, at + length));
        this.#enter(record);
        if (record.type === "end") this.#end(record, bytes.subarray(0, at));
        else if (record.type === "header") this.#begin(record);
        else yield this.#count(record);
      }
      this.#hash.update(bytes.subarray(0, at));
      this.#rest = bytes.subarray(at);
      if (this.#stage === "end" && this.#rest.length > 0) throw refusal("unexpected bytes after its end");
    } catch (error) {
      if (error instanceof BytesError) throw refusal(error.message);
      throw error;
    }
  }

  /**
   * Returns the head of a complete snapshot.
   * @throws DisterError `DISTER_ERR_SNAPSHOT` if the end is missing.
   */
  finish(): SnapshotHead {
    if (this.#head === undefined || this.#stage !== "end") throw refusal("incomplete: missing end");
    return this.#head;
  }

  #enter({ type }: SnapshotRecord): void {
    const [from, to] = [ORDER.indexOf(this.#stage), ORDER.indexOf(type)];
    const first = this.#head === undefined;
    if (first ? type !== "header" : to < from || type === "header" || this.#stage === "end") {
      throw refusal(`record of type ${type} out of order`);
    }
    this.#stage = type;
  }

  #begin(head: SnapshotHead): void {
    const { index, term } = head.position;
    if (index !== this.#position.index || term !== this.#position.term) {
      throw refusal(`unexpected position: index ${index}, term ${term}`);
    }
    if (head.membershipJson !== this.#membershipJson) throw refusal("unexpected membership");
    this.#head = head;
  }

  #count(record: RowRecord): RowRecord {
    this.#rows[record.type]++;
    const { index } = this.#position;
    if (!isPlausible(record, index, this.#head!.logTimeMs)) {
      throw refusal(`row of ${record.type} is newer than the snapshot`);
    }
    return record;
  }

  #end({ rows, hash }: { rows: RowCounts; hash: Uint8Array }, before: Buffer): void {
    for (const table of ROW_TYPES) {
      if (rows[table] !== this.#rows[table] || this.#head!.rows[table] !== this.#rows[table]) {
        throw refusal(`wrong number of rows in ${table}`);
      }
    }
    if (!this.#hash.copy().update(before).digest().equals(hash)) throw refusal("wrong hash");
    const announced = this.#content?.digest;
    if (announced !== undefined && Buffer.from(hash).toString("hex") !== announced) {
      throw refusal("unexpected content");
    }
  }
}

function isPlausible({ type, row }: RowRecord, index: number, timeMs: number): boolean {
  switch (type) {
    case "kv":
      return row.createIndex >= 1 && row.createIndex <= row.modifyIndex && row.modifyIndex <= index && row.version >= 1;
    case "service":
      return row.defined_index >= 1 && row.defined_index <= row.modify_index && row.modify_index <= index;
    case "request":
      return row.time_ms <= timeMs;
    case "lease":
      return logIdIndex(row.id) <= index;
    case "access":
    case "lock":
    case "version":
      return true;
  }
}
