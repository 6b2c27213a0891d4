import {
  closeSync,
  existsSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncate,
  ftruncateSync,
  mkdirSync,
  open,
  openSync,
  promises,
  readdirSync,
  readSync,
  renameSync,
  unlinkSync,
  write,
  writeSync,
} from "node:fs";
import { promisify } from "node:util";
import {
  type BackgroundFiles,
  DisterError,
  diskError,
  type FileHandle,
  type FilePart,
  type FileSystem,
  invariant,
} from "@dister/types";
import { takeLock } from "./process-lock.ts";
import { WriteThread } from "./write-thread.ts";

const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;
const FLAGS = { create: "wx+", write: "r+", read: "r" } as const;

const openAsync = promisify(open);
const writeAsync = promisify(write);
const truncateAsync = promisify(ftruncate);
const fdatasyncAsync = promisify(fdatasync);

/** The asynchronous file operations. They run in the thread pool of Node.js, except that each durable writer has its own thread. */
const BACKGROUND: BackgroundFiles = {
  open: (path, mode) =>
    attemptAsync("open", path, async () => new NodeFileHandle(path, await openAsync(path, FLAGS[mode], FILE_MODE))),
  write: (file, parts) => ownHandle(file).write(parts),
  durableWriter() {
    const thread = new WriteThread();
    return {
      write: (file, parts) => ownHandle(file).inBackground("write", (descriptor) => thread.write(descriptor, parts)),
      close: () => thread.close(),
    };
  },
  truncate: (file, size) => ownHandle(file).inBackground("truncate", (descriptor) => truncateAsync(descriptor, size)),
  remove: (path) => attemptAsync("remove", path, () => promises.unlink(path)),
  rename: (from, to) => attemptAsync("rename", from, () => promises.rename(from, to)),
  syncDirectory: (path) =>
    attemptAsync("syncDirectory", path, async () => {
      const directory = await promises.open(path, "r");
      try {
        await directory.sync();
      } finally {
        await directory.close();
      }
    }),
};

/** The local disk. Only the owner can read the files. */
export class NodeFileSystem implements FileSystem {
  readonly background: BackgroundFiles = BACKGROUND;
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

  async write(parts: readonly FilePart[]): Promise<void> {
    const writes = parts.map(([position, bytes]) =>
      this.inBackground("write", async (descriptor) => {
        for (let done = 0; done < bytes.length; ) {
          done += (await writeAsync(descriptor, bytes, done, bytes.length - done, position + done)).bytesWritten;
        }
      }),
    );
    // Wait for all writes even if one fails, because the caller may then close the file.
    for (const result of await Promise.allSettled(writes)) if (result.status === "rejected") throw result.reason;
  }

  datasync(): Promise<void> {
    return this.inBackground("sync", fdatasyncAsync);
  }

  inBackground(operation: string, run: (descriptor: number) => Promise<void>): Promise<void> {
    return attemptAsync(operation, this.path, () => this.#attempt(operation, () => run(this.#descriptor)));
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

function ownHandle(file: FileHandle): NodeFileHandle {
  invariant(file instanceof NodeFileHandle, "a file is used with the file system that opened it");
  return file;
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
    throw error instanceof DisterError ? error : diskError(operation, path, error);
  }
}

async function attemptAsync<T>(operation: string, path: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    throw error instanceof DisterError ? error : diskError(operation, path, error);
  }
}
