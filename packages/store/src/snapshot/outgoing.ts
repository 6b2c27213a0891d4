import {
  isDisterError,
  type LogPosition,
  type Membership,
  type OutgoingSnapshot,
  type SnapshotContent,
  type SnapshotSource,
} from "@dister/types";
import { checkInteger } from "@dister/types/internal/arguments";
import { MEMORY_PATH } from "../sqlite/database.ts";
import { outgoingPath, removeFile } from "../sqlite/database-file.ts";
import { ChunkFile } from "./chunk-file.ts";
import { type ChunkList, MemoryChunks, type SnapshotMeta } from "./chunk-list.ts";
import { snapshotError } from "./chunks.ts";

/**
 * A snapshot that is ready to send. It is written to a file first, so that a slow receiver does not keep an old state in memory.
 */
export class OutgoingSnapshotFile implements OutgoingSnapshot {
  readonly position: LogPosition;
  readonly membership: Membership;
  readonly content: SnapshotContent;
  readonly #chunks: ChunkList;
  #removed = false;

  private constructor(meta: SnapshotMeta, chunks: ChunkList) {
    this.position = meta.position;
    this.membership = meta.membership;
    this.content = meta.content!;
    this.#chunks = chunks;
  }

  /**
   * Writes a snapshot to its own file, or to memory for an in-memory state.
   * @throws DisterError `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`, `DISTER_ERR_SNAPSHOT` if the source was closed; the
   *   file is then removed.
   */
  static async build(
    path: string,
    source: SnapshotSource & { readonly digest: string | undefined },
  ): Promise<OutgoingSnapshotFile> {
    const file = path === MEMORY_PATH ? undefined : await ChunkFile.create(outgoingPath(path));
    const chunks = file ?? new MemoryChunks();
    try {
      let byteCount = 0;
      for await (const chunk of source.chunks) {
        await chunks.append(chunk);
        byteCount += chunk.length;
      }
      const content = { digest: source.digest!, chunkCount: chunks.count, byteCount };
      const meta = { position: source.position, membership: source.membership, content };
      // The head is written last, so a file with a head is complete.
      await file?.writeHead(meta);
      return new OutgoingSnapshotFile(meta, chunks);
    } catch (error) {
      chunks.remove();
      await chunks.settled();
      throw error;
    }
  }

  /** Loads the snapshot of an earlier process. Removes it if it is incomplete or newer than the state. */
  static async adopt(path: string, applied: LogPosition): Promise<OutgoingSnapshotFile | undefined> {
    if (path === MEMORY_PATH) return undefined;
    const found = await ChunkFile.open(outgoingPath(path));
    if (found?.meta.content !== undefined && found.meta.position.index <= applied.index) {
      found.file.expect(found.meta.content.chunkCount);
      return new OutgoingSnapshotFile(found.meta, found.file);
    }
    found?.file.close();
    await removeFile(outgoingPath(path));
    return undefined;
  }

  async *chunksFrom(first: number): AsyncGenerator<Uint8Array> {
    checkInteger("first", first, 0, this.content.chunkCount);
    for (let at = first; at < this.content.chunkCount; at++) {
      this.#assertAvailable();
      yield await this.#read(at);
    }
  }

  close(): void {
    this.#removed = true;
    this.#chunks.close();
  }

  remove(): void {
    if (this.#removed) return;
    this.#removed = true;
    this.#chunks.remove();
  }

  /** Resolves when a removal has ended. */
  settled(): Promise<void> {
    return this.#chunks.settled();
  }

  /** True if this prepared snapshot has been deleted, and can no longer be sent. */
  get removed(): boolean {
    return this.#removed;
  }

  async #read(at: number): Promise<Uint8Array> {
    try {
      return await this.#chunks.read(at);
    } catch (error) {
      this.#assertAvailable();
      // Remove an unreadable file, so that the next request builds a new snapshot.
      this.remove();
      throw snapshotError(`read failed: ${isDisterError(error) ? error.message : "disk error"}`);
    }
  }

  #assertAvailable(): void {
    if (this.#removed) throw snapshotError("discarded during the transfer");
  }
}
