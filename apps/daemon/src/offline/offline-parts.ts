import { createReadStream, openSync, read, rmSync } from "node:fs";
import { type DiskLog, type LogIdentity, type LogTuning, NodeFileSystem, openLog } from "@dister/log";
import { openStore, type Store, takeFileLock } from "@dister/store";
import { DisterError, type FileSystem, NO_LOGGER, type Rng } from "@dister/types";
import { onDisk } from "@dister/types/internal/files";
import { systemClock, systemRng } from "@dister/types/system";

/** Access to disk, log, and database for the offline commands. */
export interface OfflineParts {
  readonly fileSystem: FileSystem;
  readonly rng: Rng;
  readonly wallMs: () => number;
  openLog(directory: string, identity: LogIdentity): Promise<DiskLog>;
  openStore(path: string): Promise<Store>;
  /** Removes a directory recursively; no effect if it does not exist. */
  removeTree(path: string): void;
  /** Streams a file. */
  readFile(path: string): AsyncIterable<Uint8Array>;
}

const READ_BYTES = 1024 * 1024;

/** Returns the real disk, log, and database for the offline commands. */
export function offlineParts(
  fileSystem: FileSystem = new NodeFileSystem({ lock: takeFileLock }),
  logTuning: Partial<LogTuning> = {},
): OfflineParts {
  return {
    fileSystem,
    rng: systemRng,
    wallMs: () => systemClock.wallMs(),
    // `recover` shows the damage, and goes on only with `--accept-damage`.
    openLog: (directory, identity) =>
      openLog({ ...logTuning, directory, identity, canRepair: true, fileSystem, logger: NO_LOGGER }),
    openStore: (path) => openStore({ path, logger: NO_LOGGER }),
    removeTree,
    readFile,
  };
}

function removeTree(path: string): void {
  onDisk("remove", path, () => rmSync(path, { recursive: true, force: true }));
}

/**
 * Opens a file with the present rights of the process, and keeps it open until the process ends.
 * @returns a function that streams the file from its start.
 */
export function openNow(path: string): () => AsyncIterable<Uint8Array> {
  const fd = onDisk("read", path, () => openSync(path, "r"));
  // A stream closes its descriptor when its reader stops early, even without `autoClose`.
  const fs = { read, close: (_fd: number, done: () => void) => done() };
  return () => readFile(path, { fd, fs, start: 0 });
}

async function* readFile(path: string, opened = {}): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(path, { ...opened, highWaterMark: READ_BYTES }) as AsyncIterable<Buffer>;
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === undefined) throw cause;
    throw new DisterError("DISTER_ERR_DISK", { operation: "read", path, reason: code }, { cause });
  }
}
