import { createHash, type Hash } from "node:crypto";
import { crc32 } from "node:zlib";
import { DisterError, LIMITS } from "@dister/types";
import { asBuffer } from "@dister/types/internal/platform";

//  byte 0              4              8              12
// +--------------+--------------+--------------+----------------------------+
// | LENGTH (body)|   SEQUENCE   |    CRC-32    | body: a chunk of the stream |   packages/store/docs/snapshot.md
// +--------------+--------------+--------------+----------------------------+
const CRC_AT = 8;
/** Length of the chunk header. */
export const CHUNK_HEAD_BYTES = 12;
const BODY_BYTES_MAX = LIMITS.snapshotChunkBytes - CHUNK_HEAD_BYTES;

/** The error for an unusable snapshot. */
export function snapshotError(reason: string): DisterError {
  return new DisterError("DISTER_ERR_SNAPSHOT", { reason });
}

/** Divides a stream of bytes into chunks, all but the last of the same size, and computes its hash. */
export class ChunkCutter {
  readonly #hash: Hash = createHash("sha256");
  readonly #chunkBytes: number;
  #chunk: Buffer;
  #length = CHUNK_HEAD_BYTES;
  #hashed = CHUNK_HEAD_BYTES;
  #sequence = 0;
  #ready: Uint8Array[] = [];

  constructor(chunkBytes: number = LIMITS.snapshotChunkBytes) {
    this.#chunkBytes = chunkBytes;
    this.#chunk = Buffer.allocUnsafeSlow(chunkBytes);
  }

  add(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const part = bytes.subarray(at, at + this.#chunk.length - this.#length);
      this.#chunk.set(part, this.#length);
      this.#length += part.length;
      at += part.length;
      if (this.#length === this.#chunk.length) this.#finishChunk();
    }
  }

  /** SHA-256 of all bytes so far. */
  digest(): Uint8Array {
    this.#hashRest();
    return this.#hash.copy().digest();
  }

  /** Returns the complete chunks. */
  take(): Uint8Array[] {
    const ready = this.#ready;
    this.#ready = [];
    return ready;
  }

  /** Completes the last chunk of the snapshot, and returns all chunks that were not taken yet. No bytes may be added afterward. */
  end(): Uint8Array[] {
    if (this.#length > CHUNK_HEAD_BYTES) this.#finishChunk();
    return this.take();
  }

  #finishChunk(): void {
    this.#hashRest();
    const chunk = this.#chunk.subarray(0, this.#length);
    chunk.writeUInt32BE(chunk.length - CHUNK_HEAD_BYTES, 0);
    chunk.writeUInt32BE(this.#sequence++, 4);
    chunk.writeUInt32BE(checksum(chunk), CRC_AT);
    this.#ready.push(chunk);
    // Returned chunks belong to the caller, so use a new buffer.
    this.#chunk = Buffer.allocUnsafeSlow(this.#chunkBytes);
    this.#length = CHUNK_HEAD_BYTES;
    this.#hashed = CHUNK_HEAD_BYTES;
  }

  /**
   * Hashes the bytes of the current chunk that are not hashed yet. Hashing in large blocks is much cheaper than record by record.
   */
  #hashRest(): void {
    this.#hash.update(this.#chunk.subarray(this.#hashed, this.#length));
    this.#hashed = this.#length;
  }
}

/**
 * Returns the body of a chunk.
 * @param sequence - number of preceding chunks.
 * @throws DisterError `DISTER_ERR_SNAPSHOT` if the chunk is damaged or out of order.
 */
export function bodyOfChunk(bytes: Uint8Array, sequence: number): Buffer {
  const chunk = asBuffer(bytes);
  if (chunk.length <= CHUNK_HEAD_BYTES || chunk.length > CHUNK_HEAD_BYTES + BODY_BYTES_MAX) {
    throw snapshotError(`invalid chunk length ${chunk.length}`);
  }
  if (chunk.readUInt32BE(0) !== chunk.length - CHUNK_HEAD_BYTES) throw snapshotError("wrong length of a chunk");
  if (chunk.readUInt32BE(CRC_AT) !== checksum(chunk)) throw snapshotError("wrong checksum of a chunk");
  const got = chunk.readUInt32BE(4);
  if (got !== sequence) throw snapshotError(`unexpected chunk ${got}, expected ${sequence}`);
  return chunk.subarray(CHUNK_HEAD_BYTES);
}

/** CRC-32 of the chunk without the checksum field. */
function checksum(chunk: Buffer): number {
  return crc32(chunk.subarray(CHUNK_HEAD_BYTES), crc32(chunk.subarray(0, CRC_AT)));
}
