import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { syncDirectory, syncDirectoryNow } from "./sync-directory.ts";

const MISSING = join(import.meta.dirname, "missing");

afterEach(() => void vi.restoreAllMocks());

test.each(["linux", "darwin"] as const)("a failed sync of a directory is an error on %s", async (platform) => {
  vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  await expect(syncDirectory(MISSING)).rejects.toThrow("ENOENT");
  expect(() => syncDirectoryNow(MISSING)).toThrow("ENOENT");
});

test("no directory is opened for a sync on Windows", async () => {
  vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  await expect(syncDirectory(MISSING)).resolves.toBeUndefined();
  expect(() => syncDirectoryNow(MISSING)).not.toThrow();
});
