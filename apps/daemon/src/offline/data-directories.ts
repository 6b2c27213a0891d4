import { join } from "node:path";
import { DisterError, type FileSystem, isDisterError } from "@dister/types";
import type { OfflineParts } from "./offline-parts.ts";

/** The data directory of a node, and the temporary directories of offline commands next to it. */
export interface DataDirectories {
  readonly savePath: string;
  readonly directory: string;
  /** Directory of an unfinished restore; renamed to `directory` when it is complete. */
  readonly restoring: string;
  /** Directory of an unfinished recovery. */
  readonly recoveringDraft: string;
  /** Directory of a complete recovery, before it replaces `directory`. */
  readonly recovering: string;
}

export const LOCK_NAME = "lock";
export const OUTAGE_NAME = "outage.json";
/** The file with the ports that a server has reached. */
export const PORTS_NAME = "reached-ports";

export function dataDirectories(savePath: string): DataDirectories {
  const directory = join(savePath, "dister.db");
  const recovering = `${directory}.recovering`;
  return { savePath, directory, restoring: `${directory}.restoring`, recoveringDraft: `${recovering}.new`, recovering };
}

/** An error for a data directory that does not allow the command. */
export function unusable(reason: string): DisterError {
  return new DisterError("DISTER_ERR_IDENTITY", { reason });
}

/** True if a directory has files other than a lock. */
export function hasData(fileSystem: FileSystem, directory: string): boolean {
  return fileSystem.exists(directory) && fileSystem.list(directory).some((name) => !isLock(name));
}

/**
 * Throws if there is no data directory because a restore or recovery was interrupted. The node would otherwise start empty.
 * @throws DisterError `DISTER_ERR_IDENTITY` with the next step.
 */
export function assertFinished(fileSystem: FileSystem, place: DataDirectories): void {
  if (hasData(fileSystem, place.directory)) return;
  if (fileSystem.exists(place.recovering)) {
    throw unusable(`a recovery was interrupted (${place.recovering}): run dister recover again to complete it`);
  }
  if (fileSystem.exists(place.restoring)) {
    throw unusable(
      `a restore was interrupted (${place.restoring}): run it again, or run dister node reset to cancel it`,
    );
  }
}

/**
 * Creates and locks a temporary directory, and removes the files of an earlier attempt.
 * @returns a function that releases the lock.
 * @throws DisterError `DISTER_ERR_LOCKED` if another process uses the directory; after other errors, the directory is removed.
 */
export function prepareDirectory(
  { fileSystem, removeTree }: Pick<OfflineParts, "fileSystem" | "removeTree">,
  directory: string,
): () => void {
  try {
    fileSystem.makeDirectory(directory);
    const unlock = fileSystem.lock(join(directory, LOCK_NAME));
    for (const name of fileSystem.list(directory)) if (!isLock(name)) removeTree(join(directory, name));
    return unlock;
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_LOCKED")) removeTree(directory);
    throw error;
  }
}

/**
 * Call this before a locked directory is moved or removed. On Windows, it releases the lock, because Windows moves no directory that
 * contains an open file. For the same reason, the move fails if a node starts in the meantime. Other systems keep the lock.
 * @param unlock - must allow a second call.
 */
export function allowMove(unlock: () => void): void {
  if (process.platform === "win32") unlock();
}

/** Renames a directory durably, including its empty lock file. See {@link allowMove}. */
export function moveDirectory(
  fileSystem: FileSystem,
  { savePath }: DataDirectories,
  names: { from: string; to: string },
): void {
  fileSystem.rename(names.from, names.to);
  fileSystem.syncDirectory(savePath);
}

/**
 * Makes a complete directory the data directory. A start that has failed early leaves a data directory with only a lock, which is replaced.
 * @throws DisterError `DISTER_ERR_LOCKED` if a node holds that lock.
 */
export function putInPlace(
  { fileSystem, removeTree }: Pick<OfflineParts, "fileSystem" | "removeTree">,
  place: DataDirectories,
  from: string,
): void {
  if (fileSystem.exists(place.directory)) {
    const unlock = fileSystem.lock(join(place.directory, LOCK_NAME));
    try {
      assertNoData(fileSystem, place);
      allowMove(unlock);
      removeTree(place.directory);
    } finally {
      unlock();
    }
  }
  moveDirectory(fileSystem, place, { from, to: place.directory });
}

export function assertNoData(fileSystem: FileSystem, { directory }: DataDirectories): void {
  if (hasData(fileSystem, directory))
    throw unusable(`${directory} already contains data: run dister node reset to move it aside`);
}

/** An unused name next to the data directory, such as `dister.db.reset-20261122T173416Z`. */
export function backupName(fileSystem: FileSystem, directory: string, command: string, wallMs: number): string {
  const time = new Date(wallMs).toISOString().replace(/[-:]|\.\d+/g, "");
  const name = `${directory}.${command}-${time}`;
  for (let count = 2; ; count++) {
    const candidate = count === 2 ? name : `${name}-${count - 1}`;
    if (!fileSystem.exists(candidate)) return candidate;
  }
}

function isLock(name: string): boolean {
  return name === LOCK_NAME || name.startsWith(`${LOCK_NAME}.`);
}
