/**
 * The file in which a simple state machine keeps a snapshot:
 *
 *     SHA-256 of all that follows, 32 bytes | header, one line of JSON | state, as `snapshot()` returned it
 */
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { DisterError, type FileSystem, type LogPosition, type Membership } from "@dister/types";
import { assertNotNewer } from "@dister/types/internal";
import { draftOf, replaceDurably } from "./durable-file.ts";

const FORMAT_VERSION = 1;
const CHECKSUM_BYTES = 32;

/**
 * The serialized state of an application, with the log position and membership that Raft needs to continue from it after a
 * restart.
 */
export interface Snapshot {
  /** The last entry that the state includes. */
  readonly position: LogPosition;
  readonly membership: Membership | undefined;
  /** Position of the last snapshot that came from a leader. */
  readonly restoredFrom: LogPosition;
  readonly state: Uint8Array;
}

/** Where the snapshot lies, and the id of the node to which it belongs. */
export interface SnapshotPlace {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly owner?: string;
}

/** Loads and replaces one snapshot file of a directory. Only one `save` may run at a time. */
export class SnapshotFile {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #owner: string | undefined;

  /** Creates the directory if it is missing. */
  constructor({ fileSystem, directory, owner }: SnapshotPlace, name = "snapshot") {
    this.#owner = owner;
    this.#fileSystem = fileSystem;
    this.#path = join(directory, name);
    makeDurableDirectory(fileSystem, directory);
    // An earlier process may have ended between the rename of a snapshot and this sync.
    fileSystem.syncDirectory(directory);
  }

  /**
   * Returns the saved snapshot, or undefined if there is none yet.
   * @param advice - the end of the message for a damaged file.
   * @throws DisterError `DISTER_ERR_DAMAGED`, `DISTER_ERR_IDENTITY`, `DISTER_ERR_NEWER`, `DISTER_ERR_DISK`.
   */
  load(advice = ""): Snapshot | undefined {
    if (!this.#fileSystem.exists(this.#path)) return undefined;
    const bytes = this.#read();
    const body = bytes.subarray(CHECKSUM_BYTES);
    if (!checksumOf(body).equals(bytes.subarray(0, CHECKSUM_BYTES))) {
      throw new DisterError("DISTER_ERR_DAMAGED", { path: this.#path, reason: `its checksum does not match${advice}` });
    }
    const headerEnd = body.indexOf("\n");
    const { version, owner, ...header } = JSON.parse(body.toString("utf8", 0, headerEnd));
    assertNotNewer(this.#path, { got: version, supported: FORMAT_VERSION });
    if (owner !== this.#owner) {
      throw new DisterError("DISTER_ERR_IDENTITY", {
        reason: `${this.#path} belongs to node ${owner}, not ${this.#owner}`,
      });
    }
    return { ...header, state: body.subarray(headerEnd + 1) };
  }

  /**
   * Resolves when the snapshot survives a power loss. Until then, a power loss leaves either this or the previous snapshot.
   * @throws DisterError `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`.
   */
  async save({ state, ...header }: Snapshot): Promise<void> {
    const body = Buffer.concat([
      Buffer.from(`${JSON.stringify({ version: FORMAT_VERSION, owner: this.#owner, ...header })}\n`),
      state,
    ]);
    await replaceDurably(this.#fileSystem, this.#path, [
      [0, checksumOf(body)],
      [CHECKSUM_BYTES, body],
    ]);
  }

  /** Removes the file, and what an unfinished `save` has left. A power loss may bring them back. */
  async remove(): Promise<void> {
    for (const path of [this.#path, draftOf(this.#path)]) {
      if (this.#fileSystem.exists(path)) await this.#fileSystem.background.remove(path);
    }
  }

  #read(): Buffer {
    const file = this.#fileSystem.open(this.#path, "read");
    try {
      const bytes = Buffer.alloc(file.size());
      file.readAt(bytes, 0);
      return bytes;
    } finally {
      file.close();
    }
  }
}

/** Returns the SHA-256 of the bytes. */
export function checksumOf(bytes: Uint8Array): Buffer {
  return createHash("sha256").update(bytes).digest();
}

/** Creates a directory and its missing parents so that they survive a power loss. */
export function makeDurableDirectory(fileSystem: FileSystem, directory: string): void {
  const parent = dirname(directory);
  if (!fileSystem.exists(parent)) makeDurableDirectory(fileSystem, parent);
  fileSystem.makeDirectory(directory);
  fileSystem.syncDirectory(parent);
}
