import { inlineFiles } from "@dister/testing/internal";
import { type BackgroundFiles, DisterError, type FileHandle, type FileSystem } from "@dister/types";
import { CrashPoint, type DiskImage, type FrozenChange, type FrozenFile } from "./crash-point.ts";
import { SECTOR_BYTES, type Sector, sectorOf, sectorWith, ZERO_SECTOR } from "./crash-sector.ts";

/** Operations that change a disk or make changes durable. */
export type DiskOperation = "write" | "truncate" | "sync" | "create" | "remove" | "rename" | "syncDirectory";

/** A fault of the n-th operation of this disk, counted from 1. */
export interface DiskFault {
  readonly at: number;
  readonly error: "ENOSPC" | "EIO";
  /** Share of a write that succeeds before it fails, rounded down to complete sectors. */
  readonly part?: number;
}

/** A file, or null for a directory. */
type Node = CrashFile | null;

interface Change {
  readonly directory: string;
  readonly path: string;
  /** New path of a renamed file; undefined for a removal; equal to `path` for a new name. */
  readonly to: string | undefined;
  readonly node: Node;
}

/**
 * A file system in memory that keeps all states which a power loss could leave: every version of a sector since the last sync
 * of its file, and every change of a directory since its last sync. It calls `onMoment` before each operation and after each
 * sync; {@link freeze} then returns the possible states. Disks and images share immutable sectors, so an image copies no
 * bytes.
 *
 * A failed sync makes nothing durable, and a later sync does not cover its sectors either.
 */
export class CrashDisk implements FileSystem {
  readonly background: BackgroundFiles = inlineFiles(this);
  readonly #nodes = new Map<string, Node>();
  readonly #durable = new Map<string, Node>();
  readonly #locks = new Set<string>();
  #changes: Change[] = [];
  #frozen: CrashPoint | undefined;
  #fault: DiskFault | undefined;

  /** All operations so far. */
  readonly operations: DiskOperation[] = [];
  onMoment: () => void = () => {};
  #isChanged = false;

  /** @param image - contents after a crash; empty by default. */
  constructor(image?: DiskImage) {
    for (const { path, file } of image?.nodes ?? []) {
      const node = file === null ? null : new CrashFile(file);
      this.#nodes.set(path, node);
      this.#durable.set(path, node);
    }
  }

  /**
   * The disk for the next process after a process exit without a power loss: all writes are visible, and unsynced ones may
   * still be lost. Failed syncs are forgotten.
   */
  static after({ durable, changes }: CrashPoint): CrashDisk {
    const disk = new CrashDisk();
    const files = new Map<FrozenFile, CrashFile>();
    const nodeOf = (file: FrozenFile | null): Node => {
      if (file === null) return null;
      const node = files.get(file) ?? new CrashFile(file);
      files.set(file, node);
      return node;
    };
    for (const [path, file] of durable) {
      disk.#durable.set(path, nodeOf(file));
      disk.#nodes.set(path, nodeOf(file));
    }
    for (const { path, to, directory, file } of changes) disk.#apply({ directory, path, to, node: nodeOf(file) });
    return disk;
  }

  fail(fault: DiskFault): void {
    this.#fault = fault;
  }

  /** True after the first change. */
  get isChanged(): boolean {
    return this.#isChanged;
  }

  /** The possible states after a crash at this moment. Returns the same object until something changes. */
  freeze(): CrashPoint {
    if (this.#frozen !== undefined) return this.#frozen;
    const durable = new Map<string, FrozenFile | null>();
    for (const [path, node] of this.#durable) durable.set(path, node === null ? null : node.freeze());
    const changes: FrozenChange[] = this.#changes.map(({ directory, path, to, node }) => {
      return { directory, path, to, file: node === null ? null : node.freeze() };
    });
    this.#frozen = new CrashPoint(durable, changes);
    return this.#frozen;
  }

