import type { Logger } from "@dister/types";
import { membershipJson } from "../core/state-head.ts";
import { MEMORY_PATH } from "../sqlite/database.ts";
import { incomingPiecesPath, removeFile } from "../sqlite/database-file.ts";
import { PieceFile } from "./chunk-file.ts";
import { type Announced, MemoryPieces, type Pieces } from "./chunk-list.ts";

/** Received chunks, and the head that identifies their snapshot. */
interface StoredChunks {
  readonly head: string;
  readonly pieces: Pieces;
}

/** Chunks of the current or last incoming snapshot. Chunks in a file survive the process. */
export class IncomingPieces {
  readonly #path: string;
  readonly #logger: Logger;
  #stored: StoredChunks | undefined;

  constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  /** Loads the chunks that an earlier process has received, unless the state is already newer. */
  async adopt(appliedIndex: number): Promise<void> {
    if (this.#path === MEMORY_PATH) return;
    const path = incomingPiecesPath(this.#path);
    const found = await PieceFile.open(path);
    const head = found && readHead(found.head);
    if (found === undefined || head === undefined || head.index <= appliedIndex) {
      found?.file.close();
      removeFile(path);
      return;
    }
    await found.file.countSound(head.pieceCount);
    this.#stored = { head: found.head, pieces: found.file };
    this.#logger.info("partial snapshot found", { index: head.index, pieces: found.file.count });
  }

  /** Returns the existing chunks of a snapshot, or an empty list. Removes those of another snapshot. */
  async of(announced: Announced): Promise<Pieces> {
    await this.#stored?.pieces.settled();
    const head = headOf(announced);
    const stored = this.#stored?.pieces.removed === true ? undefined : this.#stored;
    if (stored !== undefined && stored.head === head && announced.content !== undefined) return stored.pieces;
    if (stored !== undefined && stored.pieces.count > 0) {
      this.#logger.info("partial snapshot discarded", { pieces: stored.pieces.count });
    }
    this.remove();
    const pieces = await this.#make(head);
    this.#stored = { head, pieces };
    return pieces;
  }

  /** Removes the chunks if the state has reached their position without them. */
  removeUpTo(appliedIndex: number): void {
    const head = this.#stored && readHead(this.#stored.head);
    if (head !== undefined && head.index <= appliedIndex) this.remove();
  }

  remove(): void {
    this.#stored?.pieces.remove();
    this.#stored = undefined;
  }

  close(): void {
    this.#stored?.pieces.close();
  }

  async #make(head: string): Promise<Pieces> {
    if (this.#path === MEMORY_PATH) return new MemoryPieces();
    const file = await PieceFile.create(incomingPiecesPath(this.#path));
    await file.writeHead(head);
    return file;
  }
}

/** Encodes the head of a file with chunks. */
export function headOf({ position, membership, content }: Announced): string {
  const { index, term } = position;
  return JSON.stringify({ v: 1, index, term, membership: membershipJson(membership), ...content });
}

/** Decodes the fields of a head that are required before the chunks are read; undefined for an invalid head. */
export function readHead(text: string): { index: number; pieceCount: number } | undefined {
  let head: { v?: unknown; index?: unknown; pieceCount?: unknown } | null;
  try {
    head = JSON.parse(text);
  } catch {
    return undefined;
  }
  const [index, pieceCount] = [Number(head?.index), Number(head?.pieceCount)];
  return head?.v === 1 && Number.isSafeInteger(index) && Number.isSafeInteger(pieceCount)
    ? { index, pieceCount }
    : undefined;
}
