import { MemoryFileSystem } from "@dister/testing";
import type { FilePart } from "@dister/types";
import { describe, expect, test } from "vitest";
import { replaceDurably, replaceDurablyNow } from "./durable-file.ts";

const PATH = "/data/file";
const NEW: readonly FilePart[] = [
  [0, Buffer.from("new ")],
  [4, Buffer.from("text")],
];

function diskWithOldFile(): MemoryFileSystem {
  const fileSystem = new MemoryFileSystem();
  fileSystem.makeDirectory("/data");
  fileSystem.syncDirectory("/");
  replaceDurablyNow(fileSystem, PATH, [[0, Buffer.from("a longer old text")]]);
  return fileSystem;
}

const textOf = (fileSystem: MemoryFileSystem): string => Buffer.from(fileSystem.contents(PATH)).toString();

describe.each([
  ["replaceDurably", replaceDurably],
  ["replaceDurablyNow", async (...args: Parameters<typeof replaceDurablyNow>) => replaceDurablyNow(...args)],
])("%s", (_, replace) => {
  test("the new content survives a power loss, and no draft remains", async () => {
    const fileSystem = diskWithOldFile();
    await replace(fileSystem, PATH, NEW);
    fileSystem.crash();
    expect([textOf(fileSystem), fileSystem.list("/data")]).toEqual(["new text", ["file"]]);
  });

  test.for([true, false])(
    "a power loss at any step leaves a whole file (unsynced names survive: %s)",
    async (keeps) => {
      for (let steps = 0, isDone = false; !isDone; steps++) {
        const fileSystem = diskWithOldFile();
        fileSystem.haltAfter(steps);
        const [outcome] = await Promise.allSettled([replace(fileSystem, PATH, NEW)]);
        isDone = outcome.status === "fulfilled";
        fileSystem.crash({ keepName: () => keeps });
        expect(["a longer old text", "new text"]).toContain(textOf(fileSystem));
        await replace(fileSystem, PATH, NEW);
        expect([textOf(fileSystem), fileSystem.list("/data")]).toEqual(["new text", ["file"]]);
      }
    },
  );

  test("a full disk is reported, and the old content remains", async () => {
    const fileSystem = diskWithOldFile();
    fileSystem.inject({ operation: "write", nth: 1, error: "ENOSPC" });
    await expect(replace(fileSystem, PATH, NEW)).rejects.toMatchObject({ code: "DISTER_ERR_DISK_FULL" });
    expect(textOf(fileSystem)).toBe("a longer old text");
  });
});
