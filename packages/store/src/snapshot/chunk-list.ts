import { invariant, type LogPosition, type Membership, type SnapshotContent } from "@dister/types";
import { bodyOfChunk } from "./chunks.ts";

/** Identity of a snapshot, known before its chunks. */
export interface Announced {
  readonly position: LogPosition;
  readonly membership: Membership;
  readonly content?: SnapshotContent | undefined;
}

/** The chunks of one snapshot in order: in a file ({@link PieceFile}) or in memory ({@link MemoryPieces}). */
export interface Pieces {
  /** Number of readable chunks. */
  readonly count: number;
  /** Appends the next chunk; one call at a time. */
  append(piece: Uint8Array): Promise<void>;
  /**
   * Returns a chunk by its number, from 0.
   * @throws DisterError `DISTER_ERR_SNAPSHOT` if the chunk is damaged.
   */
  read(at: number): Promise<Uint8Array>;
  /** True after {@link remove}. */
  readonly removed: boolean;
  /** Resolves when no operation is pending; never rejects. */
  settled(): Promise<void>;
  /** Releases the chunks and keeps their file. */
  close(): void;
  /** Releases the chunks and removes their file. */
  remove(): void;
}

/** Chunks for an in-memory database: small, and lost with the process. */
export class MemoryPieces implements Pieces {
  #pieces: Uint8Array[] = [];
  #removed = false;

  get removed(): boolean {
    return this.#removed;
  }

  get count(): number {
    return this.#pieces.length;
  }

  async append(piece: Uint8Array): Promise<void> {
    this.#pieces.push(piece.slice());
  }

  async read(at: number): Promise<Uint8Array> {
    const piece = this.#pieces[at];
    invariant(piece !== undefined, `invalid chunk number ${at} of ${this.#pieces.length}`);
    bodyOfChunk(piece, at);
    return piece;
  }

  async settled(): Promise<void> {}

  close(): void {}

  remove(): void {
    this.#pieces = [];
    this.#removed = true;
  }
}
