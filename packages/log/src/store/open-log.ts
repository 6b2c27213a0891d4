import { join } from "node:path";
import { DisterError, type FileSystem, isHexId, LIMITS, type Logger } from "@dister/types";
import { type LogTuning, tuningOf } from "../files/options.ts";
import type { LogIdentity } from "../format/file-header.ts";
import { recoverLog } from "../recovery/recovery.ts";
import { DiskLog } from "./disk-log.ts";

/** The environment of a log. */
export interface LogComponents {
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
}

/** Folder, owner, and tuning of a log. */
export interface LogOptions extends Partial<LogTuning> {
  /** Folder for this log only; created if it is missing. */
  readonly directory: string;
  /**
   * The node that owns the log. It is written into every file, and checked at the next start: the node id and the group must
   * match, and so must the cluster id, unless either side has none yet.
   */
  readonly identity: LogIdentity;
}

/**
 * Opens or creates the log in a folder, and removes a torn last batch. If entries that may have been acknowledged are damaged,
 * the log is truncated before them and marked as damaged, and the damaged files are kept as backups.
 * @returns the log; its `recovery` describes what was found.
 * @throws DisterError `DISTER_ERR_LOCKED` if it is already open, here or in another process;
 *   `DISTER_ERR_LOG_CORRUPT` with file, offset, and reason if the extent of damage is unknown: nothing is changed then;
 *   `DISTER_ERR_IDENTITY` for the log of another node; `DISTER_ERR_INVALID` for an invalid option;
 *   `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`.
 * @see docs/formats/log-file.md
 */
export async function openLog(log: { components: LogComponents; options: LogOptions }): Promise<DiskLog> {
  const { components, options } = log;
  const { directory, identity } = options;
  checkIdentity(identity);
  const tuning = tuningOf(options);
  components.fileSystem.makeDirectory(directory);
  const unlock = components.fileSystem.lock(join(directory, "lock"));
  try {
    const context = { ...components, directory, identity, tuning };
    const found = await recoverLog(context);
    const log = new DiskLog(context, found, unlock);
    if (found.isHardStateMissing) await restoreHardState(log);
    return log;
  } catch (error) {
    unlock();
    throw error;
  }
}

/** Appends the hard state to the log if only the state file has it, so that there are two copies before it is used. */
async function restoreHardState(log: DiskLog): Promise<void> {
  try {
    await log.append({ entries: [], hardState: log.hardState() });
  } catch (error) {
    await log.close();
    throw error;
  }
}

function checkIdentity({ group, nodeId, clusterId }: LogIdentity): void {
  const refuse = (field: string, got: string, allowed: string): never => {
    throw new DisterError("DISTER_ERR_INVALID", { field, got, allowed });
  };
  if (!isHexId(nodeId)) refuse("nodeId", nodeId, "16 hexadecimal digits");
  if (clusterId !== "" && !isHexId(clusterId)) refuse("clusterId", clusterId, "16 hexadecimal digits or an empty text");
  if (group.length > LIMITS.nameCharsMax) refuse("group", group, `up to ${LIMITS.nameCharsMax} characters`);
}
