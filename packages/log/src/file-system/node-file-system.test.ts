import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDisterError } from "@dister/types";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { NodeFileSystem } from "./node-file-system.ts";

const fileSystem = new NodeFileSystem();
let directory = "";

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-files-"));
});

afterEach(() => rmSync(directory, { recursive: true }));

describe("NodeFileSystem", () => {
  test("only the owner can read files and directories", () => {
    fileSystem.makeDirectory(join(directory, "a", "b"));
    fileSystem.open(join(directory, "f"), "create").close();
    for (const name of ["a", join("a", "b")]) expect(statSync(join(directory, name)).mode & 0o777).toBe(0o700);
    expect(statSync(join(directory, "f")).mode & 0o777).toBe(0o600);
  });

  test("a write of more buffers than one system call accepts is complete", () => {
    const file = fileSystem.open(join(directory, "f"), "create");
    const buffers = Array.from({ length: 2500 }, (_, at) => Uint8Array.of(at % 256, 7));
    file.writeAt(buffers, 3);
    const target = new Uint8Array(5003);
    expect(file.readAt(target, 0)).toBe(5003);
    expect(Buffer.compare(target.subarray(3), Buffer.concat(buffers))).toBe(0);
    file.close();
  });

  test("a write to a full disk fails with DISTER_ERR_DISK_FULL", () => {
    const file = fileSystem.open("/dev/full", "write");
    expect(codeOf(() => file.writeAt([Uint8Array.of(1)], 0))).toBe("DISTER_ERR_DISK_FULL");
    file.close();
  });

  test("a durable writer reports a failed write and a failed sync, and continues", async () => {
    const writer = fileSystem.background.durableWriter();
    const files = [fileSystem.open("/dev/full", "write"), fileSystem.open("/dev/null", "write")] as const;
    const file = fileSystem.open(join(directory, "f"), "create");
    const parts = [[0, Uint8Array.of(1)]] as const;
    await expect(writer.write(files[0], parts)).rejects.toMatchObject({ code: "DISTER_ERR_DISK_FULL" });
    // It takes every write, and cannot be synced.
    await expect(writer.write(files[1], parts)).rejects.toThrow("/dev/null failed: EINVAL");
    await writer.write(file, parts);
    expect(file.size()).toBe(1);
    await writer.close();
    await expect(writer.write(file, parts)).rejects.toMatchObject({ code: "DISTER_ERR_DISK" });
    for (const each of [...files, file]) each.close();
  });

  test("an error has the operation, the path, and the system error code", () => {
    const path = join(directory, "missing");
    expect(codeOf(() => fileSystem.open(path, "read"))).toBe("DISTER_ERR_DISK");
    expect(() => fileSystem.open(path, "read")).toThrow(`open of ${path} failed: ENOENT`);
    expect(codeOf(() => fileSystem.list(path))).toBe("DISTER_ERR_DISK");
    expect(codeOf(() => fileSystem.rename(path, join(directory, "x")))).toBe("DISTER_ERR_DISK");
  });

  test("a closed file rejects every operation and never uses its descriptor again", async () => {
    const file = fileSystem.open(join(directory, "f"), "create");
    file.close();
    file.close();
    const other = fileSystem.open(join(directory, "g"), "create");
    expect(codeOf(() => file.writeAt([Uint8Array.of(1)], 0))).toBe("DISTER_ERR_DISK");
    await expect(file.datasync()).rejects.toThrow("the file is closed");
    expect(other.size()).toBe(0);
    other.close();
  });
});

function codeOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    return isDisterError(error) ? error.code : String(error);
  }
  return "done";
}
