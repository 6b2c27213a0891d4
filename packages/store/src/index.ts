/** The state machine in SQLite, and the codec of its commands. */

export { DisterError, isDisterError } from "@dister/types";
export { decodeCommand, encodeCommand, type GivenCommand } from "./commands.ts";
export type { PageQuery } from "./keys/key-view.ts";
export { openStore } from "./open-store.ts";
export { stateHash } from "./snapshot/state-hash.ts";
export { takeFileLock } from "./sqlite/file-lock.ts";
export type { Store } from "./store.ts";
export type { StoreOptions } from "./store-arguments.ts";
