/** Folders, exports, histories, and the reserved prefix of keys. */

export { afterFolder, folderOf, type KvPageQuery } from "./folders.ts";
export { exportLine, isExported } from "./key-export.ts";
export { isReservedKey, prefixIncludes, RESERVED_PREFIX, skipsReservedKeys } from "./reserved-prefix.ts";
export { betweenVersions } from "./succession.ts";
