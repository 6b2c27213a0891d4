// Finds out whether another user of this machine could have planted a file, or could replace or read it.

import { lstatSync, readFileSync, readlinkSync, type Stats, statSync } from "node:fs";
import { userInfo } from "node:os";
import { dirname, join } from "node:path";
import { DisterError } from "../base/errors.ts";

/** How strictly a path is judged. */
export interface PathTrust {
  /**
   * Trusts any owner and group that an administrator has chosen, as for a directory of code that a team shares. A path is then a
   * problem only if every user can write to it, or could have created it first.
   */
  readonly isShared?: boolean;
  /** Throws the error of the system for a missing path, which another user could create right after the check. */
  readonly mustExist?: boolean;
  /** A further user to trust, with its group, such as the caller of sudo. */
  readonly caller?: { readonly uid: number; readonly gid: number };
}

const MODE = { groupWrites: 0o020, allRead: 0o004, allWrite: 0o002, sticky: 0o1000 };
/** The system refuses a path with more links than this. */
const LINKS_MAX = 40;

/** Whether the mode of a file lets every user read it. False for a missing file, and on Windows, where modes do not control access. */
export function isReadableByAll(path: string): boolean {
  if (process.geteuid === undefined) return false;
  return ((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & MODE.allRead) !== 0;
}

/**
 * Says how a user other than this one and root can change a path, any directory above it, or any link on the way. Returns undefined if
 * no such user can, and always on Windows. A path that does not exist yet is judged by its directories, so check again after creating it.
 */
export function pathProblem(path: string, trust: PathTrust = {}): string | undefined {
  const { isShared = false, mustExist = false, caller } = trust;
  if (process.geteuid === undefined) return undefined;
  // Also trust the owner of `/`, because in a user namespace root's files have a different uid.
  const trusted = [process.geteuid(), 0, lstatSync("/").uid, caller?.uid];
  // The path is not normalized, because `..` after a link leads to the parent of its target.
  const names = namesIn(path.startsWith("/") ? path : `${process.cwd()}/${path}`);
  let directory = "/";
  for (let linkCount = 0; names.length > 0 && linkCount <= LINKS_MAX;) {
    const entry = join(directory, names.shift()!);
    const stats = mustExist ? lstatSync(entry) : statsOf(entry);
    if (stats === undefined) return undefined;
    const isOwnerChosen = isShared && (lstatSync(directory).mode & MODE.allWrite) === 0;
    if (!trusted.includes(stats.uid) && !isOwnerChosen) return `${entry} belongs to another user (uid ${stats.uid})`;
    if (stats.isSymbolicLink()) {
      const target = readlinkSync(entry);
      names.unshift(...namesIn(target));
      if (target.startsWith("/")) directory = "/";
      linkCount++;
      continue;
    }
    directory = entry;
    // In a sticky directory such as /tmp, users cannot replace each other's entries.
    if (stats.mode & MODE.sticky && names.length > 0) continue;
    if (stats.mode & MODE.allWrite) return `every user can write to ${entry}`;
    if (stats.mode & MODE.groupWrites && !isShared && stats.gid !== caller?.gid && !isOwnGroup(stats.gid))
      return `the group ${stats.gid} can write to ${entry}`;
  }
  return undefined;
}

/** @throws DisterError `DISTER_ERR_CONFIG` if the path has a {@link pathProblem}. */
export function assertPrivatePath(path: string, trust?: PathTrust): void {
  const problem = pathProblem(path, trust);
  if (problem === undefined) return;
  const message = `cannot trust ${path}: ${problem}. Choose another place, or correct that with chown or "chmod go-w"`;
  throw new DisterError("DISTER_ERR_CONFIG", {}, { message });
}

/**
 * Reads a text file that only this user and root can have written.
 * @throws DisterError `DISTER_ERR_CONFIG` if the file or its directory has a {@link pathProblem}, and the errors of the system.
 */
export function readPrivateFile(path: string): string {
  assertPrivatePath(dirname(path));
  assertPrivatePath(path, { mustExist: true });
  return readFileSync(path, "utf8");
}

function namesIn(path: string): string[] {
  return path.split("/").filter((name) => name !== "" && name !== ".");
}

/** Returns undefined for a path that this user cannot reach, and therefore cannot use either. */
function statsOf(path: string): Stats | undefined {
  try {
    return lstatSync(path);
  } catch {
    return undefined;
  }
}

/**
 * Whether a group is root's, or this user's private group. Many systems give each user such a group, and make new files writable
 * for it.
 */
function isOwnGroup(gid: number): boolean {
  if (gid === 0) return true;
  try {
    const { username } = userInfo();
    const groups = readFileSync("/etc/group", "utf8").split("\n");
    const [, , id, members] = groups.find((line) => line.startsWith(`${username}:`))?.split(":") ?? [];
    return Number(id) === gid && (members === "" || members === username);
  } catch {
    return false;
  }
}
