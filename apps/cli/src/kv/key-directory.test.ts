import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KeyDirectoryWriter } from "./key-directory.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-keys-"));
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(directory, { recursive: true });
});

test.each(["a:b", "..\\a", "a./b", "a*"])("the key %s is not exported as a file on Windows", async (key) => {
  vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  await expect(new KeyDirectoryWriter(directory).write(key, "")).rejects.toThrow(
    "cannot be used as the path of a file",
  );
});

test("an export fails instead of merging two directories whose names differ only in case", async () => {
  const writer = new KeyDirectoryWriter(directory);
  await writer.write("A/x", "");
  // On a file system that ignores case, this directory exists already.
  mkdirSync(join(directory, "a"), { recursive: true });
  await expect(writer.write("a/y", "")).rejects.toThrow("EEXIST");
});
