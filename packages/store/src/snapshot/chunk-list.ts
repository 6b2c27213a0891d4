import type { LogPosition, Membership, SnapshotContent } from "@dister/types";
import { invariant } from "@dister/types/internal";
import { type Codec, text, uint } from "../codec/codec.ts";
import { optional, struct } from "../codec/composite.ts";
import { MEMBERSHIP, POSITION } from "../core/state-head.ts";
import { bodyOfChunk } from "./chunks.ts";

/** Identity of a snapshot, known before its chunks. */
export interface SnapshotMeta {
  readonly position: LogPosition;
  readonly membership: Membership;
  readonly content?: SnapshotContent | undefined;
}

export const SNAPSHOT_META: Codec<SnapshotMeta> = struct<SnapshotMeta>({
  position: POSITION,
  membership: MEMBERSHIP,
  content: optional(struct<SnapshotContent>({ digest: text(0, 64), chunkCount: uint(), byteCount: uint() })),
});

/** The chunks of one snapshot in order: in a file ({@link ChunkFile}) or in memory ({@link MemoryChunks}). */
export interface ChunkList {
  /** Number of readable chunks. */
  readonly count: number;
  /** Appends the next chunk; one call at a time. */
  append(chunk: Uint8Array): Promise<void>;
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
  /** Releases the chunks and starts to remove their file, see {@link settled}. */
  remove(): void;
}

/** Chunks for an in-memory database: small, and lost with the process. */
export class MemoryChunks implements ChunkList {
  #chunks: Uint8Array[] = [];
  #removed = false;

  get removed(): boolean {
    return this.#removed;
  }

  get count(): number {
    return this.#chunks.length;
  }

  async append(chunk: Uint8Array): Promise<void> {
    this.#chunks.push(Buffer.from(chunk));
  }

  async read(at: number): Promise<Uint8Array> {
    const chunk = this.#chunks[at];
    invariant(chunk !== undefined, `invalid chunk number ${at} of ${this.#chunks.length}`);
    bodyOfChunk(chunk, at);
    return Buffer.from(chunk);
  }

  async settled(): Promise<void> {}

  close(): void {}

  remove(): void {
    this.#chunks = [];
    this.#removed = true;
  }
}
