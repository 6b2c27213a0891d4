import { type FileHandle, open } from "node:fs/promises";
import { crc32 } from "node:zlib";
import { LIMITS } from "@dister/types";
import { invariant } from "@dister/types/internal";
import { decode, encode } from "../codec/codec.ts";
import { FILE_MODE, guarded, removeFile } from "../sqlite/database-file.ts";
import { type ChunkList, SNAPSHOT_META, type SnapshotMeta } from "./chunk-list.ts";
import { bodyOfChunk, CHUNK_HEAD_BYTES, snapshotError } from "./chunks.ts";

// Blocks of equal size, packages/store/docs/snapshot.md: the head, then one chunk each; only the last can be shorter.
//
//  byte 0        4              8              12
// +-------------+--------------+--------------+------------------------------+----------------------
// | MAGIC DSNP  | LENGTH (meta)|    CRC-32    | identity of the snapshot     | zeros to 262,144
// +-------------+--------------+--------------+------------------------------+----------------------
const MAGIC = 0x44534e50;
const HEAD_BYTES = 12;
const BLOCK_BYTES = LIMITS.snapshotChunkBytes;

/** Chunks of a snapshot in a file. All content is verified by checksums, so the file needs no sync. */
export class ChunkFile implements ChunkList {
  readonly #path: string;
  readonly #handle: FileHandle;
  #count = 0;
  #pendingWrite: Promise<unknown> = Promise.resolve();
  #closed = false;
  #removed = false;

  /** Creates an empty file and replaces an existing one. @throws DisterError `DISTER_ERR_DISK`. */
  static async create(path: string): Promise<ChunkFile> {
    await removeFile(path);
    return new ChunkFile(path, await guarded("create", path, () => open(path, "wx+", FILE_MODE)));
  }

  /** Opens a file and reads its head; undefined if the file or a valid head is missing. */
  static async open(path: string): Promise<{ file: ChunkFile; meta: SnapshotMeta } | undefined> {
    let handle: FileHandle;
    try {
      handle = await open(path, "r+");
    } catch {
      return undefined;
    }
    const file = new ChunkFile(path, handle);
    const meta = await file.#readHead().catch(() => undefined);
    if (meta !== undefined) return { file, meta };
    file.close();
    return undefined;
  }

  private constructor(path: string, handle: FileHandle) {
    this.#path = path;
    this.#handle = handle;
  }

  get removed(): boolean {
    return this.#removed;
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Declares that the file contains `count` chunks of a snapshot, without checking that now. Each chunk is verified when it is
   * read.
   */
  expect(count: number): void {
    this.#count = count;
  }

  /** Counts the valid chunks from the start, at most `countMax`; later chunks are overwritten. */
  async countValidChunks(countMax: number): Promise<void> {
    for (this.#count = 0; this.#count < countMax; this.#count++) {
      try {
        await this.#readAt(this.#count);
      } catch {
        return;
      }
    }
  }

  /** Writes the head, which identifies the snapshot. */
  async writeHead(meta: SnapshotMeta): Promise<void> {
    const body = encode(SNAPSHOT_META, meta);
    invariant(HEAD_BYTES + body.length <= BLOCK_BYTES, `invalid head length ${body.length}`);
    const head = Buffer.alloc(HEAD_BYTES);
    head.writeUInt32BE(MAGIC, 0);
    head.writeUInt32BE(body.length, 4);
    head.writeUInt32BE(crc32(body), 8);
    await this.#write(Buffer.concat([head, body]), 0);
  }

  async append(chunk: Uint8Array): Promise<void> {
    await this.#write(chunk, BLOCK_BYTES * (this.#count + 1));
    this.#count++;
  }

  async read(at: number): Promise<Uint8Array> {
    invariant(at < this.#count, `invalid chunk number ${at} of ${this.#count}`);
    return this.#readAt(at);
  }

  async settled(): Promise<void> {
    await this.#pendingWrite.catch(() => undefined);
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    // Closing waits for pending operations, and makes later operations fail. An error while closing does not matter.
    this.#handle.close().catch(() => undefined);
  }

  remove(): void {
    if (this.#removed) return;
    this.#removed = true;
    this.close();
    // If the removal fails, the next snapshot or the next start removes the file.
    this.#pendingWrite = this.settled().then(() => removeFile(this.#path).catch(() => undefined));
  }

  async #write(bytes: Uint8Array, position: number): Promise<void> {
    const writing = guarded("write", this.#path, async () => {
      for (let at = 0; at < bytes.length;) {
        at += (await this.#handle.write(bytes, at, bytes.length - at, position + at)).bytesWritten;
      }
    });
    this.#pendingWrite = writing;
    await writing;
  }

  async #readAt(at: number): Promise<Uint8Array> {
    const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
    const bytes = await this.#readBlock(block, BLOCK_BYTES * (at + 1));
    if (bytes < CHUNK_HEAD_BYTES) throw snapshotError(`missing chunk ${at} in ${this.#path}`);
    // Cut the block to the chunk's length, because a short last chunk can be followed by leftovers of an older, longer chunk.
    const chunk = block.subarray(0, Math.min(bytes, CHUNK_HEAD_BYTES + block.readUInt32BE(0)));
    bodyOfChunk(chunk, at);
    return chunk;
  }

  async #readHead(): Promise<SnapshotMeta | undefined> {
    const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
    const bytes = await this.#readBlock(block, 0);
    if (bytes < HEAD_BYTES || block.readUInt32BE(0) !== MAGIC) return undefined;
    const body = block.subarray(HEAD_BYTES, HEAD_BYTES + block.readUInt32BE(4));
    return crc32(body) === block.readUInt32BE(8) ? decode(SNAPSHOT_META, body) : undefined;
  }

  /**
   * Fills `block` with the file's bytes from `position` on. Returns the number of bytes read, which is smaller if the file ends
   * first.
   */
  #readBlock(block: Buffer, position: number): Promise<number> {
    return guarded("read", this.#path, async () => {
      let filled = 0;
      while (filled < block.length) {
        const { bytesRead } = await this.#handle.read(block, filled, block.length - filled, position + filled);
        if (bytesRead === 0) break;
        filled += bytesRead;
      }
      return filled;
    });
  }
}
