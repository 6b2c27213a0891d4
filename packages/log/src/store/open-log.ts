import { join } from "node:path";
import { type FileSystem, LIMITS, type Logger } from "@dister/types";
import {
  checkBoolean,
  checkFields,
  checkHexId,
  checkMethods,
  checkNoSurplus,
  checkObject,
  checkString,
  guardedLogger,
  invalidArgument,
} from "@dister/types/internal/arguments";
import { NodeFileSystem } from "../file-system/node-file-system.ts";
import type { LogContext } from "../files/log-context.ts";
import { LOG_DEFAULTS, type LogTuning, tuningOf } from "../files/options.ts";
import type { LogIdentity } from "../format/file-header.ts";
import { recoverLog } from "../recovery/recovery.ts";
import { DiskLog } from "./disk-log.ts";

/** The options of {@link openLog}. Only `directory` is required. */
export interface LogOptions extends Partial<LogTuning> {
  /** Directory for this log only; created if it is missing. */
  readonly directory: string;
  /**
   * The node that owns the log. It is written into every file, and checked at the next start: the node id and the group must
   * match, and so must the cluster id, unless either side has none yet. Default: the same owner for every log.
   */
  readonly identity?: LogIdentity;
  /**
   * Set this if you can get lost entries back, as a replica does from its leader. A damaged log is then truncated before the damage
   * and opened, and `repairPoint()` says up to which index you must append the entries again. By default, such a log is refused.
   * A log whose first files are missing opens too, so compare `firstIndex()` with the first entry that you need.
   */
  readonly canRepair?: boolean;
  /** Default: the local disk. */
  readonly fileSystem?: FileSystem;
  /** For example `console` or `pino()`. Default: warnings and errors go to standard error. */
  readonly logger?: Logger;
}

const NO_IDENTITY: LogIdentity = Object.freeze({ group: "", nodeId: "0000000000000000", clusterId: "" });
const OPTIONS = ["directory", "identity", "canRepair", "fileSystem", "logger"];
const FILE_SYSTEM_METHODS = ["makeDirectory", "list", "exists", "open", "remove", "rename", "syncDirectory", "lock"];

/**
 * Opens or creates the log in a directory, and removes a torn last batch. If entries that may have been acknowledged are damaged,
 * the log is refused. With `canRepair`, it is instead truncated before them and marked, and the damaged files are kept as backups.
 * @returns the log; its `recovery` describes what was found.
 * @throws DisterError `DISTER_ERR_LOCKED` if it is already open, here or in another process;
 *   `DISTER_ERR_LOG_CORRUPT` with file, offset, and reason for damage, and with `canRepair` only if its extent is unknown: nothing is changed then;
 *   `DISTER_ERR_IDENTITY` for the log of another node; `DISTER_ERR_INVALID` for an invalid option;
 *   `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`.
 * @see packages/log/docs/log-file.md
 * @example
 * ```js
 * await using log = await openLog({ directory: "orders-log" });
 * await log.append({ entries: [{ index: log.lastIndex() + 1, payload: Buffer.from("tea") }] });
 * for (const { index, payload } of log.read(log.firstIndex())) console.log(index, payload.toString());
 * ```
 */
export async function openLog(options: LogOptions, ...surplus: undefined[]): Promise<DiskLog> {
  checkNoSurplus(surplus);
  const context = contextOf(options);
  context.fileSystem.makeDirectory(context.directory);
  const unlock = context.fileSystem.lock(join(context.directory, "lock"));
  try {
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

/** Checks the options of {@link openLog}, and adds the defaults. */
function contextOf(options: LogOptions): LogContext {
  checkFields("options", options, [...OPTIONS, ...Object.keys(LOG_DEFAULTS)]);
  const { directory, identity = NO_IDENTITY, canRepair = false, fileSystem = new NodeFileSystem() } = options;
  checkString("options.directory", directory);
  checkBoolean("options.canRepair", canRepair);
  checkMethods("options.fileSystem", fileSystem, FILE_SYSTEM_METHODS);
  if (options.logger !== undefined) checkMethods("options.logger", options.logger, ["info", "warn", "error"]);
  const logger = guardedLogger(options.logger);
  return { fileSystem, logger, directory, identity: checkedIdentity(identity), tuning: tuningOf(options), canRepair };
}

function checkedIdentity(identity: LogIdentity): LogIdentity {
  checkObject("options.identity", identity);
  const { group, nodeId, clusterId } = identity;
  checkHexId("options.identity.nodeId", nodeId);
  if (clusterId !== "") checkHexId("options.identity.clusterId", clusterId);
  // Half of a surrogate pair would be stored as another character, and the next start would refuse the log.
  if (typeof group !== "string" || group.length > LIMITS.nameCharsMax || !group.isWellFormed()) {
    throw invalidArgument(
      "options.identity.group",
      group,
      `well-formed text of up to ${LIMITS.nameCharsMax} characters`,
    );
  }
  return { group, nodeId, clusterId };
}
