import { chmodSync, closeSync, existsSync, fsyncSync, openSync, rmSync } from "node:fs";
import { open, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { DisterError } from "@dister/types";
import { MEMORY_PATH } from "./database.ts";

/** Access for the owner only, because services can have passwords. SQLite uses the same mode for its side files. */
export const FILE_MODE = 0o600;

/** Additional files of a SQLite database. */
const SIDE_FILES = ["-wal", "-shm", "-journal"];

/** Database file for a snapshot before it replaces the current database. */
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

/**
 * Creates the database file if it is missing, with access for the owner only, and removes an unfinished incoming
 * database.
 */
export function prepareFile(path: string): void {
  if (path === MEMORY_PATH) return;
  removeDatabase(incomingPath(path));
  guard("open", path, () => {
    if (existsSync(path)) chmodSync(path, FILE_MODE);
    else createDurably(path);
  });
}

/** Creates an empty database file for a snapshot and replaces any leftover. */
export function prepareIncoming(path: string): void {
  if (path === MEMORY_PATH) return;
  removeDatabase(path);
  guard("create", path, () => createFile(path));
}

/** Removes a database with its side files; no effect if it is missing. */
export function removeDatabase(path: string): void {
  if (path === MEMORY_PATH) return;
  guard("remove", path, () => {
    for (const suffix of ["", ...SIDE_FILES]) rmSync(`${path}${suffix}`, { force: true });
  });
}

/** Removes a file; no effect if it is missing. */
export function removeFile(path: string): void {
  guard("remove", path, () => rmSync(path, { force: true }));
}

/**
 * Replaces a database with a new one; both are closed. A crash at any time leaves one complete database: the old one
 * before the rename, the new one after it.
 * @throws DisterError `DISTER_ERR_DISK`; `path` then still has a complete database.
 */
export async function replaceDatabase(path: string, incoming: string): Promise<void> {
  try {
    // A remaining write-ahead log of the old database would be replayed into the new one.
    if (existsSync(`${path}-wal`)) throw new Error("the write-ahead log still exists");
    await sync(incoming);
    // The removal of the log must be durable before the rename, hence two syncs of the directory.
    await sync(dirname(path));
    await rename(incoming, path);
    await sync(dirname(path));
  } catch (cause) {
    throw diskError("replace", path, cause);
  }
}

function createFile(path: string): void {
  closeSync(openSync(path, "wx", FILE_MODE));
}

function createDurably(path: string): void {
  createFile(path);
  const directory = openSync(dirname(path), "r");
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}

/** @throws DisterError `DISTER_ERR_DISK`, `DISTER_ERR_DISK_FULL`. */
export function syncFile(path: string): Promise<void> {
  return sync(path).catch((cause: unknown) => Promise.reject(diskError("sync", path, cause)));
}

async function sync(path: string): Promise<void> {
  const handle = await open(path, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

function guard(operation: string, path: string, run: () => void): void {
  try {
    run();
  } catch (cause) {
    throw diskError(operation, path, cause);
  }
}

/** Converts the error of a file operation to an error of the catalog. */
export function diskError(operation: string, path: string, cause: unknown): DisterError {
  const { code, message: reason } = cause as NodeJS.ErrnoException;
  if (code === "ENOSPC") return new DisterError("DISTER_ERR_DISK_FULL", { path }, { cause });
  return new DisterError("DISTER_ERR_DISK", { operation, path, reason }, { cause });
}
