import { inlineFiles } from "@dister/testing/internal";
import { DisterError, type FileHandle, type FileSystem } from "@dister/types";

/**
 * File system for one process. It fails after the process has ended, so that pending operations cannot change files of
 * the next process.
 * @param wrap - wraps each opened file; default: no wrapper.
 */
export function processFiles(
  inner: FileSystem,
  isAlive: () => boolean,
  wrap: (handle: FileHandle) => FileHandle = (handle) => handle,
): FileSystem {
  const files = (): FileSystem => {
    if (isAlive()) return inner;
    throw new DisterError("DISTER_ERR_DISK", { operation: "use", path: "/", reason: "ended" });
  };
  const blocking: Omit<FileSystem, "background"> = {
    makeDirectory: (path) => files().makeDirectory(path),
    list: (path) => files().list(path),
    exists: (path) => files().exists(path),
    open: (path, mode) => wrap(files().open(path, mode)),
    remove: (path) => files().remove(path),
    rename: (from, to) => files().rename(from, to),
    syncDirectory: (path) => files().syncDirectory(path),
    lock: (path) => files().lock(path),
  };
  return { ...blocking, background: inlineFiles(blocking) };
}
