import type { FileHandle } from "@dister/types";
import { corruptAt, type FileContents, readContents, readItems } from "../checks/file-check.ts";
import { type FoundFile, type IntactFile, isIntact, withReader } from "../checks/found-files.ts";
import { assertNoGap, type DamagedPlace } from "../checks/link-check.ts";
import { headersBetween } from "../checks/tail.ts";
import { firstRecordsBytes } from "../files/file-making.ts";
import type { LogContext } from "../files/log-context.ts";
import type { Seal } from "../files/seal.ts";
import { HARD_STATE_RECORD_BYTES } from "../files/write-plan.ts";
import { ITEM_BYTES, ITEM_LENGTH_MAX, unpackItem, viewOf } from "../format/item.ts";
import { isEntryKind, RECORD_HEADER_BYTES, RECORD_KIND } from "../format/record.ts";
import { nonZeroEnd, RecordWindow } from "../format/record-window.ts";

/** Damaged entries, and where the log will be truncated before them. */
export interface LogDamage {
  readonly place: DamagedPlace;
  /** The log file that will be the last one after the damage is cut off. It will end at the offset `truncatedEnd`. */
  readonly lastFile: IntactFile;
  readonly truncatedEnd: number;
  readonly lastIndex: number;
  /** The highest index of which the files show any trace. No higher index can have been acknowledged. */
  readonly highestIndex: number;
  /** Files that will be changed or removed. */
  readonly changed: readonly string[];
}

/** Where to truncate: `lastFile` has the last good entry. */
interface TruncationPoint {
  readonly lastFile: IntactFile;
  readonly contents: FileContents;
  /** True if the file has other bytes than zeros after the truncation point. */
  readonly isDirty: boolean;
  readonly later: readonly FoundFile[];
}

/**
 * Finds where to truncate a damaged log, and which of the removed entries may have been acknowledged. Changes nothing.
 * @param current - the files of the log. `found.at` is the position in this list of the file to cut, at or before `found.cutEnd`.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT` if the last acknowledged entry cannot be determined.
 */
export function describeDamage(
  context: LogContext,
  current: readonly FoundFile[],
  found: { at: number; place: DamagedPlace; cutEnd: number | undefined; seal: Seal | undefined },
): LogDamage {
  const { place } = found;
  const point = findTruncationPoint(context, current, found);
  const { lastFile, contents, later, isDirty } = point;
  for (const [at, file] of later.entries()) {
    const before = later[at - 1] ?? lastFile;
    if (isIntact(file)) assertNoGap(before, file);
  }
  const changed = [...(isDirty ? [lastFile.path] : []), ...later.map(({ path }) => path)];
  const highestIndex = Math.max(contents.knownIndex, highestTrace(context, point, place), found.seal?.lastIndex ?? 0);
  return { place, lastFile, truncatedEnd: contents.stop.offset, lastIndex: contents.lastIndex, highestIndex, changed };
}

/**
 * Finds the last good record. If the first records of a file are damaged, that whole file is dropped, and the log ends in the
 * previous file.
 */
function findTruncationPoint(
  { fileSystem }: LogContext,
  current: readonly FoundFile[],
  found: { at: number; place: DamagedPlace; cutEnd: number | undefined },
): TruncationPoint {
  let end = found.cutEnd;
  for (let at = found.at; ; at--) {
    const lastFile = current[at];
    if (lastFile === undefined || !isIntact(lastFile)) {
      throw corruptAt(found.place.path, found.place.offset, found.place.reason);
    }
    const { header } = lastFile.beginning;
    const point = withReader(fileSystem.open(lastFile.path, "read"), (window) => {
      const contents = readContents(window, lastFile.beginning, end);
      const items = readItems(window, header);
      const { offset } = contents.stop;
      const isDirty = nonZeroEnd(window, offset) > offset || items.length > contents.items.length;
      return { lastFile, contents, isDirty, later: current.slice(at + 1) };
    });
    if (point.contents.stop.offset >= header.dataOffset + firstRecordsBytes(header)) return point;
    end = header.previousEnd;
  }
}

/**
 * Returns an upper bound for the last index that the newest file contained. It takes the last index in the intact record headers
 * after the damage, adds the entries that index items list beyond that, and then as many as could fit into the remaining non-zero
 * bytes. The result is never below the truncation point.
 */
