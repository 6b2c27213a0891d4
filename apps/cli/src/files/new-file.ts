import { type FileHandle, link, lstat, open, rename, unlink } from "node:fs/promises";
import { dirname } from "node:path";
import { DisterError } from "@dister/types";
import { diskError, syncDirectory } from "@dister/types/internal/files";

/** Only the owner can read the file, because a backup contains the passwords of services. */
const FILE_MODE = 0o600;
/** Errors of file systems without hard links. */
const NO_LINKS = new Set(["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"]);

/**
 * Writes a file atomically. The data goes to a temporary name in the same directory, and `finish` gives the file its final name once
 * it is complete and durable. After a failure, call `abandon` to remove the temporary file.
 */
export class NewFile {
  readonly #path: string;
  readonly #draft: string;
  readonly #force: boolean;
  readonly #handle: FileHandle;
  #bytes = 0;

  /**
   * @param options.force - replace an existing file.
   * @throws DisterError `DISTER_ERR_INVALID` if the name is in use, `DISTER_ERR_DISK`.
   */
  static async create(path: string, { force }: { force: boolean }): Promise<NewFile> {
    await assertFree(path, force);
    const draft = `${path}.${process.pid}.part`;
    const handle = await guard("make", draft, () => open(draft, "wx", FILE_MODE));
    return new NewFile({ path, draft, force, handle });
  }

  private constructor(parts: { path: string; draft: string; force: boolean; handle: FileHandle }) {
    this.#path = parts.path;
    this.#draft = parts.draft;
    this.#force = parts.force;
    this.#handle = parts.handle;
  }

  /** Bytes written so far. */
  get bytes(): number {
    return this.#bytes;
  }

  async write(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length;) {
      const { bytesWritten } = await guard("write", this.#draft, () => this.#handle.write(chunk, at));
      at += bytesWritten;
      this.#bytes += bytesWritten;
    }
  }

  /** Makes the file durable and gives it its name. */
  async finish(): Promise<void> {
    await guard("sync", this.#draft, () => this.#handle.sync());
    await guard("close", this.#draft, () => this.#handle.close());
    await this.#name();
    await guard("sync", dirname(this.#path), () => syncDirectory(dirname(this.#path)));
  }

  /** Removes the temporary file. Never rejects, so that the caller can report the first error. */
  async abandon(): Promise<void> {
    await this.#handle.close().catch(() => undefined);
    await unlink(this.#draft).catch(() => undefined);
  }

  async #name(): Promise<void> {
    if (this.#force) return guard("name", this.#path, () => rename(this.#draft, this.#path));
    // A hard link, unlike a rename, never replaces a file that was created in the meantime.
    try {
      await link(this.#draft, this.#path);
    } catch (error) {
      const code = String((error as NodeJS.ErrnoException).code);
      if (code === "EEXIST") throw exists(this.#path);
      if (!NO_LINKS.has(code)) throw diskError("name", this.#path, error);
      await assertFree(this.#path, false);
      return guard("name", this.#path, () => rename(this.#draft, this.#path));
    }
    await guard("remove", this.#draft, () => unlink(this.#draft));
  }
}

async function assertFree(path: string, force: boolean): Promise<void> {
  const found = await lstat(path).catch(() => undefined);
  if (found === undefined || (force && found.isFile())) return;
  if (!force) throw exists(path);
  throw new DisterError(
    "DISTER_ERR_INVALID",
    { field: path, got: "something else", allowed: "a regular file" },
    { message: `${path} exists and is not a regular file. Choose another name` },
  );
}

function exists(path: string): DisterError {
  return new DisterError(
    "DISTER_ERR_INVALID",
    {
      field: path,
      got: "an existing file",
      allowed: "a new name, or --force",
    },
    { message: `${path} already exists. Choose another name, or add --force to overwrite it` },
  );
}

async function guard<T>(operation: string, path: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    throw diskError(operation, path, error);
  }
}
