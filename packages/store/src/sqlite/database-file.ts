import { access, chmod, open, realpath, rename, rm, stat, statfs, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { checkString } from "@dister/types/internal/arguments";
import { diskError, syncDirectory } from "@dister/types/internal/files";
import { MEMORY_PATH } from "./database.ts";

/** Access for the owner only, because services can have passwords. SQLite uses the same mode for its side files. */
export const FILE_MODE = 0o600;

/** Additional files of a SQLite database. */
const SIDE_FILES = ["-wal", "-shm", "-journal"];

/** Returns the path of the database that is built from a received snapshot, and then replaces the current database. */
export function incomingPath(path: string): string {
  return path === MEMORY_PATH ? MEMORY_PATH : `${path}.incoming`;
}

/** File with the received chunks of an incomplete snapshot; it survives the process. */
export function incomingChunksPath(path: string): string {
  return `${path}.incoming-chunks`;
}

/** File with the snapshot that is ready to send. */
export function outgoingPath(path: string): string {
  return `${path}.outgoing`;
}

/** Returns the path of the database that is written from memory, and then replaces the current database. */
export function rewrittenPath(path: string): string {
  return `${path}.new`;
}

/**
 * Returns true if the free disk space is over three times the size of the database: enough for a new copy, its write-ahead log,
 * and a reserve.
 */
export async function hasRoomForRewrite(path: string): Promise<boolean> {
  const [{ size }, { bavail, bsize }] = await guarded("read", path, () => Promise.all([stat(path), statfs(path)]));
  return bavail * bsize > 3 * size;
}

/** Returns the path of the lock of a database. A symbolic link has the same lock as its target. */
export async function lockPath(path: string): Promise<string> {
  return `${(await exists(path)) ? await guarded("open", path, () => realpath(path)) : path}.lock`;
}

/** Makes the commits of a closed database durable, if another process has kept SQLite from copying them into the database. */
export async function syncWriteAheadLog(path: string): Promise<void> {
  if (!(await exists(`${path}-wal`))) return;
  await syncFile(`${path}-wal`);
  await guarded("sync", dirname(path), () => syncDirectory(dirname(path)));
}

/** Creates the database file if it is missing, with access for the owner only, and removes unfinished databases. */
export async function prepareFile(path: string): Promise<void> {
  if (path === MEMORY_PATH) return;
  await removeDatabase(incomingPath(path));
  await removeDatabase(rewrittenPath(path));
  await guarded("open", path, async () => {
    if (await exists(path)) return chmod(path, FILE_MODE);
    await createFile(path);
    await syncDirectory(dirname(path));
  });
}

/** Creates an empty database file and replaces any leftover. */
export async function createEmptyFile(path: string): Promise<void> {
  await removeDatabase(path);
  await guarded("create", path, () => createFile(path));
}

/** Removes a database with its side files; no effect if it is missing. */
export async function removeDatabase(path: string): Promise<void> {
  if (path === MEMORY_PATH) return;
  await removeFile(path);
  await removeSideFiles(path);
}

/**
 * Removes SQLite's `-wal`, `-shm`, and `-journal` files of a database. This discards the newest transactions, which exist only in
 * the write-ahead log.
 */
export async function removeSideFiles(path: string): Promise<void> {
  for (const suffix of SIDE_FILES) await removeFile(`${path}${suffix}`);
}

/** Removes a file; no effect if it is missing. */
export function removeFile(path: string): Promise<void> {
  return guarded("remove", path, () => rm(path, { force: true }));
}

/**
 * Renames a closed database to `<path>.damaged`, replacing any earlier file of that name. A store that is then opened at `path`
 * starts empty.
 * @returns the new path.
 * @throws DisterError `DISTER_ERR_DISK`.
 */
export async function moveDatabaseAside(path: string): Promise<string> {
  checkString("path", path);
  const aside = `${path}.damaged`;
  await removeDatabase(aside);
  await guarded("rename", path, async () => {
    // Rename the database file last. If a crash left its write-ahead log behind alone, that log would be replayed into the next
    // database.
    for (const suffix of [...SIDE_FILES, ""]) {
      if (await exists(`${path}${suffix}`)) await rename(`${path}${suffix}`, `${aside}${suffix}`);
      await syncDirectory(dirname(path));
    }
  });
  return aside;
}

/**
 * Replaces a database with a new one; both are closed. A crash at any time leaves one complete database: the old one
 * before the rename, the new one after it.
 * @throws DisterError `DISTER_ERR_DISK`; `path` then still has a complete database.
 */
export function replaceDatabase(path: string, incoming: string): Promise<void> {
  return guarded("replace", path, async () => {
    // A remaining write-ahead log of the old database would be replayed into the new one.
    if (await exists(`${path}-wal`))
      throw new Error("the write-ahead log still exists. Close every other program that has the database open");
    await sync(incoming);
    // The removal of the log must be durable before the rename, hence two syncs of the directory.
    await syncDirectory(dirname(path));
    await rename(incoming, path);
    await syncDirectory(dirname(path));
  });
}

function createFile(path: string): Promise<void> {
  return writeFile(path, "", { flag: "wx", mode: FILE_MODE });
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

/** @throws DisterError `DISTER_ERR_DISK`, `DISTER_ERR_DISK_FULL`. */
export function syncFile(path: string): Promise<void> {
  return guarded("sync", path, () => sync(path));
}

async function sync(path: string): Promise<void> {
  // Windows syncs only a file that is open for writing.
  const handle = await open(path, "r+");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Runs a file operation, and converts its errors to `DISTER_ERR_DISK` or `DISTER_ERR_DISK_FULL`. */
export async function guarded<T>(operation: string, path: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (cause) {
    throw diskError(operation, path, cause, (cause as Error).message);
  }
}
