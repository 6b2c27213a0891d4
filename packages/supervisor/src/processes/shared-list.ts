// The paths that are shared on a machine, and the data that older releases still have at those paths.

import { existsSync, readFileSync } from "node:fs";
import { lstat, opendir, readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { SHARED_DIRECTORY } from "@dister/model";
import { ignoreMissing, type ReleaseDirectory } from "./release-directory.ts";

/** Follows the name of a directory that has made way for a link to the shared directory. */
export const UNSHARED = ".unshared-";

/** @param records - the path of `.dister`. */
export function sharedListPath(records: string): string {
  return join(records, `${SHARED_DIRECTORY}.paths`);
}

export function listedPaths(records: string): string[] {
  const path = sharedListPath(records);
  return existsSync(path) ? (JSON.parse(readFileSync(path, "utf8")) as string[]) : [];
}

/** Returns a directory of a release to which its program has written before that path became shared. It may be the only copy. */
export async function unsharedData(release: ReleaseDirectory): Promise<string | undefined> {
  const completedMs = await release.completedMs();
  if (completedMs === undefined) return undefined;
  for (const listed of listedPaths(release.records)) {
    const parent = dirname(join(release.path, listed));
    for (const entry of (await readdir(parent, { withFileTypes: true }).catch(ignoreMissing)) ?? []) {
      const isAtPath = entry.name === basename(listed) || entry.name.startsWith(basename(listed) + UNSHARED);
      const path = join(parent, entry.name);
      if (isAtPath && entry.isDirectory() && (await hasChangedSince(path, completedMs))) return path;
    }
  }
  return undefined;
}

/** Uses the time of the last change of each inode, which a program cannot set. */
async function hasChangedSince(directory: string, sinceMs: number): Promise<boolean> {
  for await (const entry of await opendir(directory)) {
    const path = join(directory, entry.name);
    if ((await lstat(path)).ctimeMs > sinceMs) return true;
    if (entry.isDirectory() && (await hasChangedSince(path, sinceMs))) return true;
  }
  return false;
}
