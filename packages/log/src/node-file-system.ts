import {
  close,
  closeSync,
  existsSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  statSync,
  unlinkSync,
  writeSync,
} from "node:fs";
import { DisterError, type FileHandle, type FileSystem } from "@dister/types";
import { takeLock } from "./process-lock.ts";

const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;
const FLAGS = { create: "wx+", write: "r+", read: "r" } as const;
/** The space of a removed file of this size becomes free a moment later. */
const LARGE_FILE_BYTES = 32 * 1024 * 1024;

/** The local disk. Only the owner can read the files. */
export class NodeFileSystem implements FileSystem {
  readonly #takeLock: (path: string) => () => void;

  /**
   * @param lock - locks a file and returns the function that unlocks it. The default identifies the owner by process id, so it
   *   does not work between containers.
   */
  constructor(lock: (path: string) => () => void = takeLock) {
    this.#takeLock = lock;
  }

  makeDirectory(path: string): void {
    attempt("makeDirectory", path, () => mkdirSync(path, { recursive: true, mode: FOLDER_MODE }));
  }

  list(path: string): string[] {
    return attempt("list", path, () => readdirSync(path).sort());
  }

  exists(path: string): boolean {
    return existsSync(path);
  }

  open(path: string, mode: "create" | "write" | "read"): FileHandle {
    const descriptor = attempt("open", path, () => openSync(path, FLAGS[mode], FILE_MODE));
    return new NodeFileHandle(path, descriptor);
  }

  remove(path: string): void {
    holdIfLarge(path);
    attempt("remove", path, () => unlinkSync(path));
  }

  rename(from: string, to: string): void {
    attempt("rename", from, () => renameSync(from, to));
  }

  syncDirectory(path: string): void {
    attempt("syncDirectory", path, () => {
      const descriptor = openSync(path, "r");
      try {
        fsyncSync(descriptor);
      } finally {
        closeSync(descriptor);
      }
    });
  }

  lock(path: string): () => void {
    return attempt("lock", path, () => this.#takeLock(path));
  }
}

class NodeFileHandle implements FileHandle {
  readonly path: string;
  readonly #descriptor: number;
  #isOpen = true;

  constructor(path: string, descriptor: number) {
    this.path = path;
    this.#descriptor = descriptor;
  }

  size(): number {
    return this.#attempt("stat", () => fstatSync(this.#descriptor).size);
  }

  writeAt(buffers: readonly Uint8Array[], position: number): void {
    this.#attempt("write", () => {
      for (const buffer of buffers) position += writeAll(this.#descriptor, buffer, position);
    });
  }

  readAt(target: Uint8Array, position: number): number {
    return this.#attempt("read", () => {
      let done = 0;
      while (done < target.length) {
        const count = readSync(this.#descriptor, target, done, target.length - done, position + done);
        if (count === 0) break;
        done += count;
      }
      return done;
    });
  }

  truncate(size: number): void {
    this.#attempt("truncate", () => ftruncateSync(this.#descriptor, size));
  }

  datasync(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#attempt("sync", () => {
        fdatasync(this.#descriptor, (error) => {
          if (error === null) resolve();
          else reject(diskError("sync", this.path, error));
        });
      });
    });
  }

  datasyncNow(): void {
    this.#attempt("sync", () => fdatasyncSync(this.#descriptor));
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    closeSync(this.#descriptor);
  }

  #attempt<T>(operation: string, run: () => T): T {
    // The number of a closed descriptor may belong to another file already.
    if (!this.#isOpen) {
      throw new DisterError("DISTER_ERR_DISK", { operation, path: this.path, reason: "the file is closed" });
    }
    return attempt(operation, this.path, run);
  }
}

/**
 * Keeps a large file open during this turn. Its last `close` frees it, in another thread: 256 MiB would stop the event loop for
 * 150 ms.
 */
function holdIfLarge(path: string): void {
  try {
    if (statSync(path).size < LARGE_FILE_BYTES) return;
    const descriptor = openSync(path, "r");
    setImmediate(() => close(descriptor, () => {}));
  } catch {
    // The removal reports its own errors, and works without a free descriptor.
  }
}

/** Repeats the system call until all bytes are written. */
function writeAll(descriptor: number, buffer: Uint8Array, position: number): number {
  let done = 0;
  while (done < buffer.length) done += writeSync(descriptor, buffer, done, buffer.length - done, position + done);
  return done;
}

function attempt<T>(operation: string, path: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw diskError(operation, path, error);
  }
}

function diskError(operation: string, path: string, error: unknown): Error {
  if (error instanceof DisterError) return error;
  const code = error instanceof Error && "code" in error ? String(error.code) : String(error);
  if (code === "ENOSPC" || code === "EDQUOT")
    return new DisterError("DISTER_ERR_DISK_FULL", { path }, { cause: error });
  return new DisterError("DISTER_ERR_DISK", { operation, path, reason: code }, { cause: error });
}
