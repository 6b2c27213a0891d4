/** The part of the main entry that a client node needs. It does not load the state machine. */
export { takeFileLock } from "./sqlite/file-lock.ts";
export { STATE_VERSION } from "./state-version.ts";
