import { compareText } from "@dister/model/collections";
import type { KvRecord } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { decode, encode } from "../codec/codec.ts";
import { messageBytes, textBytes } from "../core/ledger.ts";
import { ATTRIBUTES, hasAttributes, type KeyAttributes } from "./key-attributes.ts";

//  byte 0       2              4                   6              12             18        24
// +------------+--------------+-------------------+--------------+--------------+---------+-----+-------+------------+
// | KEY LENGTH | VALUE LENGTH | ATTRIBUTES LENGTH | CREATE INDEX | MODIFY INDEX | VERSION | key | value | attributes |
// +------------+--------------+-------------------+--------------+--------------+---------+-----+-------+------------+
const VALUE_LENGTH_AT = 2;
const ATTRIBUTES_LENGTH_AT = 4;
const CREATE_INDEX_AT = 6;
const MODIFY_INDEX_AT = 12;
const VERSION_AT = 18;
const HEAD_BYTES = 24;
const NUMBER_BYTES = 6;
/** The marker in the VALUE LENGTH field for a large value, which is stored outside of the block. */
const LARGE = 0xffff;

/**
 * Values longer than this are "large". They are stored outside of the block's buffer, so that reads and writes of other keys do
 * not copy them.
 */
export const SMALL_VALUE_BYTES_MAX = 512;
/** A block of this size fits into one page of the database. */
const BLOCK_BYTES_MAX = 3_968;
const CAPACITY_STEP = 512;
/** Estimated memory overhead of a key: its head, its attributes, and its part of a block that deletions have left almost empty. */
const KEY_BYTES = 250;
const NO_ATTRIBUTES = new Uint8Array(0);

/**
 * Returns the bytes that a key counts toward its owner's quota. Only the key, value, and message matter, so that replacing a
 * value costs the same for every writer.
 */
export function keyBytes({ key, value, message }: Pick<KvRecord, "key" | "value" | "message">): number {
  const valueBytes = Buffer.byteLength(value);
  const bytes = valueBytes > SMALL_VALUE_BYTES_MAX ? textBytes(value) : valueBytes;
  return KEY_BYTES + Buffer.byteLength(key) + bytes + messageBytes(message);
}

/**
 * A run of key records, sorted by key and packed into one buffer. The same bytes are stored as one row of the database. Large
 * values are kept beside the buffer.
 */
export class KeyBlock {
  /** The lower bound of the block. All its keys are at or above this key, and all keys of earlier blocks are below it. */
  readonly from: string;
  /**
   * The value of `KeyTable`'s generation counter when this block was last changed. If the counter has increased since, a reader
   * may hold this block, so the table copies it before a change.
   */
  generation = 0;
  #bytes: Buffer;
  /** The byte offset of each record, followed by the end of the last record. */
  readonly #offsets: number[];
  /** The large values, indexed by the position of their record; undefined until the block gets its first large value. */
  #largeValues: (string | undefined)[] | undefined;

  /** Takes ownership of the bytes. @throws BytesError if the last record is incomplete. */
  constructor(from: string, bytes: Buffer, offsets: number[] = offsetsOf(bytes)) {
    this.from = from;
    this.#bytes = bytes;
    this.#offsets = offsets;
  }

  get count(): number {
    return this.#offsets.length - 1;
  }

  get byteLength(): number {
    return this.#offsets[this.count]!;
  }

  /** The encoded key records of this block, as a view without a copy. The view is valid until the block next changes. */
  get bytes(): Buffer {
    return this.#bytes.subarray(0, this.byteLength);
  }

  get isFull(): boolean {
    return this.byteLength > BLOCK_BYTES_MAX;
  }

