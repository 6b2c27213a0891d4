import type { BackgroundFiles, FileSystem } from "@dister/types";

/** Implements `background` for a file system that never blocks: each operation runs directly within the call. */
export function inlineFiles(fileSystem: Omit<FileSystem, "background">): BackgroundFiles {
  const write: BackgroundFiles["write"] = async (file, parts) => {
    for (const [position, bytes] of parts) file.writeAt([bytes], position);
  };
  return {
    open: async (path, mode) => fileSystem.open(path, mode),
    write,
    durableWriter: () => ({
      write: async (file, parts) => {
        await write(file, parts);
        await file.datasync();
      },
      close: async () => undefined,
    }),
    truncate: async (file, size) => file.truncate(size),
    remove: async (path) => fileSystem.remove(path),
    rename: async (from, to) => fileSystem.rename(from, to),
    syncDirectory: async (path) => fileSystem.syncDirectory(path),
  };
}
