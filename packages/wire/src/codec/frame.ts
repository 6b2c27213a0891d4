import { crc32 } from "node:zlib";
import { DisterError, LIMITS } from "@dister/types";
import { checkBytes, checkInteger, checkObject } from "@dister/types/internal/arguments";

/*
 * Layout of a frame. Each row has 32 bits, most significant bit first; numbers are big-endian.
 *
 *  0                   1                   2                   3
 *  0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 * +---------------------------------------------------------------+
 * |                 MAGIC = 44 53 54 52 ("DSTR")                  |
 * +---------------+---------------+-------------------------------+
 * |  VERSION = 1  |     KIND      |             FLAGS             |
 * +---------------+---------------+-------------------------------+
 * |                 LENGTH (bytes of the body)                    |
 * +---------------------------------------------------------------+
 * |                         CORRELATION                           |
 * +---------------------------------------------------------------+
 * |      CRC (CRC-32 of the 16 bytes above and of the body)       |
 * +---------------------------------------------------------------+
 * |                            BODY ...                           |
 * +---------------------------------------------------------------+
 */
export const FRAME_MAGIC = 0x44535452;
export const FRAME_VERSION = 1;
/**
 * The size of the header before the body of every frame.
 * @see packages/wire/docs/frame.md
 */
export const FRAME_HEADER_BYTES = 20;
/** Position of the checksum in the header. The checksum covers the header bytes before it, and the body. */
export const CRC_OFFSET = 16;
export const CORRELATION_MAX = 0xffff_ffff;

/** Kinds of frames. Numbers are never reused. */
export const FRAME_KIND = Object.freeze({
  preface: 1,
  proof: 2,
  hello: 3,
  msg: 4,
  raft: 5,
  call: 6,
  answer: 7,
  failure: 8,
  snapshotHeader: 9,
  snapshotChunk: 10,
  snapshotEnd: 11,
  snapshotReply: 12,
  ping: 13,
  pong: 14,
  snapshotFrom: 15,
  progress: 16,
} as const);
/**
 * A value of {@link FRAME_KIND}, which says how the body of a frame is encoded.
 * @see packages/wire/docs/frame.md
 */
export type FrameKind = (typeof FRAME_KIND)[keyof typeof FRAME_KIND];
const KIND_MAX = FRAME_KIND.progress;

/** The bits of the FLAGS field in a frame's header. All other bits of that field are 0. */
export const FRAME_FLAG = Object.freeze({
  /** The body is compressed (raw deflate, RFC 1951); only for kind `msg`. */
  deflated: 1,
} as const);

/** A decoded frame. */
export interface Frame {
  readonly kind: FrameKind;
  /** Bits of {@link FRAME_FLAG}. */
  readonly flags: number;
  /** Number of a call, 1 to 2^32-1, in `call`, `answer`, and `failure`; otherwise 0. */
  readonly correlation: number;
  /** A read-only view of the received bytes. */
  readonly body: Uint8Array;
}

/** Header fields that the caller chooses. */
export interface FrameHead {
  readonly kind: FrameKind;
  /** Bits of {@link FRAME_FLAG}; default 0. */
  readonly flags?: number;
  /** The number of a call, 1 to 2^32-1, for the kinds `call`, `answer`, and `failure`. Default: 0, as all other kinds need. */
  readonly correlation?: number;
}

/** A decoded, valid header. */
export interface FrameHeader extends Required<FrameHead> {
  readonly length: number;
  readonly crc: number;
}

/**
 * Encodes a frame; the body is copied once.
 * @throws DisterError `DISTER_ERR_TOO_LARGE` above `LIMITS.frameBytesMax`, `DISTER_ERR_INVALID` for what a decoder would reject.
 */
export function encodeFrame(head: FrameHead, body: Uint8Array): Uint8Array {
  checkHead(head);
  checkBytes("body", body);
  const frame = allocateFrame(body.length);
  frame.set(body, FRAME_HEADER_BYTES);
  return sealFrame(frame, head);
}

