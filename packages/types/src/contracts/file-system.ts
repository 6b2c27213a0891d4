/** One open file. */
export interface FileHandle {
  readonly path: string;
  /** Size in bytes. */
  size(): number;
  /**
   * Writes all buffers consecutively from `position`; retries partial writes.
   * Durable only after `datasync` has resolved. The buffers can be reused after the call.
   * @throws DisterError `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`. Some of the bytes can have been written.
   */
  writeAt(buffers: readonly Uint8Array[], position: number): void;
  /**
   * Fills `target` from `position` and returns the number of bytes read, which is smaller than `target` only at the end
   * of the file.
   */
  readAt(target: Uint8Array, position: number): number;
  /** Shortens the file, or extends it with zeros. */
  truncate(size: number): void;
  /** Resolves when all writes before the call survive power loss. At most one call at a time per file. */
  datasync(): Promise<void>;
  /** Blocking `datasync`, for startup. */
  datasyncNow(): void;
  /** Releases the file descriptor. It does not sync, so writes since the last `datasync` can still be lost. */
  close(): void;
}

/** Bytes for a position in a file. */
export type FilePart = readonly [position: number, bytes: Uint8Array];

/** Writes and syncs in one background operation, which costs half as much as doing them separately. */
export interface DurableWriter {
  /** As {@link BackgroundFiles.write} followed by {@link FileHandle.datasync}. One call at a time, with at most 32 MiB. */
  write(file: FileHandle, parts: readonly FilePart[]): Promise<void>;
  /** Closes the writer, and frees its background thread. No write may be pending. */
  close(): Promise<void>;
}

/** The operations of {@link FileSystem} and {@link FileHandle} that change the disk, without blocking the event loop. */
export interface BackgroundFiles {
  /** As {@link FileSystem.open}. */
  open(path: string, mode: "create" | "write"): Promise<FileHandle>;
  /** Writes parts that do not overlap, in any order. The file must stay open and the bytes unchanged until it settles. */
  write(file: FileHandle, parts: readonly FilePart[]): Promise<void>;
  /** Creates a writer for frequent durable writes. The caller must close it. */
  durableWriter(): DurableWriter;
  /** As {@link FileHandle.truncate}. */
  truncate(file: FileHandle, size: number): Promise<void>;
  /** As {@link FileSystem.remove}. */
  remove(path: string): Promise<void>;
  /** As {@link FileSystem.rename}. */
  rename(from: string, to: string): Promise<void>;
  /** As {@link FileSystem.syncDirectory}. */
  syncDirectory(path: string): Promise<void>;
}

/**
 * Access to the disk; the packages use nothing else for it.
 *
 * Duties:
 * 1. Paths are absolute or relative to the process; separators are those of the platform.
 * 2. Every failure is a DisterError `DISTER_ERR_DISK_FULL` or `DISTER_ERR_DISK` with the path, never a bare system
 *    error.
 * 3. A created, renamed, or removed name survives power loss only after `syncDirectory` of its directory.
 * 4. `lock` excludes other processes and other callers in this one; it ends with the process, even after a crash.
 * 5. New files and directories are accessible to their owner only (0600, 0700).
 */
export interface FileSystem {
  /**
   * The non-blocking operations, which a running node must use. The other methods block until the disk answers, which may take
   * forever, so they are only for startup and offline commands.
   */
  readonly background: BackgroundFiles;
  /** Creates a directory and its parents; no effect if it exists. */
  makeDirectory(path: string): void;
  /** Names in a directory, sorted. */
  list(path: string): string[];
  /** True if a file or a directory has this path. */
  exists(path: string): boolean;
  /** `create`: new and empty, fails if the file exists; `write`: read and write; `read`: read only. */
  open(path: string, mode: "create" | "write" | "read"): FileHandle;
  /**
   * Deletes a file.
   * @throws DisterError `DISTER_ERR_DISK`, also if the file does not exist.
   */
  remove(path: string): void;
  /** Replaces an existing `to` atomically. */
  rename(from: string, to: string): void;
  /** Makes the creations, renames, and removals in a directory durable, but not the contents of its files. */
  syncDirectory(path: string): void;
  /**
   * Acquires a lock file for this process.
   * @returns the function that releases the lock.
   * @throws DisterError `DISTER_ERR_LOCKED` with the process id of the holder.
   */
  lock(path: string): () => void;
}
