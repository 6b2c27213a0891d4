import {
  type DisterError,
  decodeMembership,
  isDisterError,
  type LogPosition,
  type Membership,
  type OutgoingSnapshot,
  type SnapshotContent,
} from "@dister/types";
import { MEMORY_PATH } from "../sqlite/database.ts";
import { outgoingPath, removeFile } from "../sqlite/database-file.ts";
import { PieceFile } from "./chunk-file.ts";
import { type Announced, MemoryPieces, type Pieces } from "./chunk-list.ts";
import { refusal } from "./chunks.ts";
import { headOf } from "./incoming.ts";
import type { StoreSnapshotSource } from "./source.ts";

/**
 * A snapshot that is ready to send. The database is read only while the snapshot is built, so a slow receiver blocks
 * neither the write-ahead log nor checkpoints.
 */
export class OutgoingSnapshotFile implements OutgoingSnapshot {
  readonly position: LogPosition;
  readonly membership: Membership;
  readonly content: SnapshotContent;
  readonly #pieces: Pieces;
  #removed = false;

  private constructor(announced: Required<Announced>, pieces: Pieces) {
    this.position = announced.position;
    this.membership = announced.membership;
    this.content = announced.content!;
    this.#pieces = pieces;
  }

  /**
   * Writes a snapshot to its own file, or to memory for an in-memory state.
   * @throws DisterError `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`, `DISTER_ERR_SNAPSHOT` if the source was closed; the
   *   file is then removed.
   */
  static async build(path: string, source: StoreSnapshotSource): Promise<OutgoingSnapshotFile> {
    const file = path === MEMORY_PATH ? undefined : await PieceFile.create(outgoingPath(path));
    const pieces = file ?? new MemoryPieces();
    try {
      let byteCount = 0;
      for await (const piece of source.chunks) {
        await pieces.append(piece);
        byteCount += piece.length;
      }
      const content = { digest: source.digest!, pieceCount: pieces.count, byteCount };
      const announced = { position: source.position, membership: source.membership, content };
      // The head is written last, so a file with a head is complete.
      await file?.writeHead(headOf(announced));
      return new OutgoingSnapshotFile(announced, pieces);
    } catch (error) {
      pieces.remove();
      throw error;
    }
  }

  /** Loads the snapshot of an earlier process. Removes it if it is incomplete or newer than the state. */
  static async adopt(path: string, applied: LogPosition): Promise<OutgoingSnapshotFile | undefined> {
    if (path === MEMORY_PATH) return undefined;
    const found = await PieceFile.open(outgoingPath(path));
    const announced = found && announcedBy(found.head);
    if (found !== undefined && announced !== undefined && announced.position.index <= applied.index) {
      found.file.expect(announced.content.pieceCount);
      return new OutgoingSnapshotFile(announced, found.file);
    }
    found?.file.close();
    removeFile(outgoingPath(path));
    return undefined;
  }

  async *piecesFrom(first: number): AsyncGenerator<Uint8Array> {
    for (let at = first; at < this.content.pieceCount; at++) {
      this.#assertAvailable();
      yield await this.#read(at);
    }
  }

  close(): void {
    this.#removed = true;
    this.#pieces.close();
  }

  remove(): void {
    if (this.#removed) return;
    this.#removed = true;
    this.#pieces.remove();
  }

  /** True if the snapshot is no longer available. */
  get removed(): boolean {
    return this.#removed;
  }

  async #read(at: number): Promise<Uint8Array> {
    try {
      return await this.#pieces.read(at);
    } catch (error) {
      this.#assertAvailable();
      // Remove an unreadable file, so that the next request builds a new snapshot.
      this.remove();
      throw refusal(`read failed: ${isDisterError(error) ? error.message : "disk error"}`);
    }
  }

  #assertAvailable(): void {
    if (this.#removed) throw discarded();
  }
}

function discarded(): DisterError {
  return refusal("discarded during the transfer");
}

function announcedBy(head: string): (Required<Announced> & { content: SnapshotContent }) | undefined {
  try {
    const { v, index, term, membership, digest, pieceCount, byteCount } = JSON.parse(head);
    const numbers = [index, term, pieceCount, byteCount];
    if (v !== 1 || !numbers.every((number) => Number.isSafeInteger(number) && number >= 0)) return undefined;
    if (typeof digest !== "string" || !/^[0-9a-f]{64}$/.test(digest)) return undefined;
    const content = { digest, pieceCount, byteCount };
    return { position: { index, term }, membership: decodeMembership(Buffer.from(membership)), content };
  } catch {
    return undefined;
  }
}
