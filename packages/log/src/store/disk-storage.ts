import { resolve } from "node:path";
import type { ReplicaStorage } from "@dister/types";
import { checkFields, checkNoSurplus, checkString } from "@dister/types/internal/arguments";
import { systemClock } from "@dister/types/system";
import { FileWatch } from "../file-system/file-watch.ts";
import { NodeFileSystem } from "../file-system/node-file-system.ts";
import { LOG_DEFAULTS, type LogTuning, tuningOf } from "../files/options.ts";
import { openLog } from "./open-log.ts";

/**
 * Returns the `storage` of a replica of `@dister/raft`. Nothing is opened until the replica starts.
 * @param directory - a directory on a local disk, for this replica alone. It is created if it is missing.
 * @throws DisterError `DISTER_ERR_INVALID`.
 * @example
 * ```js
 * const replica = await startReplica({ address, network, stateMachine, storage: diskStorage("/var/lib/queue") });
 * ```
 */
export function diskStorage(
  directory: string,
  options: Partial<LogTuning> = {},
  ...surplus: undefined[]
): ReplicaStorage {
  checkNoSurplus(surplus);
  checkString("directory", directory);
  checkFields("options", options, Object.keys(LOG_DEFAULTS));
  const tuning = tuningOf(options);
  const fileSystem = new NodeFileSystem();
  return {
    fileSystem,
    directory: resolve(directory),
    openLog: (place, logger) => openLog({ ...tuning, ...place, fileSystem, logger }),
    watch: (paths, onLost) => FileWatch.start(paths, { clock: systemClock, onLost, version: () => 0 }),
  };
}
