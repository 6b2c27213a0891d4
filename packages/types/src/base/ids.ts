import { checkBytes } from "./arguments.ts";

/** Permanent identity of a node: 16 uppercase hexadecimal digits, created once and stored on disk. */
export type NodeId = string;

/** Identity of a cluster: 16 uppercase hexadecimal digits; empty for a node without a cluster. */
export type ClusterId = string;

/**
 * Identity of a log entry: `index * 10000 + r`, where `r` is the random number of the entry.
 * Logs with different entries at the same index have different log ids (in practice, not provably).
 */
export type LogId = number;

/**
 * The number of values that the random part of a log id can have. A log id is `index * LOG_ID_RANDOM_SIZE + r`, with
 * `0 <= r < LOG_ID_RANDOM_SIZE`.
 */
export const LOG_ID_RANDOM_SIZE = 10_000;

/**
 * Combines an index (1 or more) and the random number of the entry (0 to 9999) into a log id. It checks neither range.
 * @example
 * ```js
 * logIdOf(42, 371); // 420371
 * ```
 */
export function logIdOf(index: number, r: number): LogId {
  return index * LOG_ID_RANDOM_SIZE + r;
}

/** Returns the log index in a log id, such as 42 for 420371. It can be compared with the `modifyIndex` of a key. */
export function logIdIndex(logId: LogId): number {
  return Math.floor(logId / LOG_ID_RANDOM_SIZE);
}

const HEX_ID = /^[0-9A-F]{16}$/;

/** True for a well-formed node id or cluster id. */
export function isHexId(value: string): boolean {
  return HEX_ID.test(value);
}

/** Formats eight random bytes as a node id or cluster id. */
export function hexIdOf(bytes: Uint8Array): string {
  if (bytes.length !== 8) throw new RangeError(`invalid id length: got ${bytes.length} bytes, expected 8`);
  let id = "";
  for (const byte of bytes) id += byte.toString(16).padStart(2, "0");
  return id.toUpperCase();
}

/** Draws an id from a caller's source of random numbers, and checks what that source returns. */
export function drawHexId(rng: { bytes(count: number): Uint8Array }): string {
  const bytes = rng.bytes(8);
  checkBytes("result of rng.bytes", bytes, 8);
  return hexIdOf(bytes);
}

/** Identifies a lease: the log id of the command that created it. */
export type LeaseId = LogId;

/** A placeholder id, by which the operations of a transaction refer to the lease that this transaction creates. */
export const NEW_LEASE: LeaseId = 0;

/** The revision of an instance or a role that does not exist. */
export const NO_REVISION = "none";
