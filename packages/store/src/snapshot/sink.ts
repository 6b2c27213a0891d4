import { isDisterError, type SnapshotSink } from "@dister/types";
import type { StateHead } from "../core/state-head.ts";
import { databaseError } from "../sqlite/database-error.ts";
import { incomingPath } from "../sqlite/database-file.ts";
import type { Pieces } from "./chunk-list.ts";
import { bodyOfChunk, refusal } from "./chunks.ts";
import { type Filled, type FillerOptions, SnapshotFiller } from "./filler.ts";

/** Parameters from the store of a sink. */
interface SinkOptions<S> extends FillerOptions<S> {
  readonly path: string;
  /** Destination of the chunks; existing ones count as received. */
  readonly pieces: Pieces;
  /** Replaces the current database with the new one. */
  readonly use: (filled: Filled<S>) => Promise<void>;
}

/** Receives a snapshot: first all chunks, then builds a new database next to the current one. */
export class StoreSnapshotSink<S extends StateHead> implements SnapshotSink {
  readonly #options: SinkOptions<S>;
  readonly #incoming: string;
  #ended: Error | undefined;

  constructor(options: SinkOptions<S>) {
    this.#options = options;
    this.#incoming = incomingPath(options.path);
  }

  get pieceCount(): number {
    return this.#options.pieces.count;
  }

  write(chunk: Uint8Array): Promise<void> {
    return this.#step(async () => {
      const { pieces, announced } = this.#options;
      bodyOfChunk(chunk, pieces.count);
      const countMax = announced.content?.pieceCount ?? Number.MAX_SAFE_INTEGER;
      if (pieces.count >= countMax) throw refusal(`too many chunks: expected ${countMax}`);
      await pieces.append(chunk);
    });
  }

  commit(): Promise<void> {
    return this.#step(async () => {
      const filler = new SnapshotFiller(this.#incoming, this.#options);
      try {
        const filled = await filler.fill(this.#options.pieces, () => this.#assertActive());
        this.#ended = refusal("already restored");
        this.#options.pieces.remove();
        await this.#options.use(filled);
      } catch (error) {
        await filler.discard();
        throw error;
      }
    });
  }

  abort(): void {
    if (this.#ended !== undefined) return;
    this.#ended = refusal("aborted");
    this.#options.pieces.remove();
  }

  suspend(): void {
    if (this.#options.announced.content === undefined) return this.abort();
    this.#ended ??= refusal("suspended");
  }

  #assertActive(): void {
    if (this.#ended !== undefined) throw this.#ended;
  }

  /** The first failure is final: later chunks cannot repair the stream. */
  async #step(run: () => Promise<void>): Promise<void> {
    this.#assertActive();
    try {
      await run();
    } catch (thrown) {
      const error = sinkError(databaseError(thrown, this.#incoming));
      if (this.#ended === undefined) {
        this.#ended = error;
        this.#options.pieces.remove();
      }
      throw error;
    }
  }
}

/** Attributes rows that the database rejects to the snapshot, not to the store. */
function sinkError(error: unknown): Error {
  const refused = isDisterError(error, "DISTER_ERR_STORE");
  return refused ? refusal(String(error.details["reason"])) : (error as Error);
}
