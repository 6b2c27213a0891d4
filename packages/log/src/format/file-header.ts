import type { ClusterId, LogPosition, NodeId } from "@dister/types";
import { assertNotNewer, invariant } from "@dister/types/internal";
import { readHexId, writeHexId } from "./hard-state.ts";
import { ITEM_BYTES, viewOf } from "./item.ts";
import { getUint64, setUint64 } from "./record.ts";

/*
 * Payload of the first record of a file, 80 bytes and the group, big-endian (packages/log/docs/log-file.md):
 *
 *  byte 0        2            4                   8
 *   +------------+------------+-------------------+------------------------------------+
 *   | FORMAT (1) | zero       | ENTRIES PER FILE  | DATA OFFSET (64)                   |
 *   +------------+------------+-------------------+------------------------------------+
 *   | 16 BASE INDEX (64)      | 24 BASE TERM (64)     | 32 GENERATION (64)             |
 *   +-------------------------+-----------------------+--------------------------------+
 *   | 40 PREVIOUS BASE INDEX (64)  | 48 PREVIOUS END (64)                              |
 *   +------------------------------+---------------------------------------------------+
 *   | 56 NODE ID (64)         | 64 CLUSTER ID (64)    | 72 GROUP LENGTH | 74 zero      |
 *   +-------------------------+-----------------------+-----------------+--------------+
 *   | 80 GROUP, UTF-8 ...                                                              |
 *   +----------------------------------------------------------------------------------+
 */

export const FILE_FORMAT_VERSION = 1;
const GROUP_AT = 80;
const ALIGNMENT = 4096;
const NO_CLUSTER = "0000000000000000";

/** The owner of a log. */
export interface LogIdentity {
  readonly group: string;
  readonly nodeId: NodeId;
  /** Empty until the node joins a cluster. */
  readonly clusterId: ClusterId;
}

/** Contents of the first record of a file. */
export interface FileHeader extends LogIdentity {
  /** Number of items in the index area. */
  readonly entriesPerFile: number;
  /** Start of the data area. */
  readonly dataOffset: number;
  /** Log index of the first entry in this file, whose index item is in slot 0. */
  readonly baseIndex: number;
  /** Term of the entry that precedes the first entry in this file. */
  readonly baseTerm: number;
  /** Incremented by each reset of the log: files of an older generation are leftovers. */
  readonly generation: number;
  /** The log index at which the previous log file starts; 0 if there is no previous file. */
  readonly previousBaseIndex: number;
  /** The offset at which the records of the previous file ended when this file was created. */
  readonly previousEnd: number;
}

/**
 * Returns the offset of the data area. That is the size of the index area, rounded up to full pages so that the two areas share
 * no sector.
 */
export function dataOffsetOf(entriesPerFile: number): number {
  return Math.ceil((entriesPerFile * ITEM_BYTES) / ALIGNMENT) * ALIGNMENT;
}

/** Position before the first entry of a file. */
export function basePosition({ baseIndex, baseTerm }: FileHeader): LogPosition {
  return { index: baseIndex - 1, term: baseTerm };
}

export function encodeFileHeader(header: FileHeader): Uint8Array {
  const group = new TextEncoder().encode(header.group);
  invariant(group.length < 2 ** 16, "a group name fits its length field");
  const bytes = new Uint8Array(GROUP_AT + group.length);
  const view = viewOf(bytes);
  view.setUint16(0, FILE_FORMAT_VERSION);
  view.setUint32(4, header.entriesPerFile);
  setUint64(view, 8, header.dataOffset);
  setUint64(view, 16, header.baseIndex);
  setUint64(view, 24, header.baseTerm);
  setUint64(view, 32, header.generation);
  setUint64(view, 40, header.previousBaseIndex);
  setUint64(view, 48, header.previousEnd);
  writeHexId(bytes, 56, header.nodeId);
  writeHexId(bytes, 64, header.clusterId === "" ? NO_CLUSTER : header.clusterId);
  view.setUint16(72, group.length);
  bytes.set(group, GROUP_AT);
  return bytes;
}

/**
 * Decodes the header of a log file, or returns the reason why the bytes are invalid.
 * @throws DisterError `DISTER_ERR_NEWER` if the format is newer than this release supports.
 */
export function decodeFileHeader(bytes: Uint8Array): FileHeader | string {
  const view = viewOf(bytes);
  const version = bytes.length < 2 ? 0 : view.getUint16(0);
  assertNotNewer("the format of the log", { got: version, supported: FILE_FORMAT_VERSION });
  if (bytes.length < GROUP_AT) return "the file header is too short";
  if (version !== FILE_FORMAT_VERSION) return `unknown format version ${version}, expected ${FILE_FORMAT_VERSION}`;
  if (bytes.length !== GROUP_AT + view.getUint16(72)) return "the file header has a wrong length";
  const clusterId = readHexId(bytes, 64);
  const header: FileHeader = {
    entriesPerFile: view.getUint32(4),
    dataOffset: getUint64(view, 8),
    baseIndex: getUint64(view, 16),
    baseTerm: getUint64(view, 24),
    generation: getUint64(view, 32),
    previousBaseIndex: getUint64(view, 40),
    previousEnd: getUint64(view, 48),
    nodeId: readHexId(bytes, 56),
    clusterId: clusterId === NO_CLUSTER ? "" : clusterId,
    group: new TextDecoder().decode(bytes.subarray(GROUP_AT)),
  };
  if (header.baseIndex < 1 || header.dataOffset !== dataOffsetOf(header.entriesPerFile)) {
    return "the fields of the file header contradict each other";
  }
  return header;
}

const NAME_DIGITS = 16;
const NAME = /^(\d{16})\.dlog$/;

/** Name of a file: its base index in 16 decimal digits. */
export function fileNameOf(baseIndex: number): string {
  return `${String(baseIndex).padStart(NAME_DIGITS, "0")}.dlog`;
}

/** The base index in a file name; undefined for other names. */
export function baseIndexOf(name: string): number | undefined {
  const match = NAME.exec(name);
  return match === null ? undefined : Number(match[1]);
}

/** The name of the file with the second copy of the hard state, and its temporary name while it is being created. */
export const STATE_NAME = "state";
export const STATE_DRAFT_NAME = "state.new";

/** Added to the name of a damaged file to name its backup. */
export const BACKUP_SUFFIX = ".damaged";

/** True for the backup of a damaged file. */
export function isBackup(name: string): boolean {
  return name.endsWith(`.dlog${BACKUP_SUFFIX}`);
}

/** True for an incomplete file, which the next start removes. */
export function isUnfinished(name: string): boolean {
  return name === STATE_DRAFT_NAME || name.endsWith(".dlog.new") || name.endsWith(`.dlog${BACKUP_SUFFIX}.new`);
}
