import { join } from "node:path";
import { DisterError, type FileSystem, isDisterError } from "@dister/types/internal";
import type { OfflineParts } from "./offline-parts.ts";

/** The data folder of a node, and the temporary folders of offline commands next to it. */
export interface DataFolders {
  readonly savePath: string;
  readonly folder: string;
  /** Folder of an unfinished restore; renamed to `folder` when it is complete. */
  readonly restoring: string;
  /** Folder of an unfinished recovery. */
  readonly recoveringDraft: string;
  /** Folder of a complete recovery, before it replaces `folder`. */
  readonly recovering: string;
}

export const LOCK_NAME = "lock";

export function dataFolders(savePath: string): DataFolders {
  const folder = join(savePath, "dister.db");
  const recovering = `${folder}.recovering`;
  return { savePath, folder, restoring: `${folder}.restoring`, recoveringDraft: `${recovering}.new`, recovering };
}

/** An error for a data folder that does not allow the command. */
export function unusable(reason: string): DisterError {
  return new DisterError("DISTER_ERR_IDENTITY", { reason });
}

/** True if a folder has files other than a lock. */
export function hasData(fileSystem: FileSystem, folder: string): boolean {
  return fileSystem.exists(folder) && fileSystem.list(folder).some((name) => !isLock(name));
}

/**
 * Throws if there is no data folder because a restore or recovery was interrupted. The node would otherwise start empty.
 * @throws DisterError `DISTER_ERR_IDENTITY` with the next step.
 */
export function assertFinished(fileSystem: FileSystem, place: DataFolders): void {
  if (hasData(fileSystem, place.folder)) return;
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
 * Creates and locks a temporary folder, and removes the files of an earlier attempt.
 * @returns a function that releases the lock.
 * @throws DisterError `DISTER_ERR_LOCKED` if another process uses the folder; after other errors, the folder is removed.
 */
export function prepareFolder(
  { fileSystem, removeTree }: Pick<OfflineParts, "fileSystem" | "removeTree">,
  folder: string,
): () => void {
  try {
    fileSystem.makeDirectory(folder);
    const unlock = fileSystem.lock(join(folder, LOCK_NAME));
    for (const name of fileSystem.list(folder)) if (!isLock(name)) removeTree(join(folder, name));
    return unlock;
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_LOCKED")) removeTree(folder);
    throw error;
  }
}

/**
 * Call this before a locked folder is moved or removed. On Windows, it releases the lock, because Windows moves no folder that
 * contains an open file. For the same reason, the move fails if a node starts in the meantime. Other systems keep the lock.
 * @param unlock - must allow a second call.
 */
export function allowMove(unlock: () => void): void {
  if (process.platform === "win32") unlock();
}

/** Renames a folder durably, including its empty lock file. See {@link allowMove}. */
export function moveFolder(
  fileSystem: FileSystem,
  { savePath }: DataFolders,
  names: { from: string; to: string },
): void {
  fileSystem.rename(names.from, names.to);
  fileSystem.syncDirectory(savePath);
}

/**
 * Makes a complete folder the data folder. A start that has failed early leaves a data folder with only a lock, which is replaced.
 * @throws DisterError `DISTER_ERR_LOCKED` if a node holds that lock.
 */
export function putInPlace(
  { fileSystem, removeTree }: Pick<OfflineParts, "fileSystem" | "removeTree">,
  place: DataFolders,
  from: string,
): void {
  if (fileSystem.exists(place.folder)) {
    const unlock = fileSystem.lock(join(place.folder, LOCK_NAME));
    try {
      assertNoData(fileSystem, place);
      allowMove(unlock);
      removeTree(place.folder);
    } finally {
      unlock();
    }
  }
  moveFolder(fileSystem, place, { from, to: place.folder });
}

export function assertNoData(fileSystem: FileSystem, { folder }: DataFolders): void {
  if (hasData(fileSystem, folder))
    throw unusable(`${folder} already contains data: run dister node reset to move it aside`);
}

/** An unused name next to the data folder, such as `dister.db.reset-20261122T173416Z`. */
export function backupName(fileSystem: FileSystem, folder: string, command: string, wallMs: number): string {
  const time = new Date(wallMs).toISOString().replace(/[-:]|\.\d+/g, "");
  const name = `${folder}.${command}-${time}`;
  for (let count = 2; ; count++) {
    const candidate = count === 2 ? name : `${name}-${count - 1}`;
    if (!fileSystem.exists(candidate)) return candidate;
  }
}

function isLock(name: string): boolean {
  return name === LOCK_NAME || name.startsWith(`${LOCK_NAME}.`);
}
