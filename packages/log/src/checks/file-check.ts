import { DisterError, type HardState } from "@dister/types";
import { HARD_STATE_START } from "@dister/types/internal";
import { dataOffsetOf, decodeFileHeader, type FileHeader } from "../format/file-header.ts";
import { decodeHardState } from "../format/hard-state.ts";
import { ITEM_BYTES, type Item, packItem, unpackItem, viewOf } from "../format/item.ts";
import { isEntryKind, RECORD_HEADER_BYTES, RECORD_KIND, type RecordHeader } from "../format/record.ts";
import { isZero, type RecordWindow } from "../format/record-window.ts";
import { TermRuns } from "../format/term-runs.ts";
import { type ChainPoint, type ChainStop, scanChain } from "./chain-scan.ts";

const ALIGNMENT = 4096;
const DATA_OFFSET_MAX = dataOffsetOf(10_000_000);

/** The first record of a file. */
export interface FileBeginning {
  readonly header: FileHeader;
  /** CRC of the last record of the previous file, as recorded in this file. */
  readonly previousCrc: number;
  /** The end offset and the CRC of the file's first record. Verification of the following records starts here. */
  readonly point: ChainPoint;
}

/** Why the first record of a file is unusable. */
export interface BeginningFault {
  readonly offset: number;
  readonly reason: string;
  /** False if the bytes are intact, but have an unknown version or impossible values. */
  readonly isDamage: boolean;
}

/**
 * Finds the first record of a file, or returns why it is unusable.
 * @param likely - the expected number of entries per file, which determines the record's offset. If the record is not there,
 * other offsets are searched.
 */
export function findBeginning(window: RecordWindow, likely: number): FileBeginning | BeginningFault {
  const found = beginningAt(window, dataOffsetOf(likely));
  if (!("reason" in found)) return found;
  const end = Math.min(window.size(), DATA_OFFSET_MAX + ALIGNMENT);
  for (let offset = ALIGNMENT; offset < end; offset += ALIGNMENT) {
    const other = beginningAt(window, offset);
    if (!("reason" in other)) return other;
  }
  return found;
}

/** Like `findBeginning`, but throws if the first record is unusable. @throws DisterError `DISTER_ERR_LOG_CORRUPT`. */
export function readBeginning(window: RecordWindow, likely: number): FileBeginning {
  const found = findBeginning(window, likely);
  if ("reason" in found) throw corruptAt(window.path, found.offset, found.reason);
  return found;
}

function beginningAt(window: RecordWindow, offset: number): FileBeginning | BeginningFault {
  const fault = (isDamage: boolean, reason: string): BeginningFault => ({ offset, reason, isDamage });
  const found = window.recordAt(offset);
  if (found.state !== "record") return fault(true, "the first record of the file is missing or damaged");
  if (found.header.kind !== RECORD_KIND.fileHeader) {
    return fault(true, "the first record of the file is not a file header");
  }
  const header = decodeFileHeader(found.payload);
  if (typeof header === "string") return fault(false, header);
  if (header.dataOffset !== offset) {
    return fault(false, "the data offset in the file header is wrong");
  }
  return {
    header,
    previousCrc: found.header.previousCrc,
    point: { offset: found.end, crc: found.header.crc },
  };
}

/** The result of reading the records of one file. */
export interface FileContents {
  readonly stop: ChainStop;
  /** The index items for the entries from `baseIndex` to `lastIndex`, rebuilt from the records. */
  readonly items: Uint8Array;
  readonly lastIndex: number;
  readonly terms: TermRuns;
  readonly hardState: HardState;
  /**
   * The highest log index that, according to the file's records, was durable or committed. It is lowered if a later record
   * replaces that entry.
   */
  readonly knownIndex: number;
  /** True if the last record is a truncation record. The log then ends in this file, and any later files are obsolete. */
  readonly endsInTruncation: boolean;
}

/**
 * Reads the records of a log file up to the offset `end`, or else as long as each record is intact and repeats the CRC of the
 * previous record.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT` if such valid records contradict each other.
 */
export function readContents(window: RecordWindow, beginning: FileBeginning, end?: number): FileContents {
  const contents = new ContentsReader(window.path, beginning.header);
  const stop =
    end === beginning.point.offset
      ? { ...beginning.point, reason: "end" as const, header: undefined }
      : scanChain(window, beginning.point, (header, payload, recordEnd) => {
          contents.take(header, payload);
          return recordEnd === end;
        });
  return contents.result(stop);
}

