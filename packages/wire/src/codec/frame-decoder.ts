import { type DisterError, isDisterError, LIMITS } from "@dister/types";
import { invariant } from "@dister/types/internal";
import { checkBytes, checkFields, checkInteger, checkNoSurplus } from "@dister/types/internal/arguments";
import {
  badFrame,
  CRC_OFFSET,
  FRAME_HEADER_BYTES,
  type Frame,
  type FrameHeader,
  frameCrc,
  readFrameHeader,
} from "./frame.ts";

const NOTHING = new Uint8Array(0);
const CARRY_BYTES_FIRST = 64 * 1024;

/**
 * Splits a byte stream into frames. A frame within one chunk is a view of it. A frame that is split over chunks is
 * copied into a buffer that grows with the received bytes, not with the length in the header. After invalid input,
 * every call throws the same error.
 * @example
 * ```js
 * const decoder = new FrameDecoder();
 * const frames = decoder.push(encodeFrame({ kind: FRAME_KIND.msg }, Buffer.from("hello")));
 * ```
 */
export class FrameDecoder {
  /** The largest accepted frame body; default `LIMITS.frameBytesMax`. It can be changed between frames. */
  bodyBytesMax: number;
  #chunk: Uint8Array = NOTHING;
  #offset = 0;
  /** Buffer for a frame that is split over chunks; the first `#carried` bytes are filled. */
  #carry: Uint8Array = NOTHING;
  #carried = 0;
  #header: FrameHeader | undefined;
  #failure: DisterError | undefined;

  constructor(options: { readonly bodyBytesMax?: number } = {}, ...surplus: undefined[]) {
    checkNoSurplus(surplus);
    checkFields("options", options, ["bodyBytesMax"]);
    const { bodyBytesMax = LIMITS.frameBytesMax } = options;
    checkInteger("options.bodyBytesMax", bodyBytesMax);
    this.bodyBytesMax = bodyBytesMax;
  }

  /**
   * Adds a chunk and returns every complete frame. The chunk must not be modified afterwards.
   * @throws DisterError `DISTER_ERR_FRAME`; valid frames before the invalid one in the same chunk are lost.
   */
  push(chunk: Uint8Array): Frame[] {
    this.feed(chunk);
    const frames: Frame[] = [];
    for (let frame = this.next(); frame !== undefined; frame = this.next()) frames.push(frame);
    return frames;
  }

  /**
   * Adds a chunk without decoding it; {@link next} returns its frames one by one.
   * @internal
   */
  feed(chunk: Uint8Array): void {
    checkBytes("chunk", chunk);
    if (this.#failure !== undefined) throw this.#failure;
    this.#chunk = this.#offset === this.#chunk.length ? chunk : Buffer.concat([this.rest, chunk]);
    this.#offset = 0;
  }

  /**
   * Returns the next frame, undefined if it is incomplete.
   * @throws DisterError `DISTER_ERR_FRAME`.
   * @internal
   */
  next(): Frame | undefined {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      return this.#carried > 0 ? this.#nextSplit() : this.#nextInChunk();
    } catch (error) {
      invariant(isDisterError(error), "a decoder throws only its own errors");
      this.#failure = error;
      this.#chunk = NOTHING;
      this.#carry = NOTHING;
      throw error;
    }
  }

  /**
   * The bytes of the current chunk that are not decoded yet. This excludes bytes that were already copied into a split frame.
   * @internal
   */
  get rest(): Uint8Array {
    return this.#chunk.subarray(this.#offset);
  }

  /**
   * Memory of the bytes that are not decoded yet.
   * @internal
   */
  get heldBytes(): number {
    return this.#carry.length + this.#chunk.length - this.#offset;
  }

  #nextInChunk(): Frame | undefined {
    const available = this.#chunk.length - this.#offset;
    if (available === 0) return undefined;
    if (available < FRAME_HEADER_BYTES) return this.#begin(FRAME_HEADER_BYTES);
    const header = readFrameHeader(this.#chunk, this.#offset, this.bodyBytesMax);
    const size = FRAME_HEADER_BYTES + header.length;
    if (available < size) {
      this.#header = header;
      return this.#begin(size);
    }
    const frame = checkedFrame(header, this.#chunk, this.#offset);
    this.#offset += size;
    return frame;
  }

  /**
   * Handles a frame that continues beyond the current chunk of input, by copying the rest of the chunk into the buffer `#carry`.
   */
  #begin(size: number): undefined {
    this.#take(size);
    return undefined;
  }

  #nextSplit(): Frame | undefined {
    if (this.#header === undefined) {
      this.#take(FRAME_HEADER_BYTES);
      if (this.#carried < FRAME_HEADER_BYTES) return undefined;
      this.#header = readFrameHeader(this.#carry, 0, this.bodyBytesMax);
    }
    const size = FRAME_HEADER_BYTES + this.#header.length;
    this.#take(size);
    if (this.#carried < size) return undefined;
    const frame = checkedFrame(this.#header, this.#carry, 0);
    this.#carry = NOTHING;
    this.#carried = 0;
    this.#header = undefined;
    return frame;
  }

  /**
   * Copies bytes from the current chunk of input to `#carry`, the buffer for an incomplete frame, until that buffer holds `size`
   * bytes or the chunk is used up.
   */
  #take(size: number): void {
    const count = Math.min(size - this.#carried, this.#chunk.length - this.#offset);
    if (count <= 0) return;
    const filled = this.#carried + count;
    if (this.#carry.length < filled) {
      const capacity = Math.min(size, Math.max(filled, this.#carry.length * 2, CARRY_BYTES_FIRST));
      const larger = Buffer.allocUnsafeSlow(capacity);
      larger.set(this.#carry.subarray(0, this.#carried));
      this.#carry = larger;
    }
    this.#carry.set(this.#chunk.subarray(this.#offset, this.#offset + count), this.#carried);
    this.#carried = filled;
    this.#offset += count;
  }
}

function checkedFrame(header: FrameHeader, source: Uint8Array, offset: number): Frame {
  const start = offset + FRAME_HEADER_BYTES;
  // Not a Buffer, because `slice` of a Buffer returns a view instead of a copy.
  const body = new Uint8Array(source.buffer, source.byteOffset + start, header.length);
  const crc = frameCrc(source.subarray(offset, offset + CRC_OFFSET), body);
  if (crc !== header.crc) throw badFrame("the checksum does not match");
  return { kind: header.kind, flags: header.flags, correlation: header.correlation, body };
}
