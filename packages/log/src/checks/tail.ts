import { LIMITS } from "@dister/types";
import { ITEM_BYTES, type Item, unpackItem, viewOf } from "../format/item.ts";
import { decodeHeader, RECORD_HEADER_BYTES, RECORD_MAGIC, type RecordHeader } from "../format/record.ts";
import { isZero, nonZeroEnd, type RecordWindow } from "../format/record-window.ts";
import type { ChainStop } from "./chain-scan.ts";

/** What is known about the newest log file after it has been read up to its last valid record. */
export interface TailFacts {
  readonly window: RecordWindow;
  readonly stop: ChainStop;
  /** The index area on disk. */
  readonly items: Uint8Array;
  /**
   * The offset at which the file's initial records (header and hard state) end. They were durable before the file got its final
   * name.
   */
  readonly initialEnd: number;
  readonly baseIndex: number;
  /** Last entry of the chain. */
  readonly lastIndex: number;
  /** The highest log index that the file's valid records prove to have been durable or committed. */
  readonly knownIndex: number;
  /** Highest index that was committed: entries up to it are never replaced. */
  readonly committedIndex: number;
  /** A read has detected damage in this file since it was opened. Reads cover only durable entries. */
  readonly hasFailedRead: boolean;
}

/** What follows the last valid record of a log. Unless it is damage, appending can continue once those bytes are zeroed. */
export interface Tail {
  /** The offset after the last non-zero byte that follows the valid records; the end of those records if only zeros follow. */
  readonly dirtyEnd: number;
  /** Size of a last batch that a crash left half written, estimated from its records and index items; 0 if there is none. */
  readonly tornBytes: number;
  /** The reason why this must be damage, and not the result of a crash; undefined if a crash can explain it. */
  readonly damage: string | undefined;
}

/**
 * Classifies what follows the last valid record of a file: the end of the log, a torn batch, or damage (packages/log/docs/log-file.md,
 * "Recovery").
 *
 * A batch is written only after the previous one is durable. So a crash can tear only the last batch: its lost sectors read as
 * zeros, and there is no record of a later batch. Everything else is damage.
 */
export function inspectTail(facts: TailFacts): Tail {
  const { window, stop } = facts;
  const dirtyEnd = nonZeroEnd(window, stop.offset);
  const claims = claimsAfter(facts);
  const lost = claims.filter(({ index }) => index > facts.lastIndex);
  const here = claims.find(({ item }) => item.start === stop.offset)?.item;
  const committed = claims.find(({ index }) => index <= facts.committedIndex);
  const damage = damageOf(facts, { dirtyEnd, claims, lost, here, committed });
  if (damage !== undefined || stop.reason === "unchained") return { dirtyEnd, tornBytes: 0, damage };
  let tornEnd = dirtyEnd;
  for (const { item } of lost) {
    const end = item.start + item.length;
    if (end <= window.size()) tornEnd = Math.max(tornEnd, end);
  }
  return { dirtyEnd, tornBytes: tornEnd - stop.offset, damage };
}

/** An index item that points at or beyond the end of the chain, and so claims that its entry was written there. */
interface Claim {
  readonly index: number;
  readonly item: Item;
}

/** Data after the end of the chain. */
interface BytesAfterTail {
  readonly dirtyEnd: number;
  readonly claims: readonly Claim[];
  /** The items in the log file's index that refer to entries after the file's last valid entry. */
  readonly lost: readonly Claim[];
  /** The item in the log file's index that expects a record right after the last valid record, if there is such an item. */
  readonly here: Item | undefined;
  readonly committed: Claim | undefined;
}

