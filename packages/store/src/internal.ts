/** What only dister's own packages use. It can change in any release. */

export { REUSABLE_BYTES_MAX, roleRevision } from "./access/commands.ts";
export { decodeEntry } from "./apply.ts";
export { type OldNumbers, startIndex } from "./backup/renumber.ts";
export { type BackupTarget, inspectBackup, restoreBackup, type VerifiedBackup } from "./backup/restore.ts";
export { memberIdByName } from "./backup/restored-instances.ts";
export { type BackupFacts, backupStream } from "./backup/stream.ts";
export {
  changesAccess,
  commandGrowth,
  commandStateVersion,
  encodeStamped,
  isPurge,
  restampCommand,
} from "./commands.ts";
export { HAND_OVER_VERSION } from "./owners/hand-over.ts";
export { LAST_RESORT_END_VERSION } from "./services/commands.ts";
export { ZONES_VERSION } from "./services/machine-zones.ts";
export { instanceRevision, serviceRevision } from "./services/revisions.ts";
export { moveDatabaseAside } from "./sqlite/database-file.ts";
export { assertInstalled } from "./sqlite/installation.ts";
export { STATE_VERSION } from "./state-version.ts";
