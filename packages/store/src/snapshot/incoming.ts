import type { Logger } from "@dister/types";
import { encode } from "../codec/codec.ts";
import { MEMORY_PATH } from "../sqlite/database.ts";
import { incomingChunksPath, removeFile } from "../sqlite/database-file.ts";
import { ChunkFile } from "./chunk-file.ts";
import { type ChunkList, MemoryChunks, SNAPSHOT_META, type SnapshotMeta } from "./chunk-list.ts";

/** Received chunks, and the identity of their snapshot. */
interface StoredChunks {
  readonly meta: SnapshotMeta;
  readonly chunks: ChunkList;
}

/** Chunks of the current or last incoming snapshot. Chunks in a file survive the process. */
export class IncomingChunks {
  readonly #path: string;
  readonly #logger: Logger;
  #stored: StoredChunks | undefined;

  constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  /**
   * After a restart, loads the chunks of a partly received snapshot, so that its transfer can resume. They are deleted instead if
   * this node has already applied the log up to that snapshot.
   */
  async adopt(appliedIndex: number): Promise<void> {
    if (this.#path === MEMORY_PATH) return;
    const path = incomingChunksPath(this.#path);
    const found = await ChunkFile.open(path);
    if (found?.meta.content === undefined || found.meta.position.index <= appliedIndex) {
      found?.file.close();
      await removeFile(path);
      return;
    }
    await found.file.countValidChunks(found.meta.content.chunkCount);
    this.#stored = { meta: found.meta, chunks: found.file };
    this.#logger.info("partial snapshot found", { index: found.meta.position.index, chunks: found.file.count });
  }

  /** Returns the existing chunks of a snapshot, or an empty list. Removes those of another snapshot. */
  async of(meta: SnapshotMeta): Promise<ChunkList> {
    await this.#stored?.chunks.settled();
    const stored = this.#stored?.chunks.removed === true ? undefined : this.#stored;
    if (stored !== undefined && isResumable(stored.meta, meta)) return stored.chunks;
    if (stored !== undefined && stored.chunks.count > 0) {
      this.#logger.info("partial snapshot discarded", { chunks: stored.chunks.count });
    }
    stored?.chunks.remove();
    await stored?.chunks.settled();
    const chunks = await this.#make(meta);
    this.#stored = { meta, chunks };
    return chunks;
  }

  /**
   * Deletes the received chunks of a snapshot if the snapshot is no longer needed, because this node has applied the log up to
   * its position.
   */
  async removeUpTo(appliedIndex: number): Promise<void> {
    const stored = this.#stored;
    if (stored === undefined || stored.meta.position.index > appliedIndex) return;
    stored.chunks.remove();
    await stored.chunks.settled();
  }

  async close(): Promise<void> {
    this.#stored?.chunks.close();
    await this.#stored?.chunks.settled();
  }

  async #make(meta: SnapshotMeta): Promise<ChunkList> {
    if (this.#path === MEMORY_PATH) return new MemoryChunks();
    const file = await ChunkFile.create(incomingChunksPath(this.#path));
    await file.writeHead(meta);
    return file;
  }
}

/**
 * Returns true if the stored chunks belong to the wanted snapshot. That needs a digest, because equal positions do not prove
 * equal chunks.
 */
function isResumable(stored: SnapshotMeta, wanted: SnapshotMeta): boolean {
  return wanted.content !== undefined && encode(SNAPSHOT_META, stored).equals(encode(SNAPSHOT_META, wanted));
}
