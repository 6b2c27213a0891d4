import { crc32 } from "node:zlib";
import type { HardState, LogPosition, NodeId } from "@dister/types";
import { assertNotNewer, LOG_START } from "@dister/types/internal";
import { decodeHardState, encodeHardState, HARD_STATE_BYTES, readHexId, writeHexId } from "./hard-state.ts";
import { viewOf } from "./item.ts";
import { getUint64, setUint64 } from "./record.ts";

/*
 * One slot of the file `state`, 100 bytes, big-endian (packages/log/docs/hard-state.md):
 *
 *  byte 0               4               8                                16
 *   +-------------------+---------------+--------------------------------+
 *   |  "DLS", version 1 |     zero      |  8 SEQUENCE (64)               |
 *   +-------------------+---------------+--------------------------------+
 *   | 16 NODE ID (64)                   | 24 REPAIR INDEX (64)           |
 *   +-----------------------------------+--------------------------------+
 *   | 32 REPAIR TERM (64)               | 40 DAMAGED FILE (64)           |
 *   +-----------------------------------+--------------------------------+
 *   | 48 CUT FILE (64)                  | 56 CUT END (64)                |
 *   +-----------------------------------+--------------------------------+
 *   | 64 hard state, 32 bytes                                            |
 *   +-------------------+------------------------------------------------+
 *   | 96 CRC, of 0 to 95|
 *   +-------------------+
 */

const STATE_MAGIC = 0x444c5301;
const HARD_STATE_AT = 64;
const CRC_AT = HARD_STATE_AT + HARD_STATE_BYTES;
export const STATE_SLOT_BYTES = CRC_AT + 4;
/**
 * The offsets of the two copies of the values (slots) in the state file. Each has its own page, so that one bad sector never
 * damages both.
 */
export const STATE_SLOT_OFFSETS = [0, 4096] as const;

/** Values of the file `state`. */
export interface StateValues {
  /**
   * A copy of Raft's term, vote, and commit index, which the log files also contain. The commit index here covers only entries
   * that were already durable, so it proves that those entries existed.
   */
  readonly hardState: HardState;
  /** The highest position that a damaged log may have lost; `{0, 0}` while the log is intact. */
  readonly repairPoint: LogPosition;
  /**
   * Identifies the oldest log file in which a read has detected damage, by the log index at which that file starts; 0 for none.
   * The next start reads that file and all later files completely.
   */
  readonly damagedFile: number;
  /**
   * A truncation of the log that was begun but not finished: the file that starts at the log index `baseIndex` must become the
   * last file, and end at the offset `end`. Both are 0 if no truncation is pending.
   */
  readonly cut: { readonly baseIndex: number; readonly end: number };
}

export const NO_CUT: StateValues["cut"] = Object.freeze({ baseIndex: 0, end: 0 });

/** One of the two slots of the file `state`. The slot with the higher `sequence` is the current one. */
export interface StateSlot extends StateValues {
  readonly sequence: number;
  readonly nodeId: NodeId;
}

/** Returns the values of the log's file `state` for an undamaged log with this term, vote, and commit index. */
export function plainValues(hardState: HardState): StateValues {
  return { hardState, repairPoint: LOG_START, damagedFile: 0, cut: NO_CUT };
}

export function encodeStateSlot(slot: StateSlot): Uint8Array {
  const bytes = new Uint8Array(STATE_SLOT_BYTES);
  const view = viewOf(bytes);
  view.setUint32(0, STATE_MAGIC);
  setUint64(view, 8, slot.sequence);
  writeHexId(bytes, 16, slot.nodeId);
  setUint64(view, 24, slot.repairPoint.index);
  setUint64(view, 32, slot.repairPoint.term);
  setUint64(view, 40, slot.damagedFile);
  setUint64(view, 48, slot.cut.baseIndex);
  setUint64(view, 56, slot.cut.end);
  bytes.set(encodeHardState(slot.hardState), HARD_STATE_AT);
  view.setUint32(CRC_AT, crc32(bytes.subarray(0, CRC_AT)));
  return bytes;
}

/**
 * Decodes one of the two copies of the values (slots) in the state file. Returns undefined if the copy is damaged.
 * @throws DisterError `DISTER_ERR_NEWER` if the format is newer than this release supports.
 */
export function decodeStateSlot(bytes: Uint8Array): StateSlot | undefined {
  if (bytes.length < STATE_SLOT_BYTES) return undefined;
  const view = viewOf(bytes);
  const magic = view.getUint32(0);
  if (crc32(bytes.subarray(0, CRC_AT)) !== view.getUint32(CRC_AT) || magic >>> 8 !== STATE_MAGIC >>> 8)
    return undefined;
  assertNotNewer("the format of the log's hard state", { got: magic & 0xff, supported: STATE_MAGIC & 0xff });
  const hardState = decodeHardState(bytes.subarray(HARD_STATE_AT, CRC_AT));
  if (magic !== STATE_MAGIC || hardState === undefined) return undefined;
  return {
    sequence: getUint64(view, 8),
    nodeId: readHexId(bytes, 16),
    repairPoint: { index: getUint64(view, 24), term: getUint64(view, 32) },
    damagedFile: getUint64(view, 40),
    cut: { baseIndex: getUint64(view, 48), end: getUint64(view, 56) },
    hardState,
  };
}
