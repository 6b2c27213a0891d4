import {
  closeSync,
  existsSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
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
  type DurableWriter,
  type FileHandle,
  type FilePart,
  type FileSystem,
} from "@dister/types";
import {
  checkArray,
  checkBytes,
  checkFields,
  checkFunction,
  checkInteger,
  checkNoSurplus,
  checkOneOf,
  checkString,
  invalidArgument,
} from "@dister/types/internal/arguments";
import { diskError, syncDirectory, syncDirectoryNow } from "@dister/types/internal/files";
import { systemClock } from "@dister/types/system";
import { takeLock } from "./process-lock.ts";
import { ThreadOnDemand } from "./thread-on-demand.ts";
import { WriteThread } from "./write-thread.ts";

const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;
const FLAGS = { create: "wx+", write: "r+", read: "r" } as const;

const openAsync = promisify(open);
const writeAsync = promisify(write);
const truncateAsync = promisify(ftruncate);
const fdatasyncAsync = promisify(fdatasync);

/** The asynchronous file operations. They run in the thread pool of Node.js, except that a busy durable writer has its own thread. */
const BACKGROUND: BackgroundFiles = {
  open: (path, mode) =>
    attemptAsync("open", path, async () => new NodeFileHandle(path, await openAsync(path, flagsOf(mode), FILE_MODE))),
  write: async (file, parts) => ownHandle(file).write(checkedParts(parts)),
  durableWriter: () => new NodeDurableWriter(),
  async truncate(file, size) {
    checkInteger("size", size);
    await ownHandle(file).inBackground("truncate", (descriptor) => truncateAsync(descriptor, size));
  },
  remove: (path) => attemptAsync("remove", path, () => promises.unlink(path)),
  async rename(from, to) {
    checkString("to", to);
    await attemptAsync("rename", from, () => promises.rename(from, to));
  },
  syncDirectory: (path) => attemptAsync("syncDirectory", path, () => syncDirectory(path)),
};

/** The local disk. Only the owner can read the files. */
export class NodeFileSystem implements FileSystem {
  readonly background: BackgroundFiles = BACKGROUND;
  readonly #takeLock: (path: string) => () => void;

  /**
   * @param options.lock - locks a file and returns the function that unlocks it. The default takes a lock of the kernel.
   */
  constructor(options: { readonly lock?: (path: string) => () => void } = {}, ...surplus: undefined[]) {
    checkNoSurplus(surplus);
    checkFields("options", options, ["lock"]);
    const { lock = takeLock } = options;
    checkFunction("options.lock", lock);
    this.#takeLock = lock;
  }

  makeDirectory(path: string): void {
    attempt("makeDirectory", path, () => mkdirSync(path, { recursive: true, mode: DIRECTORY_MODE }));
  }

  list(path: string): string[] {
    return attempt("list", path, () => readdirSync(path).sort());
  }

  exists(path: string): boolean {
    checkString("path", path);
    return existsSync(path);
  }

  open(path: string, mode: "create" | "write" | "read"): FileHandle {
    const descriptor = attempt("open", path, () => openSync(path, flagsOf(mode), FILE_MODE));
    return new NodeFileHandle(path, descriptor);
  }

  remove(path: string): void {
    attempt("remove", path, () => unlinkSync(path));
  }

  rename(from: string, to: string): void {
    checkString("to", to);
    attempt("rename", from, () => renameSync(from, to));
  }

  syncDirectory(path: string): void {
    attempt("syncDirectory", path, () => syncDirectoryNow(path));
  }

  lock(path: string): () => void {
    return attempt("lock", path, () => this.#takeLock(path));
  }
}

class NodeDurableWriter implements DurableWriter {
  readonly #threads = new ThreadOnDemand(() => new WriteThread(), systemClock);
  #isClosed = false;

  async write(file: FileHandle, parts: readonly FilePart[]): Promise<void> {
    const handle = ownHandle(file);
    checkedParts(parts);
    if (this.#isClosed) {
      throw new DisterError("DISTER_ERR_DISK", { operation: "write", path: file.path, reason: "the writer is closed" });
    }
    await this.#threads.use((thread) =>
      thread === undefined
        ? handle.write(parts).then(() => handle.datasync())
        : handle.inBackground("write", (descriptor) => thread.write(descriptor, parts)),
    );
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#threads.close();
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
    checkArray("buffers", buffers);
    for (const buffer of buffers) checkBytes("buffers", buffer);
    checkInteger("position", position);
    this.#attempt("write", () => {
      for (const buffer of buffers) position += writeAll(this.#descriptor, buffer, position);
    });
  }

  readAt(target: Uint8Array, position: number): number {
    checkBytes("target", target);
    checkInteger("position", position);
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
    checkInteger("size", size);
    this.#attempt("truncate", () => ftruncateSync(this.#descriptor, size));
  }

  async write(parts: readonly FilePart[]): Promise<void> {
    const writes = parts.map(([position, bytes]) =>
      this.inBackground("write", async (descriptor) => {
        for (let done = 0; done < bytes.length;) {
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
    attempt("close", this.path, () => closeSync(this.#descriptor));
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
  if (file instanceof NodeFileHandle) return file;
  throw invalidArgument("file", file, "a file that this file system has opened");
}

function flagsOf(mode: keyof typeof FLAGS): string {
  checkOneOf("mode", mode, Object.keys(FLAGS));
  return FLAGS[mode];
}

/** Node.js would write a part with a wrong position at the current position of the file, and report success. */
function checkedParts(parts: readonly FilePart[]): readonly FilePart[] {
  checkArray("parts", parts);
  for (const part of parts) {
    checkArray("parts", part);
    checkInteger("position", part[0]);
    checkBytes("bytes", part[1]);
  }
  return parts;
}

/** Repeats the system call until all bytes are written. */
function writeAll(descriptor: number, buffer: Uint8Array, position: number): number {
  let done = 0;
  while (done < buffer.length) done += writeSync(descriptor, buffer, done, buffer.length - done, position + done);
  return done;
}

function attempt<T>(operation: string, path: string, run: () => T): T {
  checkString("path", path);
  try {
    return run();
  } catch (error) {
    throw error instanceof DisterError ? error : diskError(operation, path, error);
  }
}

async function attemptAsync<T>(operation: string, path: string, run: () => Promise<T>): Promise<T> {
  checkString("path", path);
  try {
    return await run();
  } catch (error) {
    throw error instanceof DisterError ? error : diskError(operation, path, error);
  }
}
