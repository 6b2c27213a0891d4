/**
 * The exports of this package that even a client node, which stores no data, needs. Importing them does not load the state
 * machine.
 */
export { takeFileLock } from "./sqlite/file-lock.ts";
export { STATE_VERSION } from "./state-version.ts";
