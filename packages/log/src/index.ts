export { NodeFileSystem } from "./file-system/node-file-system.ts";
export { LOG_DEFAULTS, type LogTuning } from "./files/options.ts";
export type { LogIdentity } from "./format/file-header.ts";
export type { DiskLog } from "./store/disk-log.ts";
export type { GivenWrite } from "./store/given-write.ts";
export { type LogComponents, type LogOptions, openLog } from "./store/open-log.ts";