  makeDirectory(path: string): void {
    const parts = path.split("/").filter((part) => part !== "");
    for (let count = 1; count <= parts.length; count++) {
      const directory = `/${parts.slice(0, count).join("/")}`;
      if (!this.#nodes.has(directory))
        this.#apply({ directory: parentOf(directory), path: directory, to: directory, node: null });
    }
  }

  list(path: string): string[] {
    const prefix = path === "/" ? "/" : `${path}/`;
    const names: string[] = [];
    for (const each of this.#nodes.keys()) {
      if (each.startsWith(prefix) && !each.includes("/", prefix.length)) names.push(each.slice(prefix.length));
    }
    return names.sort();
  }

  exists(path: string): boolean {
    return this.#nodes.has(path);
  }

  open(path: string, mode: "create" | "write" | "read"): FileHandle {
    const found = this.#nodes.get(path);
    if (mode === "create") {
      this.#operate("create", path);
      if (found !== undefined) throw diskError("create", path, "exists already");
      const file = new CrashFile(EMPTY_FILE);
      this.#apply({ directory: parentOf(path), path, to: path, node: file });
      return this.#handle(path, file);
    }
    if (found === undefined || found === null) throw diskError("open", path, "no such file");
    return this.#handle(path, found);
  }

  remove(path: string): void {
    this.#operate("remove", path);
    const node = this.#nodes.get(path);
    if (node === undefined || node === null) throw diskError("remove", path, "no such file");
    this.#apply({ directory: parentOf(path), path, to: undefined, node });
  }

  rename(from: string, to: string): void {
    this.#operate("rename", from);
    const node = this.#nodes.get(from);
    if (node === undefined || node === null) throw diskError("rename", from, "no such file");
    this.#apply({ directory: parentOf(from), path: from, to, node });
  }

  syncDirectory(path: string): void {
    this.#operate("syncDirectory", path);
    const directory = path === "" || path === "." ? "/" : path;
    if (!this.#changes.some((change) => change.directory === directory)) return;
    for (const change of this.#changes) if (change.directory === directory) applyTo(this.#durable, change);
    this.#changes = this.#changes.filter((change) => change.directory !== directory);
    this.#touch();
  }

  lock(path: string): () => void {
    if (this.#locks.has(path)) throw new DisterError("DISTER_ERR_LOCKED", { path, pid: 1 });
    this.#locks.add(path);
    return () => this.#locks.delete(path);
  }

  #apply(change: Change): void {
    applyTo(this.#nodes, change);
    this.#changes.push(change);
    this.#touch();
  }

  #touch(): void {
    this.#frozen = undefined;
    this.#isChanged = true;
  }

  /** Reports a moment and counts an operation, which may fail. */
  #operate(operation: DiskOperation, path: string, partly?: (part: number) => void): void {
    this.onMoment();
    this.operations.push(operation);
    const fault = this.#fault;
    if (fault?.at !== this.operations.length) return;
    partly?.(fault.part ?? 0);
    if (fault.error === "ENOSPC") throw new DisterError("DISTER_ERR_DISK_FULL", { path });
    throw diskError(operation, path, "EIO");
  }

  #write(file: CrashFile, path: string, buffers: readonly Uint8Array[], position: number): void {
    const bytes = buffers.length === 1 ? buffers[0]! : Buffer.concat(buffers);
    this.#operate("write", path, (part) => {
      const end = Math.floor((position + bytes.length * part) / SECTOR_BYTES) * SECTOR_BYTES;
      if (end > position) file.write(bytes.subarray(0, end - position), position);
      this.#touch();
    });
    file.write(bytes, position);
    this.#touch();
  }

  #beginSync(file: CrashFile, path: string): () => void {
    this.#operate("sync", path, () => file.failSync());
    const finish = file.beginSync();
    return () => {
      finish();
      this.#touch();
    };
  }

  #handle(path: string, file: CrashFile): FileHandle {
    let isOpen = true;
    const use = (): void => {
      if (!isOpen) throw diskError("use", path, "the file is closed");
    };
    return {
      path,
      size: () => file.size,
      writeAt: (buffers, position) => {
        use();
        this.#write(file, path, buffers, position);
      },
      readAt: (target, position) => {
        use();
        return file.read(target, position);
      },
      truncate: (size) => {
        use();
        this.#operate("truncate", path);
        file.resize(size);
        this.#touch();
      },
      datasync: async () => {
        use();
        const finish = this.#beginSync(file, path);
        // Takes a few turns, in which other tasks run.
        for (let turn = 0; turn < 3; turn++) await Promise.resolve();
        finish();
        this.onMoment();
      },
      datasyncNow: () => {
        use();
        this.#beginSync(file, path)();
      },
      close: () => {
        isOpen = false;
      },
    };
  }
}

const EMPTY_FILE: FrozenFile = { sectors: [], size: 0, newestSize: 0, pending: [] };

/** The unsynced versions of one sector. */
interface Pending {
  /** All versions since the last sync, the newest last. */
  versions: Sector[];
  /** True after a failed sync: only another write makes the next sync effective. */
  isDoomed: boolean;
}

