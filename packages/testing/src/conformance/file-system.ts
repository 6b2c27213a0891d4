import { type FileSystem, isDisterError } from "@dister/types";
import { checkNoSurplus } from "@dister/types/internal/arguments";
import { expect, expectCode, expectEqual, openSuite, type Suite } from "./suite.ts";

/** A file system and an empty directory in it. */
export interface FileSystemSubject {
  readonly fileSystem: FileSystem;
  readonly directory: string;
}

/** Tests for every `FileSystem`. Survival of power loss is excluded: it requires a disk that can lose data. */
export function fileSystemConformance(suite: Suite<FileSystemSubject>, ...surplus: undefined[]): void {
  checkNoSurplus(surplus);
  const check = openSuite("FileSystem", suite);

  check("makeDirectory creates parents and accepts an existing directory", ({ fileSystem, directory }) => {
    fileSystem.makeDirectory(`${directory}/a/b`);
    fileSystem.makeDirectory(`${directory}/a/b`);
    expectEqual(fileSystem.list(`${directory}/a`), ["b"], "names");
    expect(fileSystem.exists(`${directory}/a/b`), "the directory exists");
    expect(!fileSystem.exists(`${directory}/a/c`), "another directory does not exist");
  });

  check("writeAt writes buffers consecutively, and readAt reads from any position", ({ fileSystem, directory }) => {
    const file = fileSystem.open(`${directory}/f`, "create");
    file.writeAt([Uint8Array.of(1, 2), new Uint8Array(0), Uint8Array.of(3)], 4);
    expectEqual(file.size(), 7, "size");
    const target = new Uint8Array(4);
    expectEqual(file.readAt(target, 3), 4, "bytes read");
    expectEqual([...target], [0, 1, 2, 3], "what was read");
    file.close();
  });

  check("background creates, writes, extends, renames, and removes a file", async ({ fileSystem, directory }) => {
    const { background } = fileSystem;
    const file = await background.open(`${directory}/f`, "create");
    await background.truncate(file, 5);
    await background.write(file, [
      [3, Uint8Array.of(3)],
      [0, Uint8Array.of(1, 2)],
    ]);
    const target = new Uint8Array(6);
    expectEqual([file.readAt(target, 0), ...target], [5, 1, 2, 0, 3, 0, 0], "size and content");
    file.close();
    await background.rename(`${directory}/f`, `${directory}/g`);
    await background.syncDirectory(directory);
    expectEqual(fileSystem.list(directory), ["g"], "names");
    await background.remove(`${directory}/g`);
    const failures = [background.remove(`${directory}/g`), background.write(file, [[0, target]])];
    for (const error of await Promise.all(failures.map((failure) => failure.catch((reason: unknown) => reason)))) {
      expect(isDisterError(error, "DISTER_ERR_DISK"), "a missing or closed file is an error of the catalog");
    }
  });

  check("a durable writer writes small and large parts to any open file", async ({ fileSystem, directory }) => {
    const writer = fileSystem.background.durableWriter();
    for (const bytes of [1, 3_000_000, 2]) {
      const file = fileSystem.open(`${directory}/f${bytes}`, "create");
      await writer.write(file, [
        [3, new Uint8Array(bytes).fill(3)],
        [0, Uint8Array.of(1, 2)],
      ]);
      const target = new Uint8Array(bytes + 3);
      expectEqual([file.readAt(target, 0), file.size()], [bytes + 3, bytes + 3], "size");
      expectEqual([...target.subarray(0, 4), target.at(-1)], [1, 2, 0, 3, 3], "content");
      file.close();
      const error = await writer.write(file, [[0, target]]).catch((reason: unknown) => reason);
      expect(isDisterError(error, "DISTER_ERR_DISK"), "a closed file is an error of the catalog");
    }
    await writer.close();
  });

  check("readAt returns fewer bytes at the end of the file and none after it", ({ fileSystem, directory }) => {
    const file = fileSystem.open(`${directory}/f`, "create");
    file.writeAt([Uint8Array.of(1, 2, 3)], 0);
    expectEqual(file.readAt(new Uint8Array(10), 1), 2, "bytes at the end");
    expectEqual(file.readAt(new Uint8Array(10), 3), 0, "bytes after the end");
    file.close();
  });

  check("truncate shortens a file or extends it with zeros", async ({ fileSystem, directory }) => {
    const file = fileSystem.open(`${directory}/f`, "create");
    file.writeAt([Uint8Array.of(1, 2, 3)], 0);
    file.truncate(1);
    file.truncate(3);
    await file.datasync();
    file.datasyncNow();
    const target = new Uint8Array(3);
    file.readAt(target, 0);
    expectEqual([...target], [1, 0, 0], "content");
    file.close();
  });

  check(
    "open fails with create for an existing name, and with write and read for a missing one",
    ({ fileSystem, directory }) => {
      fileSystem.open(`${directory}/f`, "create").close();
      expectCode(() => fileSystem.open(`${directory}/f`, "create"), "DISTER_ERR_DISK");
      expectCode(() => fileSystem.open(`${directory}/g`, "write"), "DISTER_ERR_DISK");
      expectCode(() => fileSystem.open(`${directory}/g`, "read"), "DISTER_ERR_DISK");
    },
  );

  check("rename replaces an existing file, and remove deletes it", ({ fileSystem, directory }) => {
    for (const [name, byte] of [
      ["a", 1],
      ["b", 2],
    ] as const) {
      const file = fileSystem.open(`${directory}/${name}`, "create");
      file.writeAt([Uint8Array.of(byte)], 0);
      file.close();
    }
    fileSystem.rename(`${directory}/a`, `${directory}/b`);
    fileSystem.syncDirectory(directory);
    expectEqual(fileSystem.list(directory), ["b"], "names");
    const file = fileSystem.open(`${directory}/b`, "read");
    const target = new Uint8Array(1);
    file.readAt(target, 0);
    file.close();
    expectEqual(target[0], 1, "content");
    fileSystem.remove(`${directory}/b`);
    expectEqual(fileSystem.list(directory), [], "names");
    expectCode(() => fileSystem.remove(`${directory}/b`), "DISTER_ERR_DISK");
  });

  check("a lock excludes other callers in the same process until it is released", ({ fileSystem, directory }) => {
    const release = fileSystem.lock(`${directory}/lock`);
    expectCode(() => fileSystem.lock(`${directory}/lock`), "DISTER_ERR_LOCKED");
    release();
    fileSystem.lock(`${directory}/lock`)();
  });
}
