import { crc32 } from "node:zlib";
import { ENTRY_KIND, type EntryKind } from "@dister/types";
import { invariant } from "@dister/types/internal";

/*
 * Header of one record, 64 bytes, big-endian (packages/log/docs/log-file.md):
 *
 *  byte 0               4       5       6               8
 *   +-------------------+-------+-------+---------------+-------------------------------+
 *   |  "DLR", version 1 |HEADER | KIND  |       R       |        PAYLOAD LENGTH         |
 *   +-------------------+-------+-------+---------------+-------------------------------+
 *   | 12 PREVIOUS CRC   | 16 INDEX (64)         | 24 TERM (64)                          |
 *   +-------------------+-----------------------+---------------------------------------+
 *   | 32 START (64)         | 40 SYNCED END (64)      | 48 SYNCED INDEX (64)            |
 *   +-----------------------+-------------------------+---------------------------------+
 *   | 56 CRC, of bytes 0 to 55 and the payload | 60 HEADER CRC, of bytes 0 to 55        |
 *   +------------------------------------------+----------------------------------------+
 */

export const RECORD_MAGIC = 0x444c5201;
export const RECORD_HEADER_BYTES = 64;
const CRC_AT = 56;
const HEADER_CRC_AT = 60;
const TWO_32 = 2 ** 32;

/** The types of records in a log file: one for each kind of Raft entry, and three for the log's own bookkeeping. */
export const RECORD_KIND = Object.freeze({
  ...ENTRY_KIND,
  hardState: 16,
  /**
   * Discards every entry above the record's index, including entries in later files. The payload is the hard state at that time.
   */
  truncation: 17,
  /** First record of a file. */
  fileHeader: 18,
} as const);
export type RecordKind = (typeof RECORD_KIND)[keyof typeof RECORD_KIND];

const KIND_NAMES = new Map<number, string>(Object.entries(RECORD_KIND).map(([name, kind]) => [kind, name]));

export interface RecordHeader {
  readonly kind: RecordKind;
  /** For an entry, the random part of its log id, which its index item repeats. It is 0 in other records. */
  readonly r: number;
  readonly payloadLength: number;
  /** The CRC of the previous record in the file. It links the records into a chain, which shows whether they belong together. */
  readonly previousCrc: number;
  /** For an entry, its log index. For other records, the index of the last entry before them. */
  readonly index: number;
  readonly term: number;
  /** Offset of this record in its file. */
  readonly start: number;
  /** The offset at which this record's batch starts. Everything before that offset was durable when the record was written. */
  readonly syncedEnd: number;
  /** The highest log index that was durable when this record was written, and that its batch does not replace. */
  readonly syncedIndex: number;
  readonly crc: number;
}

/** Input of {@link encodeRecord}, which computes the other fields. */
export type RecordFields = Omit<RecordHeader, "crc" | "payloadLength">;

/** Encodes a log record into `target`, at the offset `at`. Returns its CRC, which the next record stores as `previousCrc`. */
export function encodeRecord(
  target: { bytes: Uint8Array; view: DataView },
  at: number,
  fields: RecordFields,
  payload: Uint8Array,
): number {
  const { bytes, view } = target;
  view.setUint32(at, RECORD_MAGIC);
  view.setUint32(at + 4, RECORD_HEADER_BYTES * 2 ** 24 + fields.kind * 2 ** 16 + fields.r);
  view.setUint32(at + 8, payload.length);
  view.setUint32(at + 12, fields.previousCrc);
  setUint64(view, at + 16, fields.index);
  setUint64(view, at + 24, fields.term);
  setUint64(view, at + 32, fields.start);
  setUint64(view, at + 40, fields.syncedEnd);
  setUint64(view, at + 48, fields.syncedIndex);
  bytes.set(payload, at + RECORD_HEADER_BYTES);
  const fieldsCrc = crc32(bytes.subarray(at, at + CRC_AT));
  const crc = payload.length === 0 ? fieldsCrc : crc32(payload, fieldsCrc);
  view.setUint32(at + CRC_AT, crc);
  view.setUint32(at + HEADER_CRC_AT, fieldsCrc);
  return crc;
}

/** Reads the header at `at`; undefined unless its magic, version, and checksum are correct. */
export function decodeHeader(bytes: Uint8Array, view: DataView, at: number): RecordHeader | undefined {
  if (at + RECORD_HEADER_BYTES > bytes.length || view.getUint32(at) !== RECORD_MAGIC) return undefined;
  if (crc32(bytes.subarray(at, at + CRC_AT)) !== view.getUint32(at + HEADER_CRC_AT)) return undefined;
  const packed = view.getUint32(at + 4);
  const kind = (packed >>> 16) & 0xff;
  if (packed >>> 24 !== RECORD_HEADER_BYTES || !isRecordKind(kind)) return undefined;
  return {
    kind,
    r: packed & 0xffff,
    payloadLength: view.getUint32(at + 8),
    previousCrc: view.getUint32(at + 12),
    index: getUint64(view, at + 16),
    term: getUint64(view, at + 24),
    start: getUint64(view, at + 32),
    syncedEnd: getUint64(view, at + 40),
    syncedIndex: getUint64(view, at + 48),
    crc: view.getUint32(at + CRC_AT),
  };
}

/** True if the payload after a decoded header is intact. */
export function payloadAgrees(header: RecordHeader, bytes: Uint8Array, view: DataView, at: number): boolean {
  // decodeHeader has verified the CRC of the fields.
  const fieldsCrc = view.getUint32(at + HEADER_CRC_AT);
  const payloadAt = at + RECORD_HEADER_BYTES;
  return crc32(bytes.subarray(payloadAt, payloadAt + header.payloadLength), fieldsCrc) === header.crc;
}

export function isRecordKind(kind: number): kind is RecordKind {
  return KIND_NAMES.has(kind);
}

export function isEntryKind(kind: RecordKind): kind is EntryKind {
  return kind <= RECORD_KIND.membership;
}

export function kindName(kind: RecordKind): string {
  return KIND_NAMES.get(kind)!;
}

/** Writes an integer of at most 53 bits as 64 bits. */
export function setUint64(view: DataView, at: number, value: number): void {
  invariant(Number.isSafeInteger(value) && value >= 0, "a field is a whole number", value);
  view.setUint32(at, Math.floor(value / TWO_32));
  view.setUint32(at + 4, value % TWO_32);
}

export function getUint64(view: DataView, at: number): number {
  return view.getUint32(at) * TWO_32 + view.getUint32(at + 4);
}