class CrashFile {
  size: number;
  /** Current contents; a missing sector is zero. */
  readonly #sectors: Sector[];
  #durable: readonly Sector[];
  #durableSize: number;
  readonly #pending = new Map<number, Pending>();
  #isSizeDoomed = false;
  #frozen: FrozenFile | undefined;

  constructor(image: FrozenFile) {
    this.#sectors = [...image.sectors];
    this.#durable = image.sectors;
    this.size = image.newestSize;
    this.#durableSize = image.size;
    for (const { at, versions } of image.pending) for (const version of versions) this.#put(at, version);
    this.#frozen = image;
  }

  freeze(): FrozenFile {
    this.#frozen ??= {
      sectors: this.#durable,
      size: this.#durableSize,
      newestSize: this.size,
      pending: [...this.#pending].map(([at, { versions }]) => ({ at, versions: [...versions] })),
    };
    return this.#frozen;
  }

  read(target: Uint8Array, position: number): number {
    const end = Math.min(position + target.length, this.size);
    for (let from = position; from < end;) {
      const at = Math.floor(from / SECTOR_BYTES);
      const within = from - at * SECTOR_BYTES;
      const count = Math.min(SECTOR_BYTES - within, end - from);
      const { bytes } = this.#sectors[at] ?? ZERO_SECTOR;
      target.set(count === SECTOR_BYTES ? bytes : bytes.subarray(within, within + count), from - position);
      from += count;
    }
    return Math.max(0, end - position);
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    for (let from = position; from < end;) {
      const at = Math.floor(from / SECTOR_BYTES);
      const within = from - at * SECTOR_BYTES;
      const count = Math.min(SECTOR_BYTES - within, end - from);
      const piece = bytes.subarray(from - position, from - position + count);
      this.#put(at, count === SECTOR_BYTES ? sectorOf(piece) : sectorWith(this.#sectors[at], piece, within));
      from += count;
    }
    this.size = Math.max(this.size, end);
    this.#isSizeDoomed = false;
    this.#frozen = undefined;
  }

  resize(size: number): void {
    const count = Math.ceil(size / SECTOR_BYTES);
    for (let at = count; at < this.#sectors.length; at++) this.#put(at, ZERO_SECTOR);
    const rest = size % SECTOR_BYTES;
    const last = this.#sectors[count - 1];
    if (size < this.size && rest > 0 && last !== undefined) {
      this.#put(count - 1, sectorWith(last, new Uint8Array(SECTOR_BYTES - rest), rest));
    }
    this.size = size;
    this.#isSizeDoomed = false;
    this.#frozen = undefined;
  }

  /** Starts a sync of the current contents; the returned function makes them durable. */
  beginSync(): () => void {
    const size = this.#isSizeDoomed ? this.#durableSize : this.size;
    const synced = [...this.#pending].filter(([, { isDoomed }]) => !isDoomed);
    const newest = synced.map(([at, { versions }]) => ({ at, version: versions.at(-1)!, count: versions.length }));
    return () => {
      const durable = [...this.#durable];
      for (const { at, version, count } of newest) {
        while (durable.length < at) durable.push(ZERO_SECTOR);
        durable[at] = version;
        const pending = this.#pending.get(at)!;
        pending.versions = pending.versions.slice(count);
        if (pending.versions.length === 0) this.#pending.delete(at);
      }
      this.#durable = durable;
      this.#durableSize = size;
      this.#frozen = undefined;
    };
  }

  failSync(): void {
    for (const pending of this.#pending.values()) pending.isDoomed = true;
    this.#isSizeDoomed = true;
  }

  #put(at: number, sector: Sector): void {
    while (this.#sectors.length < at) this.#sectors.push(ZERO_SECTOR);
    if ((this.#sectors[at] ?? ZERO_SECTOR) === sector) return;
    this.#sectors[at] = sector;
    const pending = this.#pending.get(at);
    if (pending === undefined) {
      this.#pending.set(at, { versions: [sector], isDoomed: false });
      return;
    }
    pending.versions.push(sector);
    pending.isDoomed = false;
  }
}

function applyTo(nodes: Map<string, Node>, { path, to, node }: Change): void {
  if (to !== path) nodes.delete(path);
  if (to !== undefined) nodes.set(to, node);
}

function parentOf(path: string): string {
  const end = path.lastIndexOf("/");
  return end <= 0 ? "/" : path.slice(0, end);
}

function diskError(operation: string, path: string, reason: string): DisterError {
  return new DisterError("DISTER_ERR_DISK", { operation, path, reason });
}