function checkHead(head: FrameHead): void {
  checkObject("head", head);
  const { kind, flags = 0, correlation = 0 } = head;
  checkInteger("head.kind", kind, 1, KIND_MAX);
  checkInteger("head.flags", flags, 0, allowedFlags(kind));
  if (isNumbered(kind)) checkInteger("head.correlation", correlation, 1, CORRELATION_MAX);
  else checkInteger("head.correlation", correlation, 0, 0);
}

/**
 * Allocates a frame. The caller writes the body at `FRAME_HEADER_BYTES` and then calls {@link sealFrame}.
 * @throws DisterError `DISTER_ERR_TOO_LARGE` above `LIMITS.frameBytesMax`.
 */
export function allocateFrame(bodyBytes: number): Uint8Array {
  if (bodyBytes > LIMITS.frameBytesMax) {
    throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "frame", bytes: bodyBytes, allowed: LIMITS.frameBytesMax });
  }
  return Buffer.allocUnsafe(FRAME_HEADER_BYTES + bodyBytes);
}

/** Writes the header of a frame whose body is in place. */
export function sealFrame(frame: Uint8Array, { kind, flags = 0, correlation = 0 }: FrameHead): Uint8Array {
  writeU32(frame, 0, FRAME_MAGIC);
  frame[4] = FRAME_VERSION;
  frame[5] = kind;
  frame[6] = flags >>> 8;
  frame[7] = flags;
  writeU32(frame, 8, frame.length - FRAME_HEADER_BYTES);
  writeU32(frame, 12, correlation);
  writeU32(frame, CRC_OFFSET, frameCrc(frame.subarray(0, CRC_OFFSET), frame.subarray(FRAME_HEADER_BYTES)));
  return frame;
}

/**
 * Decodes the 20 bytes of a header at `offset`.
 * @throws DisterError `DISTER_ERR_FRAME` for anything that this version does not write, before the body is read.
 */
export function readFrameHeader(source: Uint8Array, offset: number, bodyBytesMax: number): FrameHeader {
  if (readU32(source, offset) !== FRAME_MAGIC) throw badFrame("it does not begin with DSTR");
  const version = source[offset + 4]!;
  if (version !== FRAME_VERSION) throw badFrame(`version ${version} is unknown`);
  const kind = source[offset + 5]!;
  if (!isKind(kind)) throw badFrame(`kind ${kind} is unknown`);
  const flags = source[offset + 6]! * 256 + source[offset + 7]!;
  if ((flags & ~allowedFlags(kind)) !== 0) throw badFrame(`flags ${flags} are not allowed for kind ${kind}`);
  const length = readU32(source, offset + 8);
  if (length > bodyBytesMax) throw badFrame(`the body of ${length} bytes is above the limit of ${bodyBytesMax}`);
  const correlation = readU32(source, offset + 12);
  if ((correlation !== 0) !== isNumbered(kind))
    throw badFrame(`correlation ${correlation} is not allowed for kind ${kind}`);
  return { kind, flags, length, correlation, crc: readU32(source, offset + CRC_OFFSET) };
}

/** Checksum of the first 16 bytes of the header and of the body. */
export function frameCrc(head: Uint8Array, body: Uint8Array): number {
  return crc32(body, crc32(head));
}

export function badFrame(reason: string): DisterError {
  return new DisterError("DISTER_ERR_FRAME", { reason });
}

function allowedFlags(kind: FrameKind): number {
  return kind === FRAME_KIND.msg ? FRAME_FLAG.deflated : 0;
}

/** True for the kinds whose frames carry the number of a call. */
function isNumbered(kind: FrameKind): boolean {
  return kind >= FRAME_KIND.call && kind <= FRAME_KIND.failure;
}

function isKind(kind: number): kind is FrameKind {
  return kind >= 1 && kind <= KIND_MAX;
}

function writeU32(target: Uint8Array, offset: number, value: number): void {
  target[offset] = value >>> 24;
  target[offset + 1] = value >>> 16;
  target[offset + 2] = value >>> 8;
  target[offset + 3] = value;
}

function readU32(source: Uint8Array, offset: number): number {
  return (
    ((source[offset]! << 24) | (source[offset + 1]! << 16) | (source[offset + 2]! << 8) | source[offset + 3]!) >>> 0
  );
}