/** Replays the records of one file in order, to find its entries, their terms, and the last hard state. */
class ContentsReader {
  readonly #path: string;
  readonly #header: FileHeader;
  readonly #terms = new TermRuns();
  #items = new Uint8Array(64 * ITEM_BYTES);
  #view = viewOf(this.#items);
  #lastIndex: number;
  #hardState: HardState = HARD_STATE_START;
  #knownIndex = 0;
  #endsInTruncation = false;

  constructor(path: string, header: FileHeader) {
    this.#path = path;
    this.#header = header;
    this.#lastIndex = header.baseIndex - 1;
  }

  take(header: RecordHeader, payload: Uint8Array): void {
    this.#knownIndex = Math.max(this.#knownIndex, header.syncedIndex);
    this.#endsInTruncation = header.kind === RECORD_KIND.truncation;
    if (isEntryKind(header.kind)) {
      this.#entry(header, payload.length);
      return;
    }
    const hardState = decodeHardState(payload);
    if (header.kind === RECORD_KIND.fileHeader || hardState === undefined) {
      throw corruptAt(this.#path, header.start, "the record is unreadable or not allowed here");
    }
    if (header.kind === RECORD_KIND.truncation) this.#truncateTo(header, header.index);
    this.#hardState = hardState;
    this.#knownIndex = Math.max(this.#knownIndex, hardState.commit);
  }

  #entry(header: RecordHeader, payloadLength: number): void {
    const { baseIndex, entriesPerFile } = this.#header;
    if (header.index > this.#lastIndex + 1 || header.index >= baseIndex + entriesPerFile) {
      throw corruptAt(this.#path, header.start, `entry ${header.index} does not follow ${this.#lastIndex}`);
    }
    this.#truncateTo(header, header.index - 1);
    this.#terms.push(header.index, header.term);
    const at = (header.index - baseIndex) * ITEM_BYTES;
    if (at + ITEM_BYTES > this.#items.length) {
      const larger = new Uint8Array(this.#items.length * 2);
      larger.set(this.#items);
      this.#items = larger;
      this.#view = viewOf(larger);
    }
    packItem(this.#view, at, { r: header.r, start: header.start, length: RECORD_HEADER_BYTES + payloadLength });
    this.#lastIndex = header.index;
  }

  #truncateTo(header: RecordHeader, index: number): void {
    if (index < this.#header.baseIndex - 1 || index > this.#lastIndex) {
      throw corruptAt(this.#path, header.start, `invalid truncation to entry ${index}`);
    }
    if (index === this.#lastIndex) return;
    this.#terms.truncateFrom(index + 1);
    this.#lastIndex = index;
    // That the replaced entries were durable proves nothing about the entries that replace them.
    this.#knownIndex = Math.min(this.#knownIndex, index);
  }

  result(stop: ChainStop): FileContents {
    const items = this.#items.subarray(0, (this.#lastIndex - this.#header.baseIndex + 1) * ITEM_BYTES);
    const lastIndex = this.#lastIndex;
    const hardState = this.#hardState;
    const knownIndex = this.#knownIndex;
    return {
      stop,
      items,
      lastIndex,
      hardState,
      knownIndex,
      endsInTruncation: this.#endsInTruncation,
      terms: this.#terms,
    };
  }
}

/**
 * Reads the index at the start of a log file, which has one item per entry to locate its record. Unused items at the end are left
 * out.
 */
export function readItems(window: RecordWindow, file: { readonly entriesPerFile: number }): Uint8Array {
  const area = window.slice(0, file.entriesPerFile * ITEM_BYTES);
  const step = ITEM_BYTES * 4096;
  let end = area.length;
  while (end > step && isZero(area, end - step, end)) end -= step;
  while (end > 0 && isZero(area, end - ITEM_BYTES, end)) end -= ITEM_BYTES;
  return area.subarray(0, end);
}

/** Reads the index item in the given slot of a file; undefined if the slot is unused. */
export function itemOnDisk(window: RecordWindow, slot: number): Item | undefined {
  const at = window.reach(slot * ITEM_BYTES, ITEM_BYTES);
  return unpackItem(window.view, at);
}

export function corruptAt(file: string, offset: number, reason: string): DisterError {
  return new DisterError("DISTER_ERR_LOG_CORRUPT", { file, offset, reason });
}
