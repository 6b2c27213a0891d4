import { join } from "node:path";
import { type Identity, IdentityFile } from "@dister/server";
import { isDisterError } from "@dister/types";
import { allowMove, backupName, dataDirectories, LOCK_NAME, moveDirectory, unusable } from "./data-directories.ts";
import type { OfflineParts } from "./offline-parts.ts";

export interface ResetOptions {
  readonly savePath: string;
  /** Delete the data instead of moving it aside. */
  readonly remove: boolean;
  /** Shows the data directory and asks for confirmation; rejects to cancel without changes. */
  readonly confirm: (found: ResetFound) => Promise<void>;
}

/** The data directory to reset. */
export interface ResetFound {
  readonly directory: string;
  /** The identity of the node in the directory; null if it cannot be read. */
  readonly identity: Identity | null;
  /** Why the identity cannot be read. */
  readonly problem: string | null;
}

export interface ResetDone {
  readonly directory: string;
  /** New path of the old data; null if it was deleted. */
  readonly aside: string | null;
}

/**
 * Resets a node by renaming its data directory, which is atomic: after a crash, the node is either unchanged or new. Temporary
 * directories of a restore or a recovery are renamed first. With `remove`, the renamed directories are then deleted; a crash can leave
 * a part of them, which is unused.
 * @throws DisterError `DISTER_ERR_LOCKED` while the node runs, `DISTER_ERR_IDENTITY` if there is nothing to reset.
 */
export async function reset(parts: OfflineParts, options: ResetOptions): Promise<ResetDone> {
  const { fileSystem } = parts;
  const place = dataDirectories(options.savePath);
  const { directory, restoring, recoveringDraft, recovering } = place;
  const found = [restoring, recoveringDraft, recovering, directory].filter((one) => fileSystem.exists(one));
  const last = found.at(-1);
  if (last === undefined) throw unusable(`nothing to reset: ${directory} does not exist`);
  const unlock = fileSystem.lock(join(last, LOCK_NAME));
  try {
    await options.confirm({ directory: last, ...identityOf(parts, last) });
    let aside = "";
    for (const from of found) {
      aside = backupName(fileSystem, from, "reset", parts.wallMs());
      if (from === last) allowMove(unlock);
      moveDirectory(fileSystem, place, { from, to: aside });
      if (options.remove) parts.removeTree(aside);
    }
    if (options.remove) fileSystem.syncDirectory(place.savePath);
    return { directory: last, aside: options.remove ? null : aside };
  } finally {
    unlock();
  }
}

function identityOf({ fileSystem }: OfflineParts, directory: string): Pick<ResetFound, "identity" | "problem"> {
  try {
    return { identity: IdentityFile.read(fileSystem, directory), problem: null };
  } catch (error) {
    if (!isDisterError(error)) throw error;
    return { identity: null, problem: error.message };
  }
}
