import { isEntryKind, RECORD_KIND } from "../format/record.ts";
import { nonZeroEnd, type RecordWindow } from "../format/record-window.ts";
import { scanChain } from "./chain-scan.ts";
import { corruptAt, itemOnDisk, readContents, readItems } from "./file-check.ts";
import { type FoundFile, type IntactFile, isIntact, type UnreadableFile } from "./found-files.ts";

/** The position of damage and its description. */
export interface DamagedPlace {
  readonly path: string;
  readonly offset: number;
  readonly reason: string;
}

/** The result of checking whether the next log file continues a given log file. */
export type Link =
  /** The next file continues this file. `rebuiltItems` is set if the index items had to be rebuilt from the records. */
  | { readonly kind: "next"; readonly rebuiltItems: Uint8Array | undefined }
  /** This file ends with a truncation record, so all later files are obsolete. */
  | { readonly kind: "truncated"; readonly rebuiltItems: Uint8Array | undefined }
  /** This file or the next one is damaged. This file should be cut at `cutEnd`, or at the damage if that comes earlier. */
  | { readonly kind: "damage"; readonly place: DamagedPlace; readonly cutEnd: number | undefined };

/**
 * Checks that `next` continues `file`. It verifies the last entry of `file`, the records from there to the end offset that `next`
 * has recorded, and the CRC at that end.
 * @param isFullScan - reads all records of `file`, instead of starting at its last entry.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT` if a file is missing between the two.
 */
export function checkLink(window: RecordWindow, file: IntactFile, next: FoundFile, isFullScan: boolean): Link {
  if (!isIntact(next)) return checkUnreadable(window, file, next);
  assertNoGap(file, next);
  const { header, previousCrc } = next.beginning;
  const end = header.previousEnd;
  let rebuiltItems: Uint8Array | undefined;
  let crc = isFullScan ? undefined : crcByItem(window, file, next);
  if (crc === undefined) {
    const { stop, lastIndex, items } = readContents(window, file.beginning, end);
    if (stop.reason !== "end" || lastIndex !== header.baseIndex - 1) {
      const reason = "the file ends before the next one begins";
      return { kind: "damage", place: { path: file.path, offset: stop.offset, reason }, cutEnd: undefined };
    }
    crc = stop.crc;
    rebuiltItems = items;
  }
  if (crc !== previousCrc) {
    const place = { path: next.path, offset: header.dataOffset, reason: "it does not continue the previous file" };
    return { kind: "damage", place, cutEnd: end };
  }
  const following = window.recordAt(end);
  const isTruncated =
    following.state === "record" &&
    following.header.kind === RECORD_KIND.truncation &&
    following.header.previousCrc === crc;
  return { kind: isTruncated ? "truncated" : "next", rebuiltItems };
}

/** @throws DisterError `DISTER_ERR_LOG_CORRUPT` if the header of `next` shows that a file is missing between `file` and `next`. */
export function assertNoGap(file: FoundFile, next: IntactFile): void {
  const { header } = next.beginning;
  const isFar = isIntact(file) && next.baseIndex - file.baseIndex > file.beginning.header.entriesPerFile;
  if (header.previousBaseIndex === file.baseIndex && !isFar) return;
  const reason = `expected a previous file with base index ${header.previousBaseIndex}, got ${file.baseIndex}`;
  throw corruptAt(next.path, header.dataOffset, reason);
}

/**
 * Checks the link to a next file whose header is unreadable. Only that header records where `file` ends, so all of `file` is
 * read.
 */
function checkUnreadable(window: RecordWindow, file: IntactFile, next: UnreadableFile): Link {
  const { stop, lastIndex, endsInTruncation, items } = readContents(window, file.beginning);
  const isAtEnd = stop.reason === "zero" && nonZeroEnd(window, stop.offset) === stop.offset;
  // If the next file starts right after the last entry, it continues the truncated log. An obsolete file would start at a higher
  // index.
  const isReplacement = lastIndex === next.baseIndex - 1;
  if (isAtEnd && endsInTruncation && !isReplacement) return { kind: "truncated", rebuiltItems: items };
  // If there are more index items than entries, a part of the file has turned to zeros.
  if (!isAtEnd || readItems(window, file.beginning.header).length > items.length) {
    const place = { path: file.path, offset: stop.offset, reason: "the file ends before the next one begins" };
    return { kind: "damage", place, cutEnd: stop.offset };
  }
  const { offset, reason } = next.fault;
  if (!isReplacement) {
    throw corruptAt(next.path, offset, `${reason}, and the previous file ends with entry ${lastIndex}`);
  }
  return { kind: "damage", place: { path: next.path, offset, reason }, cutEnd: stop.offset };
}

/**
 * Returns the CRC of the last record before `next`, using the index item of the last entry to skip ahead. Returns undefined if
 * that fails.
 */
function crcByItem(window: RecordWindow, file: IntactFile, next: IntactFile): number | undefined {
  const end = next.beginning.header.previousEnd;
  const index = next.baseIndex - 1;
  const item = itemOnDisk(window, index - file.baseIndex);
  if (item === undefined || item.start + item.length > end) return undefined;
  const entry = window.recordAt(item.start);
  if (entry.state !== "record" || !isEntryKind(entry.header.kind) || entry.header.index !== index) return undefined;
  if (entry.end === end) return entry.header.crc;
  const from = { offset: entry.end, crc: entry.header.crc };
  const stop = scanChain(window, from, (_header, _payload, recordEnd) => recordEnd >= end);
  return stop.reason === "end" && stop.offset === end ? stop.crc : undefined;
}
