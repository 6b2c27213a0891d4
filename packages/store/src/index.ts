/** The state machine in SQLite, and the codec of its commands. */
export { decodeEntry } from "./apply.ts";
export { type OldNumbers, startIndex } from "./backup/renumber.ts";
export { type BackupTarget, inspectBackup, restoreBackup, type VerifiedBackup } from "./backup/restore.ts";
export { type BackupFacts, backupStream } from "./backup/stream.ts";
export { decodeCommand, encodeCommand, type GivenCommand } from "./commands.ts";
export { openStore } from "./open-store.ts";
export { stateHash } from "./snapshot/state-hash.ts";
export { moveDatabaseAside } from "./sqlite/database-file.ts";
export { takeFileLock } from "./sqlite/file-lock.ts";
export { olderStateError, STATE_VERSION, STATE_VERSION_MIN } from "./state-version.ts";
export type { Store } from "./store.ts";
export type { StoreComponents, StoreOptions } from "./store-arguments.ts";
