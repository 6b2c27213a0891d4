// Replaces a file atomically through the `FileSystem` contract, so that tests can crash the disk at every step. A crash or a failure
// leaves the old or the new content, and may leave a draft, which the next replacement removes.

import { dirname } from "node:path";
import type { FilePart, FileSystem } from "@dister/types";

/** Returns the path at which a file is written before it gets its name. */
export function draftOf(path: string): string {
  return `${path}.new`;
}

/**
 * Creates or replaces a file, and resolves when the new content survives a power loss. One call at a time for each path.
 * @throws DisterError `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`.
 */
export async function replaceDurably(fileSystem: FileSystem, path: string, parts: readonly FilePart[]): Promise<void> {
  const { background } = fileSystem;
  const draft = draftOf(path);
  if (fileSystem.exists(draft)) await background.remove(draft);
  const file = await background.open(draft, "create");
  try {
    await background.write(file, parts);
    await file.datasync();
  } finally {
    file.close();
  }
  await background.rename(draft, path);
  await background.syncDirectory(dirname(path));
}

/** Blocking {@link replaceDurably}, for startup and offline commands. */
export function replaceDurablyNow(fileSystem: FileSystem, path: string, parts: readonly FilePart[]): void {
  const draft = draftOf(path);
  if (fileSystem.exists(draft)) fileSystem.remove(draft);
  const file = fileSystem.open(draft, "create");
  try {
    for (const [position, bytes] of parts) file.writeAt([bytes], position);
    file.datasyncNow();
  } finally {
    file.close();
  }
  fileSystem.rename(draft, path);
  fileSystem.syncDirectory(dirname(path));
}
