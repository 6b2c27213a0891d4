/** The layout of the files, for dister's own tools. These functions trust their arguments, and may change in any release. */
export { type DumpedFile, type DumpedRecord, dumpFile } from "./dump/dump.ts";
export { FileWatch } from "./file-system/file-watch.ts";
export { dataOffsetOf, type FileHeader, fileNameOf } from "./format/file-header.ts";
export { ITEM_BYTES, type Item, packItem, unpackItem } from "./format/item.ts";
