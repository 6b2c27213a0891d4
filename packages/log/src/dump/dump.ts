import { type FileHandle, isDisterError } from "@dister/types";
import { itemOnDisk, readBeginning } from "../checks/file-check.ts";
import { headersBetween } from "../checks/tail.ts";
import type { FileHeader } from "../format/file-header.ts";
import { decodeHardState } from "../format/hard-state.ts";
import { ITEM_BYTES } from "../format/item.ts";
import { isEntryKind, kindName, RECORD_HEADER_BYTES, RECORD_KIND, type RecordHeader } from "../format/record.ts";
import { nonZeroEnd, RecordWindow } from "../format/record-window.ts";
import { decodeStateSlot, STATE_SLOT_BYTES, STATE_SLOT_OFFSETS, type StateSlot } from "../format/state-slot.ts";

/** One record of a file. */
export interface DumpedRecord {
  readonly offset: number;
  /** Bytes, including the header. */
  readonly length: number;
  readonly kind: string;
  readonly index: number;
  readonly term: number;
  readonly r: number;
  readonly crcOk: boolean;
  /** True if the record repeats the CRC of the previous record, and lies at the offset in its header. */
  readonly chainOk: boolean;
  /**
   * Whether the entry's index item points to this record: `yes`, `no`, or `replaced` if a later record has replaced the entry. It
   * is `-` for records that are not entries.
   */
  readonly item: "yes" | "replaced" | "no" | "-";
  /** The Raft term, vote, and commit index that the record contains. Only hard state records and truncation records have them. */
  readonly hardState?: { readonly term: number; readonly vote: string | null; readonly commit: number };
}

/** One file, record by record. */
export interface DumpedFile {
  readonly path: string;
  readonly header: FileHeader | undefined;
  readonly records: readonly DumpedRecord[];
  /** End of the chain. */
  readonly end: number;
  /** Empty for an intact file. A file in use may have problems in its last batch. */
  readonly problems: readonly string[];
}

/**
 * The contents of the log's file `state`, which keeps a second copy of Raft's term, vote, and commit index. The file has two
 * slots, which are written alternately.
 */
export interface DumpedState {
  readonly path: string;
  /** The slots in file order; undefined if unreadable. */
  readonly slots: readonly (StateSlot | undefined)[];
  readonly problems: readonly string[];
}

/** Reads the file `state` of a log without changing it. */
export function dumpState(handle: FileHandle): DumpedState {
  const problems: string[] = [];
  const slots = STATE_SLOT_OFFSETS.map((offset) => {
    const bytes = new Uint8Array(STATE_SLOT_BYTES);
    handle.readAt(bytes, offset);
    const slot = decodeStateSlot(bytes);
    if (slot === undefined) problems.push(`at ${offset}: a damaged copy of the hard state`);
    return slot;
  });
  return { path: handle.path, slots, problems };
}

/** Reads a file of a log without changing it. Reports damage in `problems` and never throws for it. */
export function dumpFile(handle: FileHandle): DumpedFile {
  const window = new RecordWindow(handle);
  const problems: string[] = [];
  let beginning: ReturnType<typeof readBeginning>;
  try {
    beginning = readBeginning(window, 1_000_000);
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_LOG_CORRUPT")) throw error;
    return { path: handle.path, header: undefined, records: [], end: 0, problems: [String(error.details["reason"])] };
  }
  const { header } = beginning;
  const records: DumpedRecord[] = [];
  let end = header.dataOffset;
  let crc = beginning.previousCrc;
  for (;;) {
    const found = window.recordAt(end);
    if (found.state === "zero") break;
    if (found.state === "damaged") {
      problems.push(`at ${end}: damaged ${found.header === undefined ? "header" : kindName(found.header.kind)}`);
      if (found.header !== undefined) records.push(describe(found.header, { offset: end, crcOk: false, crc }));
      break;
    }
    const hardState = found.state === "record" ? hardStateOf(found.header, found.payload) : undefined;
    const record = describe(found.header, { offset: end, crcOk: true, crc });
    records.push(hardState === undefined ? record : { ...record, hardState });
    if (!record.chainOk || found.state !== "record") {
      problems.push(`at ${end}: an intact record that does not continue the chain`);
      break;
    }
    end = found.end;
    crc = found.header.crc;
  }
  problems.push(...problemsAfter(window, end));
  const withItems = checkItems(new RecordWindow(handle), header, records, problems);
  return { path: handle.path, header, records: withItems, end, problems };
}

function describe(header: RecordHeader, at: { offset: number; crcOk: boolean; crc: number }): DumpedRecord {
  const { kind, payloadLength, index, term, r, previousCrc, start } = header;
  return {
    offset: at.offset,
    length: RECORD_HEADER_BYTES + payloadLength,
    kind: kindName(kind),
    index,
    term,
    r,
    crcOk: at.crcOk,
    chainOk: previousCrc === at.crc && start === at.offset,
    item: isEntryKind(kind) ? "no" : "-",
  };
}

function hardStateOf(header: RecordHeader, payload: Uint8Array): DumpedRecord["hardState"] {
  const { kind } = header;
  return kind === RECORD_KIND.hardState || kind === RECORD_KIND.truncation ? decodeHardState(payload) : undefined;
}

/** Problems after the end of the chain. */
function problemsAfter(window: RecordWindow, end: number): string[] {
  const dirtyEnd = nonZeroEnd(window, end);
  if (dirtyEnd === end) return [];
  const problems = [`${dirtyEnd - end} bytes after the end of the chain are not zero`];
  for (const header of headersBetween(window, end, dirtyEnd)) {
    if (header.syncedEnd <= end) continue;
    problems.push(`at ${header.start}: a record of a later batch, so the missing records were acknowledged`);
    break;
  }
  return problems;
}

/** Compares the index items with the records. Each item must point to the last record that was written for its index. */
function checkItems(
  window: RecordWindow,
  { baseIndex, entriesPerFile }: FileHeader,
  records: readonly DumpedRecord[],
  problems: string[],
): DumpedRecord[] {
  const live = new Map<number, DumpedRecord>();
  let lastIndex = baseIndex - 1;
  for (const record of records) {
    const isTruncation = record.kind === kindName(RECORD_KIND.truncation);
    if (record.item === "-" && !isTruncation) continue;
    for (let index = isTruncation ? record.index + 1 : record.index; index <= lastIndex; index++) live.delete(index);
    if (!isTruncation) live.set(record.index, record);
    lastIndex = record.index;
  }
  let leftovers = 0;
  for (let index = lastIndex + 1; index < baseIndex + entriesPerFile; index++) {
    if (itemOnDisk(window, index - baseIndex) !== undefined) leftovers++;
  }
  if (leftovers > 0) problems.push(`${leftovers} items after the last entry`);
  return records.map((record) => {
    if (record.item === "-") return record;
    if (live.get(record.index) !== record) return { ...record, item: "replaced" as const };
    const item = itemOnDisk(window, record.index - baseIndex);
    const agrees = item?.start === record.offset && item.length === record.length && item.r === record.r;
    if (!agrees)
      problems.push(`the item of entry ${record.index} at ${(record.index - baseIndex) * ITEM_BYTES} is wrong`);
    return { ...record, item: agrees ? ("yes" as const) : ("no" as const) };
  });
}
