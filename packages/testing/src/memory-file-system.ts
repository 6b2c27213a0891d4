import { type BackgroundFiles, DisterError, type FileHandle, type FileSystem } from "@dister/types";
import { invariant } from "@dister/types/internal";
import { inlineFiles } from "./inline-files.ts";
import { type CrashChoice, Directory, MemoryInode } from "./memory-inode.ts";

/** Operations that can fail by injection; `sync` is the sync of a file. */
export type FileOperation = "write" | "truncate" | "sync" | "create" | "remove" | "rename" | "syncDirectory";

/** A failure that a test schedules for a later operation. */
export interface InjectedFault {
  readonly operation: FileOperation;
  /** Fails the n-th such operation from now on, starting at 1. */
  readonly nth: number;
  readonly error: "ENOSPC" | "EIO";
  /** For writes: number of bytes written before the failure; default 0. */
  readonly bytesWritten?: number;
}

const DEAD = "the simulated process has ended";

/**
 * In-memory files that lose data like a disk at a power loss. Written sectors of 512 bytes are unsynced until
 * `datasync` resolves, names until `syncDirectory`; {@link MemoryFileSystem.crash} loses any chosen part of them.
 * Sectors and renames are atomic; any order is possible.
 * @example
 * ```js
 * const fileSystem = new MemoryFileSystem();
 * fileSystem.open("/orders", "create").close();
 * fileSystem.crash();
 * fileSystem.exists("/orders"); // false, because the directory was never synced
 * ```
 */
export class MemoryFileSystem implements FileSystem {
  readonly background: BackgroundFiles = inlineFiles(this);
  readonly #root = new Directory();
  readonly #locks = new Set<string>();
  #faults: { fault: InjectedFault; left: number }[] = [];
  #operationsLeft = Number.POSITIVE_INFINITY;
  /** The number of crashes so far. A handle, lock, or sync from before a crash no longer works. */
  #life = 0;
  #held: (() => void)[] | undefined;
  #capacityBytes = Number.POSITIVE_INFINITY;
  #usedBytes = 0;
  #syncsInFlight = 0;
  #handlesOpen = 0;

  /** Number of modifying operations since the start. */
  operations = 0;
  /** Number of file syncs since the start. */
  syncs = 0;
  /** The largest number of file syncs that were pending at once. */
  syncsInFlightMax = 0;

  /** Number of open files. */
  get handlesOpen(): number {
    return this.#handlesOpen;
  }

  makeDirectory(path: string): void {
    let directory = this.#root;
    for (const name of partsOf(path)) {
      const found = directory.names.get(name);
      if (found instanceof MemoryInode) throw this.#failure("makeDirectory", path, "not a directory");
      directory = found ?? directory.add(name, new Directory());
    }
  }

  list(path: string): string[] {
    this.#alive();
    return [...this.#directory(path).names.keys()].sort();
  }

  exists(path: string): boolean {
    this.#alive();
    return this.#find(path) !== undefined;
  }

  open(path: string, mode: "create" | "write" | "read"): FileHandle {
    this.#alive();
    const found = this.#find(path);
    if (found instanceof Directory) throw this.#failure("open", path, "is a directory");
    if (mode !== "create") {
      if (found === undefined) throw this.#failure("open", path, "no such file");
      return this.#handle(path, found, mode === "write");
    }
    if (found !== undefined) throw this.#failure("create", path, "already exists");
    this.#operate("create", path);
    const { directory, name } = this.#place(path);
    return this.#handle(path, directory.add(name, new MemoryInode()), true);
  }

  remove(path: string): void {
    this.#operate("remove", path);
    const { directory, name } = this.#place(path);
    const inode = directory.names.get(name);
    if (!(inode instanceof MemoryInode)) throw this.#failure("remove", path, "no such file");
    this.#usedBytes -= inode.allocatedBytes;
    directory.apply({ kind: "remove", name });
  }

  rename(from: string, to: string): void {
    this.#operate("rename", from);
    const source = this.#place(from);
    const target = this.#place(to);
    invariant(source.directory === target.directory, "a rename stays in its directory");
    const inode = source.directory.names.get(source.name);
    if (!(inode instanceof MemoryInode)) throw this.#failure("rename", from, "no such file");
    const replaced = target.directory.names.get(target.name);
    if (replaced instanceof MemoryInode) this.#usedBytes -= replaced.allocatedBytes;
    source.directory.apply({ kind: "rename", name: source.name, to: target.name, inode });
  }

  syncDirectory(path: string): void {
    this.#operate("syncDirectory", path);
    this.#directory(path).sync();
  }

  lock(path: string): () => void {
    this.#alive();
    if (this.#locks.has(path)) throw new DisterError("DISTER_ERR_LOCKED", { path, pid: 1 });
    this.#locks.add(path);
    const life = this.#life;
    return () => {
      if (life === this.#life) this.#locks.delete(path);
    };
  }

  /** Makes one operation fail. */
  inject(fault: InjectedFault): void {
    this.#faults.push({ fault, left: fault.nth });
  }

  /** Removes pending faults and limits. */
  clearFaults(): void {
    this.#faults = [];
    this.#operationsLeft = Number.POSITIVE_INFINITY;
    this.#capacityBytes = Number.POSITIVE_INFINITY;
  }

  /** Permits this number of modifying operations; then everything fails until {@link crash}. */
  haltAfter(operations: number): void {
    this.#operationsLeft = operations;
  }

  /** Total capacity in bytes; a write above it fails with `DISTER_ERR_DISK_FULL`. */
  setCapacity(bytes: number): void {
    this.#capacityBytes = bytes;
  }

  /** Bytes in use, without holes. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Blocks new file syncs until the returned function is called. */
  holdSyncs(): () => void {
    const held: (() => void)[] = [];
    this.#held = held;
    return () => {
      if (this.#held === held) this.#held = undefined;
      for (const release of held.splice(0)) release();
    };
  }

  /** Simulates a power loss: open files fail, locks are released, and unsynced data is lost unless `choice` keeps it. */
  crash(choice: CrashChoice = {}): void {
    this.#life++;
    this.#locks.clear();
    this.#faults = [];
    this.#held = undefined;
    this.#operationsLeft = Number.POSITIVE_INFINITY;
    this.#syncsInFlight = 0;
    this.#handlesOpen = 0;
    this.#root.crash("", choice);
    this.#usedBytes = this.#root.allocatedBytes();
  }

  /** A copy of the current content of the file. */
  contents(path: string): Uint8Array {
    return this.#file(path).contents();
  }

  /** Damages a stored file: changes bytes durably. */
  damage(path: string, offset: number, bytes: Uint8Array): void {
    this.#file(path).damage(offset, bytes);
  }

  #file(path: string): MemoryInode {
    const found = this.#find(path);
    invariant(found instanceof MemoryInode, `${path} is a file`);
    return found;
  }

  #find(path: string): MemoryInode | Directory | undefined {
    let found: MemoryInode | Directory | undefined = this.#root;
    for (const name of partsOf(path)) {
      if (!(found instanceof Directory)) return undefined;
      found = found.names.get(name);
    }
    return found;
  }

  #directory(path: string): Directory {
    const found = this.#find(path);
    if (!(found instanceof Directory)) throw this.#failure("open", path, "no such directory");
    return found;
  }

  #place(path: string): { directory: Directory; name: string } {
    const names = partsOf(path);
    const name = names.pop();
    invariant(name !== undefined, "a file has a name");
    return { directory: this.#directory(names.join("/")), name };
  }

  #alive(): void {
    if (this.#operationsLeft <= 0) throw this.#failure("use", "/", DEAD);
  }

  #failure(operation: string, path: string, reason: string): DisterError {
    return new DisterError("DISTER_ERR_DISK", { operation, path, reason });
  }

