export { DisterError, isDisterError } from "@dister/types";
export { NodeFileSystem } from "./file-system/node-file-system.ts";
export { LOG_DEFAULTS, type LogTuning } from "./files/options.ts";
export type { LogIdentity } from "./format/file-header.ts";
export type { DiskLog, StoredEntry } from "./store/disk-log.ts";
export { diskStorage } from "./store/disk-storage.ts";
export type { GivenWrite } from "./store/given-write.ts";
export { type LogOptions, openLog } from "./store/open-log.ts";
