import { type KvRecord, type Lease, LIMITS, type LogId, type LogPosition } from "@dister/types";
import { ByteReader, BytesError, ByteWriter } from "../codec/bytes.ts";
import { ATTRIBUTES_BYTES_MAX, attributesOf, attributesText } from "../keys/key-attributes.ts";
import { leaseAttributesOf, leaseAttributesText } from "../leases/lease-attributes.ts";
import type { LockRow, RequestRow, ServiceRow, VersionRow } from "../sqlite/rows.ts";

//  byte 0       1                    5
// +------------+--------------------+-----------------------+
// | TYPE       | LENGTH (fields)    | fields of the type    |   docs/formats/snapshot.md
// +------------+--------------------+-----------------------+
export const RECORD_HEAD_BYTES = 5;

/** Version of the snapshot format: the first field of the first record. */
const SNAPSHOT_VERSION = 3;

export const RECORD_TYPE = Object.freeze({
  header: 1,
  kv: 2,
  service: 3,
  request: 4,
  end: 5,
  lease: 6,
  lock: 7,
  version: 8,
  access: 9,
} as const);

const HASH_BYTES = 32;
/** The largest record is a service: its definition, and four numbers of state per instance. */
const STATE_BYTES_MAX = LIMITS.serviceNodesMax * 64;
/** Encrypted secrets in a backup are longer by a third, because they are in base64. */
const DEFINITION_BYTES_MAX = Math.ceil((LIMITS.serviceBytesMax * 4) / 3);
const RECORD_BYTES_MAX = DEFINITION_BYTES_MAX + STATE_BYTES_MAX + 64 * 1024;

/** Number of rows per table. */
export type RowCounts = Readonly<Record<RowType, number>>;

/** Types of the records with rows, in their order: keys, locks, and services depend on leases. */
export const ROW_TYPES = ["lease", "lock", "kv", "version", "service", "request", "access"] as const;
export type RowType = (typeof ROW_TYPES)[number];

export function noRows(): Record<RowType, number> {
  return { lease: 0, lock: 0, kv: 0, version: 0, service: 0, request: 0, access: 0 };
}

export interface SnapshotHead {
  readonly position: LogPosition;
  readonly appliedLogId: LogId;
  readonly serviceLogId: LogId;
  readonly logTimeMs: number;
  readonly membershipJson: string;
  readonly rows: RowCounts;
}

export type SnapshotRecord =
  | ({ readonly type: "header" } & SnapshotHead)
  | { readonly type: "kv"; readonly row: KvRecord }
  | { readonly type: "version"; readonly row: VersionRow }
  | { readonly type: "lease"; readonly row: Lease }
  | { readonly type: "access"; readonly row: string }
  | { readonly type: "lock"; readonly row: LockRow }
  | { readonly type: "service"; readonly row: ServiceRow }
  | { readonly type: "request"; readonly row: RequestRow }
  /** `hash` covers the stream before this record. */
  | { readonly type: "end"; readonly rows: RowCounts; readonly hash: Uint8Array };

/** Encodes a record with its header. */
export function encodeRecord(record: SnapshotRecord): Uint8Array {
  const out = new ByteWriter();
  for (let at = 0; at < RECORD_HEAD_BYTES; at++) out.byte(0);
  writeFields(out, record);
  const bytes = out.finish();
  bytes[0] = RECORD_TYPE[record.type];
  bytes.writeUInt32BE(bytes.length - RECORD_HEAD_BYTES, 1);
  return bytes;
}

/**
 * Returns the length of the record at the start of these bytes, with its header.
 * @param head - at least `RECORD_HEAD_BYTES` bytes.
 * @throws BytesError if the length is invalid.
 */
export function recordLength(head: Buffer): number {
  const length = head.readUInt32BE(1);
  if (length > RECORD_BYTES_MAX) throw new BytesError(`invalid record length ${length}`);
  return RECORD_HEAD_BYTES + length;
}

/**
 * Decodes a complete record.
 * @throws BytesError
 */
export function decodeRecord(bytes: Buffer): SnapshotRecord {
  const read = new ByteReader(bytes.subarray(RECORD_HEAD_BYTES));
  const record = readFields(read, bytes[0]!);
  read.end();
  return record;
}