  /**
   * Counts a file operation, and throws if a test has scheduled a failure for it. Before throwing, it calls `partly` to carry out
   * the part of the operation that still succeeds.
   */
  #operate(operation: FileOperation, path: string, partly?: (fault: InjectedFault) => void): void {
    this.#alive();
    this.#operationsLeft--;
    this.operations++;
    const due = this.#faults.find((each) => each.fault.operation === operation && --each.left === 0);
    if (due === undefined) return;
    this.#faults = this.#faults.filter((each) => each !== due);
    partly?.(due.fault);
    if (due.fault.error === "ENOSPC") throw new DisterError("DISTER_ERR_DISK_FULL", { path });
    throw this.#failure(operation, path, "EIO");
  }

  #write(inode: MemoryInode, path: string, bytes: Uint8Array, position: number): void {
    this.#operate("write", path, (fault) => inode.write(bytes.subarray(0, fault.bytesWritten ?? 0), position));
    const needed = inode.bytesToAllocate(position, bytes.length);
    if (this.#usedBytes + needed > this.#capacityBytes) throw new DisterError("DISTER_ERR_DISK_FULL", { path });
    this.#usedBytes += needed;
    inode.write(bytes, position);
  }

  async #sync(inode: MemoryInode, path: string): Promise<void> {
    this.#operate("sync", path);
    const life = this.#life;
    const finish = inode.beginSync();
    this.syncs++;
    this.syncsInFlightMax = Math.max(this.syncsInFlightMax, ++this.#syncsInFlight);
    const held = this.#held;
    await (held === undefined ? null : new Promise<void>((resolve) => held.push(resolve)));
    // Never resolves after a crash, because the waiting process has ended.
    if (life !== this.#life) return new Promise(() => {});
    this.#syncsInFlight--;
    finish();
  }

  #handle(path: string, inode: MemoryInode, writable: boolean): FileHandle {
    const life = this.#life;
    let open = true;
    this.#handlesOpen++;
    const use = (operation: string, writes = false): void => {
      this.#alive();
      if (!open || life !== this.#life) throw this.#failure(operation, path, "the file is closed");
      if (writes && !writable) throw this.#failure(operation, path, "opened for reading");
    };
    return {
      path,
      size: () => inode.size,
      writeAt: (buffers, position) => {
        use("write", true);
        this.#write(inode, path, joined(buffers), position);
      },
      readAt: (target, position) => {
        use("read");
        return inode.read(target, position);
      },
      truncate: (size) => {
        use("truncate", true);
        this.#operate("truncate", path);
        inode.resize(size);
      },
      datasync: async () => {
        use("sync");
        await this.#sync(inode, path);
      },
      datasyncNow: () => {
        use("sync");
        this.#operate("sync", path);
        this.syncs++;
        inode.beginSync()();
      },
      close: () => {
        if (open && life === this.#life) this.#handlesOpen--;
        open = false;
      },
    };
  }
}

function partsOf(path: string): string[] {
  // Callers build their paths with `join`, which uses backslashes on Windows.
  return path.split(/[\\/]/).filter((part) => part !== "" && part !== ".");
}

function joined(buffers: readonly Uint8Array[]): Uint8Array {
  if (buffers.length === 1) return buffers[0]!;
  const whole = new Uint8Array(buffers.reduce((bytes, each) => bytes + each.length, 0));
  let at = 0;
  for (const each of buffers) {
    whole.set(each, at);
    at += each.length;
  }
  return whole;
}
