export { type DumpedFile, type DumpedRecord, dumpFile } from "./dump/dump.ts";
export { NodeFileSystem } from "./file-system/node-file-system.ts";
export { LOG_DEFAULTS, type LogTuning } from "./files/options.ts";
export { dataOffsetOf, type FileHeader, fileNameOf, type LogIdentity } from "./format/file-header.ts";
export { ITEM_BYTES, type Item, packItem, unpackItem } from "./format/item.ts";
export { DiskLog } from "./store/disk-log.ts";
export { type LogComponents, type LogOptions, openLog } from "./store/open-log.ts";
