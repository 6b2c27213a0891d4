import { isDisterError, type SnapshotSink } from "@dister/types";
import { checkBytes } from "@dister/types/internal/arguments";
import type { StateHead } from "../core/state-head.ts";
import { databaseError } from "../sqlite/database-error.ts";
import { incomingPath } from "../sqlite/database-file.ts";
import type { ChunkList } from "./chunk-list.ts";
import { bodyOfChunk, snapshotError } from "./chunks.ts";
import { type FillerOptions, type RestoredState, SnapshotFiller } from "./filler.ts";

/** What the store passes to a sink that it creates. */
interface SinkOptions<S> extends FillerOptions<S> {
  readonly path: string;
  /** Where received chunks are stored. Chunks that are already in the list count as received. */
  readonly chunks: ChunkList;
  /** Makes the store switch to the state and the database that were built from the received snapshot. */
  readonly use: (restored: RestoredState<S>) => Promise<void>;
}

/**
 * Receives a snapshot. It first stores all chunks, and `commit` then builds a new database next to the current one. The sink is
 * active until it is committed, aborted, or suspended, or until a step fails. After that, `write` and `commit` throw.
 */
export class StoreSnapshotSink<S extends StateHead> implements SnapshotSink {
  readonly #options: SinkOptions<S>;
  readonly #incoming: string;
  /** The error that further calls throw once receiving this snapshot has ended; undefined until then. */
  #ended: Error | undefined;

  constructor(options: SinkOptions<S>) {
    this.#options = options;
    this.#incoming = incomingPath(options.path);
  }

  get chunkCount(): number {
    return this.#options.chunks.count;
  }

  async write(given: Uint8Array): Promise<void> {
    checkBytes("chunk", given);
    // The chunk is stored after this call has returned, when the caller may have reused its bytes.
    const chunk = new Uint8Array(given);
    return this.#step(async () => {
      const { chunks, meta } = this.#options;
      bodyOfChunk(chunk, chunks.count);
      const countMax = meta.content?.chunkCount ?? Number.MAX_SAFE_INTEGER;
      if (chunks.count >= countMax) throw snapshotError(`too many chunks: expected ${countMax}`);
      await chunks.append(chunk);
    });
  }

  commit(): Promise<void> {
    return this.#step(async () => {
      const filler = new SnapshotFiller(this.#incoming, this.#options);
      try {
        const restored = await filler.fill(this.#options.chunks, () => this.#assertActive());
        this.#ended = snapshotError("already restored");
        this.#options.chunks.remove();
        await this.#options.use(restored);
        await this.#options.chunks.settled();
      } catch (error) {
        await filler.discard();
        throw error;
      }
    });
  }

  abort(): void {
    if (this.#ended !== undefined) return;
    this.#ended = snapshotError("aborted");
    this.#options.chunks.remove();
  }

  suspend(): void {
    if (this.#options.meta.content === undefined) return this.abort();
    this.#ended ??= snapshotError("suspended");
  }

  #assertActive(): void {
    if (this.#ended !== undefined) throw this.#ended;
  }

  /** Runs one operation of the sink. Any failure ends the sink, because later chunks cannot repair the stream. */
  async #step(run: () => Promise<void>): Promise<void> {
    this.#assertActive();
    try {
      await run();
    } catch (thrown) {
      const error = sinkError(databaseError(thrown, this.#incoming));
      if (this.#ended === undefined) {
        this.#ended = error;
        this.#options.chunks.remove();
      }
      throw error;
    }
  }
}

/** Reports damage in the new database as an error of the snapshot, because the store's own database is intact. */
function sinkError(error: unknown): Error {
  const refused = isDisterError(error, "DISTER_ERR_DAMAGED");
  return refused ? snapshotError(String(error.details["reason"])) : (error as Error);
}
