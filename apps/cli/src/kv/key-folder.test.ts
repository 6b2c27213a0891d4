import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KeyFolderWriter } from "./key-folder.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "dister-keys-"));
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(folder, { recursive: true });
});

test.each(["a:b", "..\\a", "a./b", "a*"])("the key %s is not exported as a file on Windows", async (key) => {
  vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  await expect(new KeyFolderWriter(folder).write(key, "")).rejects.toThrow("cannot be used as the path of a file");
});

test("an export fails instead of merging two directories whose names differ only in case", async () => {
  const writer = new KeyFolderWriter(folder);
  await writer.write("A/x", "");
  // On a file system that ignores case, this directory exists already.
  mkdirSync(join(folder, "a"), { recursive: true });
  await expect(writer.write("a/y", "")).rejects.toThrow("EEXIST");
});
