// Decides how much memory a node may fill, from the size of its heap and of its machine.

import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";

const MIB = 1024 * 1024;
/** The largest young generation of V8. It is part of the heap limit, but holds nothing that lasts. */
const YOUNG_BYTES_MAX = 96 * MIB;
/** What a busy member needs besides its state: Node.js, the recent changes and versions of keys, and their garbage. */
const BASE_BYTES = 224 * MIB;
/** While all keys are being rewritten, each byte of the state takes up to this many bytes of memory. */
const BYTES_PER_STATE_BYTE = 4;
/** Even the smallest machine can store this much, which is enough for the environments and services of a small team. */
const STATE_BYTES_MIN = 4 * MIB;
/** A machine with less to spare than this, such as one of 256 MiB, cannot trade memory for speed. */
const TIGHT_BYTES = 64 * MIB;

/** The amounts of memory from which the limits of a node follow, in bytes. */
export interface MemoryBudget {
  /** The approximate size of the old generation of the V8 heap. Node.js does not report the exact size. */
  readonly heapBytes: number;
  /** What the heap and the machine can give beyond the needs of a busy member without state. */
  readonly spareBytes: number;
  /** The default of `State.bytesMax`. */
  readonly stateBytes: number;
}

/**
 * Computes the size of the heap, and how much memory the cluster's state may take on this node.
 * @param machineBytes - the memory of the machine, or the limit of the container or the systemd unit if that is lower.
 */
export function memoryBudget(
  heapLimitBytes = getHeapStatistics().heap_size_limit,
  machineBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
): MemoryBudget {
  const heapBytes = Math.max(heapLimitBytes - YOUNG_BYTES_MAX, heapLimitBytes / 2);
  // The heap alone is no safe guide, because Node.js allows itself 256 MiB of heap even on a machine of that size.
  const fittingBytes = Math.max(STATE_BYTES_MIN, (machineBytes - BASE_BYTES) / BYTES_PER_STATE_BYTE);
  const spareBytes = Math.min(heapBytes, fittingBytes * BYTES_PER_STATE_BYTE);
  return { heapBytes, spareBytes, stateBytes: Math.floor(Math.min(heapBytes / 2, fittingBytes)) };
}

export function isMemoryTight(): boolean {
  return memoryBudget().spareBytes < TIGHT_BYTES;
}