function writeFields(out: ByteWriter, record: SnapshotRecord): void {
  switch (record.type) {
    case "header":
      out.varint(SNAPSHOT_VERSION);
      for (const number of [record.position.index, record.position.term]) out.varint(number);
      for (const number of [record.appliedLogId, record.serviceLogId, record.logTimeMs]) out.varint(number);
      out.text(record.membershipJson);
      writeCounts(out, record.rows);
      break;
    case "kv":
      out.text(record.row.key);
      out.text(record.row.value);
      for (const number of [record.row.createIndex, record.row.modifyIndex, record.row.version]) out.varint(number);
      out.text(attributesText(record.row));
      break;
    case "version":
      out.text(record.row.key);
      out.text(record.row.versions);
      break;
    case "lease":
      for (const number of [record.row.id, record.row.ttlMs]) out.varint(number);
      out.text(leaseAttributesText(record.row));
      break;
    case "access":
      out.text(record.row);
      break;
    case "lock":
      out.text(record.row.name);
      out.varint(record.row.delayed_until_ms);
      out.text(record.row.claims);
      break;
    case "service":
      out.text(record.row.name);
      out.text(record.row.definition);
      out.varint(record.row.defined_index);
      out.text(record.row.state);
      out.varint(record.row.modify_index);
      break;
    case "request":
      out.text(record.row.session);
      for (const number of [record.row.time_ms, record.row.open_from]) out.varint(number);
      out.text(record.row.outcomes);
      break;
    case "end":
      writeCounts(out, record.rows);
      out.raw(record.hash);
      break;
  }
}

function readFields(read: ByteReader, type: number): SnapshotRecord {
  switch (type) {
    case RECORD_TYPE.header:
      return readHeader(read);
    case RECORD_TYPE.kv: {
      const [key, value] = [read.text(LIMITS.keyBytesMax), read.text(LIMITS.valueBytesMax)];
      const [createIndex, modifyIndex, version] = [read.varint(), read.varint(), read.varint()];
      const attributes = attributesOf(read.text(ATTRIBUTES_BYTES_MAX));
      return { type: "kv", row: { key, value, createIndex, modifyIndex, version, ...attributes } };
    }
    case RECORD_TYPE.version:
      return { type: "version", row: { key: read.text(LIMITS.keyBytesMax), versions: read.text(RECORD_BYTES_MAX) } };
    case RECORD_TYPE.lease: {
      const [id, ttlMs, attributes] = [read.varint(), read.varint(), read.text(RECORD_BYTES_MAX)];
      return { type: "lease", row: { id, ttlMs, ...leaseAttributesOf(attributes) } };
    }
    case RECORD_TYPE.access:
      return { type: "access", row: read.text(LIMITS.accessBytesMax) };
    case RECORD_TYPE.lock: {
      const [name, delayed_until_ms] = [read.text(LIMITS.keyBytesMax), read.varint()];
      return { type: "lock", row: { name, delayed_until_ms, claims: read.text(RECORD_BYTES_MAX) } };
    }
    case RECORD_TYPE.service: {
      const [name, definition] = [read.text(RECORD_BYTES_MAX), read.text(RECORD_BYTES_MAX)];
      const [defined_index, state, modify_index] = [read.varint(), read.text(RECORD_BYTES_MAX), read.varint()];
      return { type: "service", row: { name, definition, defined_index, state, modify_index } };
    }
    case RECORD_TYPE.request: {
      const session = read.text(RECORD_BYTES_MAX);
      const [time_ms, open_from, outcomes] = [read.varint(), read.varint(), read.text(RECORD_BYTES_MAX)];
      return { type: "request", row: { session, time_ms, open_from, outcomes } };
    }
    case RECORD_TYPE.end:
      return { type: "end", rows: readCounts(read), hash: read.raw(HASH_BYTES) };
    default:
      throw new BytesError(`unknown record type ${type}`);
  }
}

function readHeader(read: ByteReader): SnapshotRecord {
  const version = read.varint();
  if (version !== SNAPSHOT_VERSION)
    throw new BytesError(`unsupported version ${version}, expected ${SNAPSHOT_VERSION}`);
  return {
    type: "header",
    position: { index: read.varint(), term: read.varint() },
    appliedLogId: read.varint(),
    serviceLogId: read.varint(),
    logTimeMs: read.varint(),
    membershipJson: read.text(RECORD_BYTES_MAX),
    rows: readCounts(read),
  };
}

function writeCounts(out: ByteWriter, rows: RowCounts): void {
  for (const type of ROW_TYPES) out.varint(rows[type]);
}

function readCounts(read: ByteReader): RowCounts {
  return Object.fromEntries(ROW_TYPES.map((type) => [type, read.varint()])) as RowCounts;
}
