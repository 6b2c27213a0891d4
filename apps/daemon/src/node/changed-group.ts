import { rmSync } from "node:fs";
import { join } from "node:path";
import { type Identity, IdentityFile } from "@dister/server";
import type { FileSystem } from "@dister/types";

/**
 * Moves the data directory of a node that has never belonged to a cluster to the configured group, so that an operator can correct
 * a wrong `Group`. The node keeps its id. Its log is deleted, because the log's files name the group; without a cluster, they
 * contain no entry.
 */
export function followChangedGroup(
  stored: Identity,
  { fileSystem, directory, group }: { fileSystem: FileSystem; directory: string; group: string },
): void {
  const { followed: _clusterOfOldGroup, ...old } = stored;
  if (old.group === group || old.clusterId !== "" || old.accepted !== null) return;
  // A log that this identity has not made may be that of a member whose identity file was lost.
  if (old.logMade) rmSync(join(directory, "log"), { recursive: true, force: true });
  fileSystem.syncDirectory(directory);
  IdentityFile.make({ fileSystem, directory, identity: { ...old, logMade: false, group } });
}
