import { createHash } from "node:crypto";
import { DisterError } from "@dister/types";
import { assertFormat, BACKUP, type BackupHead } from "@dister/types/internal";
import { BackupHeadSchema } from "@dister/types/internal/schemas";

/**
 * Verifies the header and the checksum of a backup file while it is transferred. The records in the file are not decoded;
 * `dister snapshot inspect` does that.
 */
export class BackupCheck {
  readonly #hash = createHash("sha256");
  /** The last bytes received so far. They are not hashed yet, because they are the checksum if the backup ends here. */
  #tail: Buffer = Buffer.alloc(0);
  /** The first bytes of the backup, collected until the head is complete; undefined afterward. */
  #beginning: Buffer | undefined = Buffer.alloc(0);
  #head: BackupHead | undefined;

  /**
   * Adds the next bytes of the backup file to the verification.
   * @throws DisterError `DISTER_ERR_SNAPSHOT` if the file is not a backup; `DISTER_ERR_NEWER` if it has the
   * format of another release.
   */
  add(chunk: Uint8Array): void {
    const bytes = Buffer.concat([this.#tail, chunk]);
    const end = Math.max(0, bytes.length - BACKUP.hashBytes);
    this.#hash.update(bytes.subarray(0, end));
    this.#tail = bytes.subarray(end);
    if (this.#beginning !== undefined) this.#readHead(Buffer.concat([this.#beginning, chunk]));
  }

  /** @throws DisterError `DISTER_ERR_SNAPSHOT` if the backup is incomplete or damaged. */
  finish(): { readonly head: BackupHead; readonly sha256: string } {
    const sha256 = this.#tail.toString("hex");
    if (this.#head === undefined || this.#hash.digest("hex") !== sha256) {
      throw snapshotError("it is incomplete or damaged");
    }
    return { head: this.#head, sha256 };
  }

  #readHead(bytes: Buffer): void {
    this.#beginning = bytes;
    if (bytes.length < BACKUP.fixedBytes) return;
    if (bytes.toString("latin1", 0, BACKUP.magic.length) !== BACKUP.magic)
      throw snapshotError("it is not a dister backup");
    const format = bytes.readUInt32BE(8);
    assertFormat("the format of the backup", { got: format, supported: BACKUP.format });
    const length = bytes.readUInt32BE(12);
    if (length > BACKUP.headBytesMax) throw snapshotError("its header is damaged");
    if (bytes.length < BACKUP.fixedBytes + length) return;
    this.#beginning = undefined;
    this.#head = parseHead(bytes.toString("utf8", BACKUP.fixedBytes, BACKUP.fixedBytes + length));
  }
}

function parseHead(text: string): BackupHead {
  try {
    return BackupHeadSchema.parse(JSON.parse(text));
  } catch {
    throw snapshotError("its header is damaged");
  }
}

function snapshotError(reason: string): DisterError {
  return new DisterError("DISTER_ERR_SNAPSHOT", { reason });
}