function highestTrace(
  context: LogContext,
  { lastFile, contents, later }: TruncationPoint,
  place: DamagedPlace,
): number {
  const newest = later.at(-1) ?? lastFile;
  const entriesPerFile = entriesPerFileOf(context, newest, later.at(-2) ?? lastFile);
  const { dataOffset } = isIntact(newest) ? newest.beginning.header : { dataOffset: newest.fault.offset };
  const range = { baseIndex: newest.baseIndex, entriesPerFile, dataOffset };
  const handle = context.fileSystem.open(newest.path, "read");
  try {
    const from = newest === lastFile ? contents.stop.offset : dataOffset;
    const byRecord = lastRecorded(handle, from, range);
    const endMax = dataOffset + 2 * context.tuning.fileBytesMax + ITEM_LENGTH_MAX;
    const items = readAllItems(handle, range);
    const byItem = items && lastItem(items, range, Math.max(handle.size(), endMax));
    if (isIntact(newest) || (items !== undefined && (byItem ?? byRecord) !== undefined)) {
      const lastIndex = Math.max(newest.baseIndex - 1, contents.lastIndex, byRecord?.index ?? 0);
      const listed = itemsAfter(items ?? new Uint8Array(), range, { index: lastIndex, end: byRecord?.end ?? from });
      const roomEnd = newest.baseIndex + entriesPerFile - 1;
      return Math.max(byItem ?? 0, Math.min(listed.index + spaceAfter(handle, listed.end), roomEnd));
    }
  } finally {
    handle.close();
  }
  const reason = `${place.reason}; the number of acknowledged entries after it is unknown`;
  throw corruptAt(place.path, place.offset, reason);
}

/**
 * Returns how many entries a file has room for. If its header is unreadable, the file was created either with the current option
 * or with the value of the previous file, so the two must be equal.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT` if they differ.
 */
function entriesPerFileOf({ tuning }: LogContext, file: FoundFile, before: FoundFile): number {
  if (isIntact(file)) return file.beginning.header.entriesPerFile;
  const { offset, reason } = file.fault;
  if (isIntact(before) && before.beginning.header.entriesPerFile === tuning.entriesPerFile)
    return tuning.entriesPerFile;
  throw corruptAt(file.path, offset, `${reason}; its number of entries per file is unknown`);
}

interface FileRange {
  readonly baseIndex: number;
  readonly entriesPerFile: number;
  readonly dataOffset: number;
}

/** A log index for which a file contains evidence, and the offset at which the records up to that index end. */
interface Trace {
  readonly index: number;
  readonly end: number;
}

/**
 * Returns how many records could fit into the non-zero bytes after an offset. Any of them may have lost both its index item and
 * its header.
 */
function spaceAfter(handle: FileHandle, offset: number): number {
  return Math.ceil((nonZeroEnd(new RecordWindow(handle), offset) - offset) / RECORD_HEADER_BYTES);
}

/** The items without trailing zeros; undefined if the file is shorter than its index area. */
function readAllItems(handle: FileHandle, range: FileRange): Uint8Array | undefined {
  if (handle.size() < range.entriesPerFile * ITEM_BYTES) return undefined;
  return readItems(new RecordWindow(handle), range);
}

/**
 * Returns the log index of the last plausible item, which points into the data area and not beyond the largest possible file
 * size.
 */
function lastItem(items: Uint8Array, range: FileRange, endMax: number): number | undefined {
  const view = viewOf(items);
  for (let at = items.length - ITEM_BYTES; at >= 0; at -= ITEM_BYTES) {
    const item = unpackItem(view, at);
    if (item === undefined || item.start < range.dataOffset || item.length < RECORD_HEADER_BYTES) continue;
    if (item.start + item.length <= endMax) return range.baseIndex + at / ITEM_BYTES;
  }
  return undefined;
}

/**
 * Advances a trace over the index items that follow it. Their records must be adjacent, apart from hard state records, which have
 * no items. If they are not, the trace is returned unchanged.
 */
function itemsAfter(items: Uint8Array, range: FileRange, trace: Trace): Trace {
  const view = viewOf(items);
  let { index, end } = trace;
  for (let at = (index + 1 - range.baseIndex) * ITEM_BYTES; at < items.length; at += ITEM_BYTES) {
    const item = unpackItem(view, at);
    if (item === undefined || item.length < RECORD_HEADER_BYTES) return trace;
    const between = item.start - end;
    if (between < 0 || between % HARD_STATE_RECORD_BYTES !== 0) return trace;
    index++;
    end = item.start + item.length;
  }
  return { index, end };
}

/**
 * Scans the intact record headers from an offset on, and returns the last log index and the end offset that they show. A later
 * record replaces an earlier one.
 */
function lastRecorded(handle: FileHandle, from: number, range: FileRange): Trace | undefined {
  const inner = new RecordWindow(handle);
  let last: number | undefined;
  let end = from;
  let skipTo = from;
  for (const header of headersBetween(new RecordWindow(handle), from, handle.size())) {
    // Skip anything inside an intact payload. It is client data, which can look like a header.
    if (header.start < skipTo) continue;
    const isIntactRecord = inner.recordAt(header.start).state === "record";
    if (isIntactRecord) skipTo = header.start + RECORD_HEADER_BYTES + header.payloadLength;
    const isPossible = header.index >= range.baseIndex - 1 && header.index < range.baseIndex + range.entriesPerFile;
    if (!isPossible) continue;
    end = Math.max(end, header.start + RECORD_HEADER_BYTES + header.payloadLength);
    if (isEntryKind(header.kind) || header.kind === RECORD_KIND.truncation) last = header.index;
    else last = Math.max(last ?? 0, header.index);
  }
  return last === undefined ? undefined : { index: last, end };
}
