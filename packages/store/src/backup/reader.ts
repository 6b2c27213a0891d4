import { createHash } from "node:crypto";
import { LIMITS, type Membership } from "@dister/types";
import { BACKUP, type BackupHead } from "@dister/types/internal";
import { snapshotError } from "../snapshot/chunks.ts";
import { backupHeadLength, decodeBackupHead } from "./head.ts";

/** Parts of a backup, in this order: one head, its chunks, one end. */
type BackupPart =
  | { readonly type: "head"; readonly head: BackupHead; readonly membership: Membership }
  | { readonly type: "chunk"; readonly chunk: Uint8Array; readonly offset: number }
  | { readonly type: "end"; readonly bytes: number; readonly sha256: string };

const LENGTH_BYTES = 4;

/**
 * Parses a backup file that arrives in pieces of any size. Verifies the head, the lengths, the counts in the end marker, and the
 * checksum of the file. The snapshot reader verifies the content of the chunks.
 */
export class BackupReader {
  readonly #hash = createHash("sha256");
  /** What is expected next: the head, then chunks up to the end marker, and then nothing more (`over`). */
  #stage: BackupPart["type"] | "over" = "head";
  /** The bytes that were received but are not parsed yet. */
  #rest: Buffer = Buffer.alloc(0);
  /** Number of bytes parsed so far. */
  #offset = 0;
  #chunks = 0;

  /**
   * Returns the parts that these bytes complete. The bytes can be reused after the iteration.
   * @throws DisterError `DISTER_ERR_SNAPSHOT`; the reader is then unusable.
   */
  *push(bytes: Uint8Array): Generator<BackupPart> {
    this.#rest = Buffer.concat([this.#rest, bytes]);
    for (let part = this.#next(); part !== undefined; part = this.#next()) yield part;
  }

  /** Checks that the whole backup file has been read. @throws DisterError `DISTER_ERR_SNAPSHOT` if its end marker is missing. */
  finish(): void {
    if (this.#stage === "over") return;
    const bytes = this.#offset + this.#rest.length;
    throw snapshotError(bytes === 0 ? "empty file" : `incomplete: it ends at byte ${bytes}`);
  }

  #next(): BackupPart | undefined {
    if (this.#stage === "head") return this.#head();
    if (this.#stage === "over") {
      if (this.#rest.length > 0) throw snapshotError(`unexpected bytes after its end at byte ${this.#offset}`);
      return undefined;
    }
    if (this.#rest.length < LENGTH_BYTES) return undefined;
    const length = this.#rest.readUInt32BE(0);
    if (length === 0) return this.#end();
    if (length > LIMITS.snapshotChunkBytes) {
      throw snapshotError(`damaged at byte ${this.#offset}: invalid chunk length ${length}`);
    }
    if (this.#rest.length < LENGTH_BYTES + length) return undefined;
    const offset = this.#offset;
    const chunk = this.#take(LENGTH_BYTES + length).subarray(LENGTH_BYTES);
    this.#chunks++;
    return { type: "chunk", chunk, offset };
  }

  #head(): BackupPart | undefined {
    const length = backupHeadLength(this.#rest);
    if (length === undefined || this.#rest.length < length) return undefined;
    this.#stage = "chunk";
    return { type: "head", ...decodeBackupHead(this.#take(length)) };
  }

  #end(): BackupPart | undefined {
    if (this.#rest.length < BACKUP.endBytes) return undefined;
    const offset = this.#offset;
    const end = this.#take(BACKUP.endBytes - BACKUP.hashBytes);
    const hash = this.#hash.copy().digest();
    const found = this.#take(BACKUP.hashBytes);
    const chunks = end.readUInt32BE(LENGTH_BYTES);
    const bytes = Number(end.readBigUInt64BE(2 * LENGTH_BYTES));
    if (chunks !== this.#chunks || bytes !== this.#offset) {
      const counted = `${this.#chunks} chunks and ${this.#offset} bytes`;
      throw snapshotError(`damaged at byte ${offset}: got ${counted}, expected ${chunks} chunks and ${bytes} bytes`);
    }
    if (!hash.equals(found)) throw snapshotError("damaged: wrong checksum of the file");
    this.#stage = "over";
    return { type: "end", bytes, sha256: found.toString("hex") };
  }

  #take(length: number): Buffer {
    const taken = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    this.#offset += length;
    this.#hash.update(taken);
    return taken;
  }
}
