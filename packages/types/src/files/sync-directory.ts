// Makes the created, renamed, and removed names in a directory durable.

import { closeSync, fsyncSync, openSync } from "node:fs";
import { open } from "node:fs/promises";

/** Resolves when the names in a directory survive a power loss. Does nothing on Windows. @throws the error of the system. */
export async function syncDirectory(path: string): Promise<void> {
  if (!canSyncDirectories()) return;
  const directory = await open(path, "r");
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

/** Blocking {@link syncDirectory}, for startup and offline commands. */
export function syncDirectoryNow(path: string): void {
  if (!canSyncDirectories()) return;
  const descriptor = openSync(path, "r");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Windows refuses this sync with EPERM. Like SQLite, dister leaves the names to the journal of the file system there. */
function canSyncDirectories(): boolean {
  return process.platform !== "win32";
}