  /** Returns the position of a key. If the key is missing, returns `~position`, where `position` is the place to insert it. */
  find(key: string): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const order = this.#compare(key, middle);
      if (order === 0) return middle;
      if (order > 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  key(position: number): string {
    const at = this.#offsets[position]!;
    return this.#bytes.toString(undefined, at + HEAD_BYTES, at + HEAD_BYTES + lengthAt(this.#bytes, at));
  }

  isLarge(position: number): boolean {
    return lengthAt(this.#bytes, this.#offsets[position]! + VALUE_LENGTH_AT) === LARGE;
  }

  largeValue(position: number): string | undefined {
    return this.#largeValues?.[position];
  }

  setLargeValue(position: number, value: string | undefined): void {
    if (value !== undefined) this.#largeValues ??= Array.from({ length: this.count });
    if (this.#largeValues !== undefined) this.#largeValues[position] = value;
  }

  modifyIndex(position: number): number {
    return this.#bytes.readUIntBE(this.#offsets[position]! + MODIFY_INDEX_AT, NUMBER_BYTES);
  }

  /** As {@link keyBytes}, without the message, and without decoding the record. */
  keyBytes(position: number): number {
    const at = this.#offsets[position]!;
    const large = this.largeValue(position);
    return KEY_BYTES + lengthAt(this.#bytes, at) + (large ? textBytes(large) : smallLengthOf(this.#bytes, at));
  }

  attributes(position: number): KeyAttributes | undefined {
    const length = this.#attributesLength(position);
    const end = this.#offsets[position + 1]!;
    return length === 0 ? undefined : decode(ATTRIBUTES, this.#bytes.subarray(end - length, end));
  }

  /** Iterates over some records. Neighbors usually have the same owner and author, which are then decoded only once. */
  *records(start: number, end: number): Generator<KvRecord> {
    let attributes: KeyAttributes | undefined;
    for (let position = start; position < end; position++) {
      if (position === start || !this.#repeatsAttributes(position)) attributes = this.attributes(position);
      yield this.record(position, this.key(position), attributes);
    }
  }

  record(
    position: number,
    key: string = this.key(position),
    attributes: KeyAttributes | undefined = this.attributes(position),
  ): KvRecord {
    const bytes = this.#bytes;
    const at = this.#offsets[position]!;
    const valueAt = at + HEAD_BYTES + lengthAt(bytes, at);
    const attributesAt = valueAt + smallLengthOf(bytes, at);
    const record = {
      key,
      value: this.largeValue(position) ?? bytes.toString(undefined, valueAt, attributesAt),
      createIndex: bytes.readUIntBE(at + CREATE_INDEX_AT, NUMBER_BYTES),
      modifyIndex: this.modifyIndex(position),
      version: bytes.readUIntBE(at + VERSION_AT, NUMBER_BYTES),
    };
    return Object.assign(record, attributes);
  }

  /**
   * Adds or replaces a record.
   * @param found - result of {@link find}.
   * @returns its position.
   */
  put(found: number, record: KvRecord): number {
    const { key, value } = record;
    const position = found < 0 ? ~found : found;
    const at = this.#offsets[position]!;
    const keyLength = found < 0 ? Buffer.byteLength(key) : lengthAt(this.#bytes, at);
    const valueBytes = Buffer.byteLength(value);
    const isLarge = valueBytes > SMALL_VALUE_BYTES_MAX;
    const attributes = hasAttributes(record) ? encode(ATTRIBUTES, record) : NO_ATTRIBUTES;
    const valueAt = at + HEAD_BYTES + keyLength;
    const attributesAt = valueAt + (isLarge ? 0 : valueBytes);
    if (found < 0) {
      this.#offsets.splice(position, 0, at);
      this.#largeValues?.splice(position, 0, undefined);
    }
    this.setLargeValue(position, isLarge ? value : undefined);
    this.#moveEnd(position, attributesAt + attributes.length);
    const bytes = this.#bytes;
    bytes.writeUInt16BE(keyLength, at);
    bytes.writeUInt16BE(isLarge ? LARGE : valueBytes, at + VALUE_LENGTH_AT);
    bytes.writeUInt16BE(attributes.length, at + ATTRIBUTES_LENGTH_AT);
    bytes.writeUIntBE(record.createIndex, at + CREATE_INDEX_AT, NUMBER_BYTES);
    bytes.writeUIntBE(record.modifyIndex, at + MODIFY_INDEX_AT, NUMBER_BYTES);
    bytes.writeUIntBE(record.version, at + VERSION_AT, NUMBER_BYTES);
    if (found < 0) bytes.write(key, at + HEAD_BYTES, keyLength);
    if (!isLarge) bytes.write(value, valueAt, valueBytes);
    if (attributes.length > 0) bytes.set(attributes, attributesAt);
    return position;
  }

  remove(position: number): void {
    this.#moveEnd(position, this.#offsets[position]!);
    this.#offsets.splice(position, 1);
    this.#largeValues?.splice(position, 1);
  }

  /** The position of the record at which to split this block, so that both halves have about the same number of bytes. */
  get middle(): number {
    // Return at least 1, because the first record alone can fill more than half of the block.
    return Math.max(
      1,
      this.#offsets.findLastIndex((offset) => offset <= this.byteLength / 2),
    );
  }

  /**
   * Returns a copy of some records as a new block.
   * @param willFill - reserves room for a full block. Growing in steps would leave eight buffers to the garbage collector.
   */
  slice(start = 0, end: number = this.count, willFill = false): KeyBlock {
    const first = this.#offsets[start]!;
    const last = this.#offsets[end]!;
    const bytes = Buffer.allocUnsafeSlow(Math.max(last - first, willFill ? BLOCK_BYTES_MAX + CAPACITY_STEP : 0));
    this.#bytes.copy(bytes, 0, first, last);
    const offsets = this.#offsets.slice(start, end + 1).map((offset) => offset - first);
    const copy = new KeyBlock(start === 0 ? this.from : this.key(start), bytes, offsets);
    copy.#largeValues = this.#largeValues?.slice(start, end);
    return copy;
  }

  #attributesLength(position: number): number {
    return lengthAt(this.#bytes, this.#offsets[position]! + ATTRIBUTES_LENGTH_AT);
  }

  /** Whether the attributes of a record have the same bytes as those of the record before it. */
  #repeatsAttributes(position: number): boolean {
    const length = this.#attributesLength(position);
    if (length !== this.#attributesLength(position - 1)) return false;
    const earlierEnd = this.#offsets[position]!;
    const end = this.#offsets[position + 1]!;
    for (let back = 1; back <= length; back++)
      if (this.#bytes[earlierEnd - back] !== this.#bytes[end - back]) return false;
    return true;
  }

  /** Changes the length of a record and moves the following ones. */
  #moveEnd(position: number, end: number): void {
    const offsets = this.#offsets;
    const oldEnd = offsets[position + 1]!;
    if (end === oldEnd) return;
    const old = this.#bytes;
    const needed = this.byteLength + end - oldEnd;
    if (needed > old.length || (end < oldEnd && needed < old.length - 2 * CAPACITY_STEP)) {
      // Avoid the buffer pool of Node.js, where one live block would keep the memory of other blocks from being freed.
      this.#bytes = Buffer.allocUnsafeSlow(Math.ceil(needed / CAPACITY_STEP) * CAPACITY_STEP);
      old.copy(this.#bytes, 0, 0, Math.min(end, oldEnd));
    }
    old.copy(this.#bytes, end, oldEnd, this.byteLength);
    for (let next = position + 1; next < offsets.length; next++) offsets[next]! += end - oldEnd;
  }

  /** Compares `key` with the key of the record at `position`. The stored key is decoded only if `key` is not ASCII. */
  #compare(key: string, position: number): number {
    const bytes = this.#bytes;
    const at = this.#offsets[position]!;
    const length = lengthAt(bytes, at);
    const shared = Math.min(length, key.length);
    for (let char = 0; char < shared; char++) {
      const code = key.charCodeAt(char);
      if (code > 0x7f) return compareText(key, this.key(position));
      const order = code - bytes[at + HEAD_BYTES + char]!;
      if (order !== 0) return order;
    }
    return key.length - length;
  }
}

function offsetsOf(bytes: Buffer): number[] {
  const offsets = [0];
  let at = 0;
  while (at + HEAD_BYTES <= bytes.length) {
    at += HEAD_BYTES + lengthAt(bytes, at) + smallLengthOf(bytes, at) + lengthAt(bytes, at + ATTRIBUTES_LENGTH_AT);
    offsets.push(at);
  }
  if (at !== bytes.length) throw new BytesError("incomplete block of keys");
  return offsets;
}

function lengthAt(bytes: Buffer, at: number): number {
  return (bytes[at]! << 8) | bytes[at + 1]!;
}

/** Returns how many bytes the value of the record at offset `at` takes in the block; 0 for a large value. */
function smallLengthOf(bytes: Buffer, at: number): number {
  const length = lengthAt(bytes, at + VALUE_LENGTH_AT);
  return length === LARGE ? 0 : length;
}
