// What root does with the directories of a service's user. That user can replace any path below its own directory with a link at any
// moment, so root changes only directories that nobody else can change, and leaves all other work to the user.

import { chmodSync, lchownSync, lstatSync, mkdirSync, rmdirSync, type Stats } from "node:fs";
import { dirname } from "node:path";
import { onDisk, pathProblem } from "@dister/types/internal/files";
import type { Account } from "../../machine/as-user.ts";
import type { System } from "../../machine/system.ts";
import { EMPTY_DIRECTORY } from "../scripts/index.ts";

/**
 * Creates a directory for a user, with its parents, unless it exists. Returns true if the directory was created.
 * @param path - an absolute path without `..`.
 * @throws DisterError if the directory would lie below one that others than root can change, and the user cannot create it there.
 */
export async function createUserDirectory(path: string, account: Account, system: System): Promise<boolean> {
  const chain = directoriesDownTo(path);
  const firstMissing = chain.findIndex((directory) => entryAt(directory) === undefined);
  if (firstMissing < 0) return false;
  if (!isRootsAlone(chain[firstMissing - 1]!)) {
    await system.runAs(account, ["mkdir", "-p", "--", path]);
    return true;
  }
  onDisk("create", path, () => {
    for (const directory of chain.slice(firstMissing)) {
      mkdirSync(directory, { mode: 0o700 });
      chmodSync(directory, 0o755);
    }
    lchownSync(path, account.uid, account.gid);
  });
  return true;
}

/**
 * Removes a user's directory, which lies in a directory of root. The user removes the content, and root only the empty directory.
 * @throws DisterError if the directory contains something that the user cannot remove.
 */
export async function removeUserDirectory(path: string, account: Account, system: System): Promise<void> {
  await system.runAs(account, ["sh", "-c", EMPTY_DIRECTORY, "sh", path]);
  onDisk("remove", path, () => rmdirSync(path));
}

/**
 * Returns the id of the user to whom root has given this directory, or a directory above it. Undefined if there is no such user. The
 * owners further down do not count, because that user can link to the directory of anyone else.
 */
export function chosenOwner(path: string): number | undefined {
  for (const directory of directoriesDownTo(path)) {
    const uid = entryAt(directory)?.uid;
    if (uid !== 0) return isRootsAlone(dirname(directory)) ? uid : undefined;
  }
  return undefined;
}

function isRootsAlone(directory: string): boolean {
  try {
    return pathProblem(directory, { mustExist: true }) === undefined;
  } catch {
    return false;
  }
}

/** Returns `/`, `/srv`, and `/srv/shop` for `/srv/shop`. */
function directoriesDownTo(path: string): string[] {
  return dirname(path) === path ? [path] : [...directoriesDownTo(dirname(path)), path];
}

function entryAt(path: string): Stats | undefined {
  return onDisk("read", path, () => lstatSync(path, { throwIfNoEntry: false }));
}
