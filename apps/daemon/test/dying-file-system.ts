import { NodeFileSystem } from "@dister/log";
import { takeFileLock } from "@dister/store";
import { inlineFiles } from "@dister/testing/internal";
import { type BackgroundFiles, DisterError, type FileHandle, type FileSystem } from "@dister/types";

/** Thrown by every change after the simulated end of the process. */
export class Killed extends Error {}

/**
 * The real file system with a simulated crash: one change and all changes after it, including clean-up, fail. Also records
 * renames of files that are not durable.
 */
export class DyingFileSystem implements FileSystem {
  readonly background: BackgroundFiles = inlineFiles(this);
  /** Number of changes so far. */
  changes = 0;
  /** Paths of files with unsynced writes. */
  readonly unsynced = new Set<string>();
  /** Renamed directories, with their unsynced files. */
  readonly renamed: { from: string; to: string; unsynced: string[] }[] = [];
  readonly #real = new NodeFileSystem({ lock: takeFileLock });
  readonly #diesAt: number;
  readonly #failure: () => Error;
  readonly #staysDead: boolean;

  /** @param diesAt - number of the first change that fails, from 1; infinity for none. */
  constructor(diesAt: number, how: "killed" | "full" = "killed") {
    this.#diesAt = diesAt;
    this.#staysDead = how === "killed";
    this.#failure = () => (how === "killed" ? new Killed() : new DisterError("DISTER_ERR_DISK_FULL", { path: "disk" }));
  }

  /** Counts a change, also one that bypasses this class. */
  change(): void {
    this.changes++;
    if (this.changes === this.#diesAt || (this.changes > this.#diesAt && this.#staysDead)) throw this.#failure();
  }

  makeDirectory(path: string): void {
    this.change();
    this.#real.makeDirectory(path);
  }

  list(path: string): string[] {
    return this.#real.list(path);
  }

  exists(path: string): boolean {
    return this.#real.exists(path);
  }

  open(path: string, mode: "create" | "write" | "read"): FileHandle {
    if (mode === "create") this.change();
    return this.#watch(this.#real.open(path, mode));
  }

  remove(path: string): void {
    this.change();
    this.#real.remove(path);
  }

  rename(from: string, to: string): void {
    this.change();
    const inside = [...this.unsynced].filter((path) => path === from || path.startsWith(`${from}/`));
    this.renamed.push({ from, to, unsynced: inside });
    this.#real.rename(from, to);
  }

  syncDirectory(path: string): void {
    this.change();
    this.#real.syncDirectory(path);
  }

  lock(path: string): () => void {
    this.change();
    // The lock of a crashed process would be released, but this process continues.
    return this.#real.lock(path);
  }

  #watch(file: FileHandle): FileHandle {
    const { path } = file;
    const written = (): void => {
      this.change();
      this.unsynced.add(path);
    };
    return {
      path,
      size: () => file.size(),
      readAt: (target, position) => file.readAt(target, position),
      close: () => file.close(),
      writeAt: (buffers, position) => {
        written();
        file.writeAt(buffers, position);
      },
      truncate: (size) => {
        written();
        file.truncate(size);
      },
      datasync: async () => {
        this.change();
        await file.datasync();
        this.unsynced.delete(path);
      },
      datasyncNow: () => {
        this.change();
        file.datasyncNow();
        this.unsynced.delete(path);
      },
    };
  }
}
