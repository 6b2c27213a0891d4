import type { LogId, LogPosition } from "@dister/types";
import { assertNotNewer } from "@dister/types/internal";
import { BytesError } from "../codec/bytes.ts";
import { type Codec, convert, refine, text, uint } from "../codec/codec.ts";
import { list, pair, struct } from "../codec/composite.ts";
import { POSITION } from "../core/state-head.ts";
import { ROW_BYTES_MAX } from "../core/table.ts";
import { bodyOfChunk } from "./chunks.ts";

//  byte 0       1                    5
// +------------+--------------------+-----------------------+
// | TAG        | LENGTH (body)      | body                  |   packages/store/docs/snapshot.md
// +------------+--------------------+-----------------------+
const RECORD_HEAD_BYTES = 5;

/** The tag of the first record, the header. All records between the header and the end are rows, tagged with their table. */
export const HEADER_TAG = 1;
/** The tag of the last record, which contains the SHA-256 of the stream before it. */
export const END_TAG = 255;

export const SNAPSHOT_VERSION = 7;

/** Number of rows by the tag of their table; empty tables are absent. */
export type RowCounts = ReadonlyMap<number, number>;

export interface SnapshotHeader {
  readonly version: number;
  readonly position: LogPosition;
  readonly appliedLogId: LogId;
  readonly serviceLogId: LogId;
  readonly logTimeMs: number;
  readonly membershipJson: string;
  readonly rows: RowCounts;
}

export interface SnapshotRecord {
  readonly tag: number;
  readonly body: Buffer;
  /** The whole record as it is encoded in the snapshot: its tag and its length, as well as `body`. */
  readonly bytes: Buffer;
}

export const HEADER: Codec<SnapshotHeader> = struct<SnapshotHeader>({
  version: refine(uint(), (version) => {
    assertNotNewer("the format of the snapshot", { got: version, supported: SNAPSHOT_VERSION });
    if (version !== SNAPSHOT_VERSION)
      throw new BytesError(`unsupported version ${version}, expected ${SNAPSHOT_VERSION}`);
  }),
  position: POSITION,
  appliedLogId: uint(),
  serviceLogId: uint(),
  logTimeMs: uint(),
  membershipJson: text(0, ROW_BYTES_MAX),
  rows: convert<RowCounts, readonly (readonly [number, number])[]>(list(pair(uint(END_TAG), uint()), END_TAG), {
    pack: (counts) => [...counts],
    unpack: (pairs) => new Map(pairs),
  }),
});

export function encodeRecord(tag: number, body: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(RECORD_HEAD_BYTES + body.length);
  bytes[0] = tag;
  bytes.writeUInt32BE(body.length, 1);
  bytes.set(body, RECORD_HEAD_BYTES);
  return bytes;
}

/** Verifies consecutive chunks and divides their stream into records. */
export class RecordSplitter {
  #sequence = 0;
  /** The start of a record that continues in the next chunk. */
  #rest: Buffer = Buffer.alloc(0);

  /** True while a record is incomplete. */
  get hasRest(): boolean {
    return this.#rest.length > 0;
  }

  /**
   * Returns the records that this chunk completes.
   * @throws BytesError for an invalid length; DisterError `DISTER_ERR_SNAPSHOT` for a damaged chunk.
   */
  *split(chunk: Uint8Array): Generator<SnapshotRecord> {
    const stream = Buffer.concat([this.#rest, bodyOfChunk(chunk, this.#sequence++)]);
    let at = 0;
    while (stream.length - at >= RECORD_HEAD_BYTES) {
      const length = stream.readUInt32BE(at + 1);
      if (length > ROW_BYTES_MAX) throw new BytesError(`invalid record length ${length}`);
      const end = at + RECORD_HEAD_BYTES + length;
      if (end > stream.length) break;
      yield { tag: stream[at]!, body: stream.subarray(at + RECORD_HEAD_BYTES, end), bytes: stream.subarray(at, end) };
      at = end;
    }
    this.#rest = stream.subarray(at);
  }
}