/** Returns the reason why the end of the chain must be damage, or undefined if a crash can explain it. */
function damageOf(facts: TailFacts, after: BytesAfterTail): string | undefined {
  const { window, stop, initialEnd, knownIndex } = facts;
  const { dirtyEnd, claims, lost, here, committed } = after;
  if (stop.offset < initialEnd) return "the first records of the file are damaged";
  for (const header of headersBetween(window, stop.offset, dirtyEnd)) {
    // A later header with a higher synced end proves that the missing records were acknowledged.
    if (header.syncedEnd <= stop.offset) continue;
    return `the record at ${header.start} is of a later batch, so the missing records were acknowledged`;
  }
  const acknowledged = lost.find(({ index }) => index <= knownIndex);
  if (acknowledged !== undefined) return `entry ${acknowledged.index} was acknowledged, but is missing`;
  // A torn batch never writes index items for entries that were already committed.
  if (committed !== undefined) return `entry ${committed.index} was committed, but is missing`;
  const lostBytes = lost.reduce((bytes, { item }) => bytes + item.length, 0);
  if (lost.length > LIMITS.appendEntriesMax && lostBytes > BATCH_BYTES_MAX) {
    return `${lost.length} entries are missing, more than one batch can have`;
  }
  // Any claim counts here, even for an entry that the chain contains: if a replacement is lost, the chain ends with the old
  // entry.
  if (facts.hasFailedRead && (dirtyEnd > stop.offset || claims.length > 0)) {
    return "a read has detected damage in a durable record";
  }
  if (stop.reason === "unchained") {
    // An unchained record is never the result of a torn write. If an index item points here, the record that belongs here was
    // lost.
    return here === undefined ? undefined : "an unchained record is in the place of another one";
  }
  if (stop.reason !== "damaged") return undefined;
  // A crash loses complete sectors only, so an unreadable header needs a lost sector.
  const length = RECORD_HEADER_BYTES + (stop.header?.payloadLength ?? 0);
  if (hasLostSector(window, stop.offset, length)) return brokenRecordAfter(window, stop, dirtyEnd);
  return "the last record has a wrong checksum, but no lost sector";
}

/**
 * Checks that the data after a torn record can be the rest of the same batch: each header must be intact or touch a lost sector.
 * Returns the reason if it cannot, and otherwise undefined.
 */
function brokenRecordAfter(window: RecordWindow, { offset, header }: ChainStop, dirtyEnd: number): string | undefined {
  let at = offset;
  let torn = header;
  while (torn !== undefined) {
    at += RECORD_HEADER_BYTES + torn.payloadLength;
    if (at >= dirtyEnd) return undefined;
    const found = window.recordAt(at);
    torn = found.state === "zero" ? undefined : found.header;
    const isHeader = torn?.start === at;
    if (!isHeader && !hasLostSector(window, at, RECORD_HEADER_BYTES)) {
      return `invalid data at ${at}, after the last record, but no lost sector`;
    }
  }
  return undefined;
}

/** Returns the index items that point at or beyond the end of the chain. */
function claimsAfter({ items, baseIndex, stop }: TailFacts): Claim[] {
  const view = viewOf(items);
  const claims: Claim[] = [];
  for (let slot = 0; (slot + 1) * ITEM_BYTES <= items.length; slot++) {
    const item = unpackItem(view, slot * ITEM_BYTES);
    if (item !== undefined && item.start >= stop.offset) claims.push({ index: baseIndex + slot, item });
  }
  return claims;
}

const MAGIC_BYTES = Buffer.alloc(4);
MAGIC_BYTES.writeUInt32BE(RECORD_MAGIC);
/** Disks write sectors of this size atomically; larger sectors consist of these. */
const SECTOR_BYTES = 512;
/** Maximum bytes that are combined into one write and sync. Up to about this size, the cost of a sync is constant. */
export const BATCH_BYTES_MAX = 1024 * 1024;
const PIECE_BYTES = 1024 * 1024;

/** Searches a byte range for intact record headers that lie at the offset they record. Their payloads are not checked. */
export function* headersBetween(window: RecordWindow, from: number, to: number): Generator<RecordHeader> {
  for (let offset = from; offset < to; offset += PIECE_BYTES) {
    const wanted = Math.min(PIECE_BYTES, to - offset);
    // Reads a little more, for a header that crosses the end of this piece.
    const piece = window.slice(offset, wanted + RECORD_HEADER_BYTES);
    const view = viewOf(piece);
    for (let at = piece.indexOf(MAGIC_BYTES); at >= 0 && at < wanted; at = piece.indexOf(MAGIC_BYTES, at + 1)) {
      const header = decodeHeader(piece, view, at);
      if (header !== undefined && header.start === offset + at) yield header;
    }
  }
}

/**
 * Returns true if a sector that the record touches reads as zeros, as it does when a crash has lost that sector. The first sector
 * is checked from the start of the record, and the last sector up to its own end, because later bytes in it would be lost too.
 */
function hasLostSector(window: RecordWindow, offset: number, length: number): boolean {
  const end = offset + length;
  const reached = end + ((SECTOR_BYTES - (end % SECTOR_BYTES)) % SECTOR_BYTES) - offset;
  const at = window.reach(offset, reached);
  for (let from = 0; from < length;) {
    const to = from + SECTOR_BYTES - ((offset + from) % SECTOR_BYTES);
    if (isZero(window.bytes, at + from, at + to)) return true;
    from = to;
  }
  return false;
}
