import { join } from "node:path";
import type { HardState, LogPosition } from "@dister/types";
import { dataOffsetOf, encodeFileHeader, type FileHeader, fileNameOf } from "../format/file-header.ts";
import { encodeHardState, HARD_STATE_BYTES } from "../format/hard-state.ts";
import { viewOf } from "../format/item.ts";
import { encodeRecord, RECORD_HEADER_BYTES, RECORD_KIND, type RecordFields } from "../format/record.ts";
import type { LogContext } from "./log-context.ts";
import { LogFile } from "./log-file.ts";

/** Bytes of the first records of every file: its header and a copy of the hard state. */
export function firstRecordsBytes(header: FileHeader): number {
  return 2 * RECORD_HEADER_BYTES + encodeFileHeader(header).length + HARD_STATE_BYTES;
}

/**
 * Returns the in-memory description of a new log file, whose first entry will follow the log position `base`. Creates nothing on
 * disk.
 */
export function planFile(
  context: LogContext,
  base: LogPosition,
  follows: { generation: number; previous?: { baseIndex: number; end: number } },
): LogFile {
  const { entriesPerFile } = context.tuning;
  const header: FileHeader = {
    ...context.identity,
    entriesPerFile,
    dataOffset: dataOffsetOf(entriesPerFile),
    baseIndex: base.index + 1,
    baseTerm: base.term,
    generation: follows.generation,
    previousBaseIndex: follows.previous?.baseIndex ?? 0,
    previousEnd: follows.previous?.end ?? 0,
  };
  const path = join(context.directory, fileNameOf(header.baseIndex));
  const end = header.dataOffset + firstRecordsBytes(header);
  const file = new LogFile(path, header, { lastIndex: base.index, end });
  file.writtenEnd = header.dataOffset;
  file.filledEnd = header.dataOffset;
  return file;
}

/** The values that are written into the first records of a new log file, before any entries. */
export interface Beginning {
  readonly hardState: HardState;
  /** CRC of the last record of the previous file, 0 for none. */
  readonly previousCrc: number;
  readonly syncedIndex: number;
}

/**
 * Creates a planned file under a temporary name, writes its first records, and gives it its final name. Both are durable when
 * this resolves, the records before the name, so every file with a final name has its header.
 */
export async function createFile(context: LogContext, file: LogFile, beginning: Beginning): Promise<void> {
  const { fileSystem, directory } = context;
  const { background } = fileSystem;
  const { dataOffset } = file.header;
  const draft = `${file.path.slice(0, -".dlog".length)}.0.dlog.new`;
  const { bytes, crc } = encodeBeginning(file, beginning);
  const handle = await background.open(draft, "create");
  file.adopt(handle);
  try {
    // The unfilled part of the index area stays a hole, which reads as zeros.
    await background.truncate(handle, dataOffset);
    file.filledEnd = dataOffset;
    await file.reserve(fileSystem, { end: dataOffset + bytes.length, lastIndex: file.baseIndex - 1 });
    await background.write(handle, [[dataOffset, bytes]]);
    await handle.datasync();
  } catch (error) {
    file.close();
    // If this removal fails too, the next start removes the draft.
    await background.remove(draft).catch(() => undefined);
    throw error;
  }
  await background.rename(draft, file.path);
  await background.syncDirectory(directory);
  file.chain = crc;
  file.writtenEnd = dataOffset + bytes.length;
}

function encodeBeginning({ header }: LogFile, beginning: Beginning): { bytes: Uint8Array; crc: number } {
  const bytes = new Uint8Array(firstRecordsBytes(header));
  const target = { bytes, view: viewOf(bytes) };
  const { dataOffset, baseIndex, baseTerm } = header;
  const { hardState, previousCrc, syncedIndex } = beginning;
  const shared = { r: 0, index: baseIndex - 1, syncedEnd: dataOffset, syncedIndex };
  const headerPayload = encodeFileHeader(header);
  const headerFields: RecordFields = {
    ...shared,
    kind: RECORD_KIND.fileHeader,
    term: baseTerm,
    start: dataOffset,
    previousCrc,
  };
  const headerCrc = encodeRecord(target, 0, headerFields, headerPayload);
  const at = RECORD_HEADER_BYTES + headerPayload.length;
  const stateFields: RecordFields = {
    ...shared,
    kind: RECORD_KIND.hardState,
    term: hardState.term,
    start: dataOffset + at,
    previousCrc: headerCrc,
  };
  return { bytes, crc: encodeRecord(target, at, stateFields, encodeHardState(hardState)) };
}
