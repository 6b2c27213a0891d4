import type { FileHandle, FileSystem } from "@dister/types";
import { invariant } from "@dister/types/internal";
import type { FileHeader } from "../format/file-header.ts";
import { ITEM_BYTES } from "../format/item.ts";
import type { TermRuns } from "../format/term-runs.ts";

/** Zeros are written in pieces of this size, so that no single write delays a batch for long. */
const PIECE_BYTES = 1024 * 1024;
/** The index area is filled with zeros in pieces of this many bytes. */
const ITEMS_PIECE_BYTES = 256 * 1024;
const ZEROS = new Uint8Array(PIECE_BYTES);

/**
 * The byte offsets up to which a file must be allocated, with content or zeros: `end` in the data area, and `itemsEnd` in the
 * index area.
 */
export interface Space {
  readonly end: number;
  readonly itemsEnd: number;
}

/**
 * One file of the log, on disk or planned. `lastIndex` and `end` include pending writes. Only the writer uses `writtenEnd`
 * and `chain`.
 *
 * ```
 *  0             itemsFilled      dataOffset          writtenEnd    end        filledEnd
 *  | items, zeros   | perhaps a hole | header, records    | pending   | zeros    |
 * ```
 */
export class LogFile {
  readonly header: FileHeader;
  /** The path of the log file. While the file is being created, this is a temporary name. */
  path: string;
  /** Index of the last entry; `baseIndex - 1` for none. */
  lastIndex: number;
  /** The offset at which the next record will be planned, after all pending writes. */
  end: number;
  /** The offset up to which records have been written to the file. */
  writtenEnd: number;
  /** CRC of the last written record. */
  chain = 0;
  /** The byte offset up to which the file is preallocated with zeros, after the end of its records (`end`). */
  filledEnd = 0;
  /** The byte offset up to which the file's index area is preallocated with zeros. */
  itemsFilled = 0;
  /** The terms of the file's entries. For an older file, they are undefined until they are first needed. */
  terms: TermRuns | undefined;
  /**
   * An in-memory replacement for the file's index of entries, rebuilt from the records. It is set only if the index on disk is
   * damaged.
   */
  rebuiltItems: Uint8Array | undefined;
  /** Number of pending writes to this file. The file is kept open while this is above 0. */
  pins = 0;
  #handle: FileHandle | undefined;
  #writable = false;

  constructor(path: string, header: FileHeader, at: { lastIndex: number; end: number }) {
    this.path = path;
    this.header = header;
    this.lastIndex = at.lastIndex;
    this.end = at.end;
    this.writtenEnd = at.end;
  }

  get baseIndex(): number {
    return this.header.baseIndex;
  }

  get isOpen(): boolean {
    return this.#handle !== undefined;
  }

  /** Takes over an open file. */
  adopt(handle: FileHandle): void {
    this.close();
    this.#handle = handle;
    this.#writable = true;
  }

  readable(fileSystem: FileSystem): FileHandle {
    this.#handle ??= fileSystem.open(this.path, "read");
    return this.#handle;
  }

  writable(fileSystem: FileSystem): FileHandle {
    if (this.#handle === undefined || !this.#writable) this.adopt(fileSystem.open(this.path, "write"));
    return this.#handle!;
  }

  close(): void {
    this.#handle?.close();
    this.#handle = undefined;
    this.#writable = false;
  }

  /**
   * Initializes `itemsFilled` and `filledEnd` for an existing file of this size, which has only zeros after its last record and
   * item.
   */
  measure(size: number): void {
    const items = (this.lastIndex - this.baseIndex + 1) * ITEM_BYTES;
    this.itemsFilled = Math.min(Math.ceil(items / 4096) * 4096, this.header.dataOffset);
    this.filledEnd = Math.max(size, this.end);
  }

  /**
   * Reserves disk space for the records up to the offset `end`, and for the index items of the entries up to `lastIndex`, so that
   * a full disk cannot leave a batch of entries half written.
   * @throws DisterError `DISTER_ERR_DISK_FULL`; zeros that were written stay, which is harmless.
   */
  async reserve(fileSystem: FileSystem, { end, lastIndex }: { end: number; lastIndex: number }): Promise<void> {
    const blocks = Math.ceil((end - this.filledEnd) / 4096);
    const space = { end: this.filledEnd + blocks * 4096, itemsEnd: (lastIndex - this.baseIndex + 1) * ITEM_BYTES };
    while (this.lacks(space)) await this.fillPiece(fileSystem, space);
  }

  /** Returns the space to preallocate: the data area up to `end`, and the index area somewhat beyond the last item. */
  spaceAhead(end: number): Space {
    return { end, itemsEnd: (this.lastIndex - this.baseIndex + 1) * ITEM_BYTES + ITEMS_PIECE_BYTES / 2 };
  }

  lacks(space: Space): boolean {
    return this.#lacksItems(space) || this.filledEnd < space.end;
  }

  /** Preallocates the next piece of `space` in the file by writing zeros. The zeros are durable after the next sync. */
  async fillPiece(fileSystem: FileSystem, space: Space): Promise<void> {
    invariant(this.filledEnd >= this.writtenEnd, "zeros are written after every record");
    const isItems = this.#lacksItems(space);
    const [position, bytes] = isItems
      ? [this.itemsFilled, Math.min(ITEMS_PIECE_BYTES, this.header.dataOffset - this.itemsFilled)]
      : [this.filledEnd, Math.min(PIECE_BYTES, space.end - this.filledEnd)];
    await fileSystem.background.write(this.writable(fileSystem), [[position, ZEROS.subarray(0, bytes)]]);
    if (isItems) this.itemsFilled += bytes;
    else this.filledEnd += bytes;
  }

  #lacksItems({ itemsEnd }: Space): boolean {
    return this.itemsFilled < Math.min(itemsEnd, this.header.dataOffset);
  }
}
