import { SeededRng } from "@dister/testing";
import { fileSystemConformance } from "@dister/testing/conformance";
import { type FileHandle, isDisterError } from "@dister/types";
import { describe, expect, test } from "vitest";
import { CrashDisk } from "./crash-disk.ts";
import type { DiskImage } from "./crash-point.ts";

const SECTOR = 512;

async function createDisk(): Promise<{ disk: CrashDisk; file: FileHandle }> {
  const disk = new CrashDisk();
  disk.makeDirectory("/d");
  disk.syncDirectory("/");
  const file = disk.open("/d/f", "create");
  file.writeAt([filled(2 * SECTOR, 1)], 0);
  await file.datasync();
  disk.syncDirectory("/d");
  return { disk, file };
}

const filled = (length: number, byte: number): Uint8Array => new Uint8Array(length).fill(byte);

/** First byte of each sector of a file, and its size; "none" for a missing file. */
function contentOf(image: DiskImage, path = "/d/f"): string {
  const disk = new CrashDisk(image);
  if (!disk.exists(path)) return "none";
  const file = disk.open(path, "read");
  const bytes = new Uint8Array(file.size());
  file.readAt(bytes, 0);
  const firsts = Array.from({ length: Math.ceil(bytes.length / SECTOR) }, (_, at) => bytes[at * SECTOR]);
  return `${firsts.join(" ")} of ${bytes.length}`;
}

/** Contents of a file in all possible crash images. */
function contentsAfterCrash(disk: CrashDisk, path?: string): string[] {
  return [...new Set([...disk.freeze().images(1000, new SeededRng(1))].map((image) => contentOf(image, path)))].sort();
}

function keysOf(disk: CrashDisk): Set<number> {
  return new Set([...disk.freeze().images(1000, new SeededRng(1))].map(({ key }) => key));
}

describe("CrashDisk", () => {
  fileSystemConformance({
    test,
    create: async () => {
      const fileSystem = new CrashDisk();
      fileSystem.makeDirectory("/directory");
      return { subject: { fileSystem, directory: "/directory" }, cleanup: async () => {} };
    },
  });

  test("synced sectors are in every image", async () => {
    const { disk } = await createDisk();
    expect(contentsAfterCrash(disk)).toEqual(["1 1 of 1024"]);
    expect(keysOf(disk).size).toBe(1);
  });

  test("each unsynced sector is lost or survives independently of the others", async () => {
    const { disk, file } = await createDisk();
    file.writeAt([filled(2 * SECTOR, 2)], 0);
    expect(contentsAfterCrash(disk)).toEqual(["1 1 of 1024", "1 2 of 1024", "2 1 of 1024", "2 2 of 1024"]);
    expect(keysOf(disk).size).toBe(4);
  });

  test("a sector that was written twice may have the first version", async () => {
    const { disk, file } = await createDisk();
    file.writeAt([filled(SECTOR, 2)], 0);
    file.writeAt([filled(SECTOR, 3)], 0);
    expect(contentsAfterCrash(disk)).toEqual(["1 1 of 1024", "2 1 of 1024", "3 1 of 1024"]);
    await file.datasync();
    expect(contentsAfterCrash(disk)).toEqual(["3 1 of 1024"]);
  });

  test("a sector after the end may extend the file, with zeros in between", async () => {
    const { disk, file } = await createDisk();
    file.writeAt([filled(SECTOR, 4)], 3 * SECTOR);
    expect(contentsAfterCrash(disk)).toEqual(["1 1 0 0 of 2048", "1 1 0 4 of 2048", "1 1 of 1024"]);
  });

  test("a write during a sync is not covered by that sync", async () => {
    const { disk, file } = await createDisk();
    file.writeAt([filled(SECTOR, 2)], 0);
    const synced = file.datasync();
    file.writeAt([filled(SECTOR, 3)], 0);
    expect(contentsAfterCrash(disk)).toEqual(["1 1 of 1024", "2 1 of 1024", "3 1 of 1024"]);
    await synced;
    expect(contentsAfterCrash(disk)).toEqual(["2 1 of 1024", "3 1 of 1024"]);
  });

  test("sectors of a failed sync are not durable after the next sync either", async () => {
    const { disk, file } = await createDisk();
    file.writeAt([filled(SECTOR, 2)], 0);
    disk.fail({ at: disk.operations.length + 1, error: "EIO" });
    await expect(file.datasync()).rejects.toThrow("sync of /d/f failed: EIO");
    file.writeAt([filled(SECTOR, 2)], SECTOR);
    await file.datasync();
    expect(contentsAfterCrash(disk)).toEqual(["1 2 of 1024", "2 2 of 1024"]);
  });

  test("unsynced names are lost or survive independently of each other", async () => {
    const { disk } = await createDisk();
    disk.open("/d/g", "create").close();
    disk.rename("/d/f", "/d/h");
    const names = new Set<string>();
    for (const image of disk.freeze().images(100, new SeededRng(1))) names.add(new CrashDisk(image).list("/d").join());
    expect([...names].sort()).toEqual(["f", "f,g", "g,h", "h"]);
    disk.syncDirectory("/d");
    expect(contentsAfterCrash(disk, "/d/f")).toEqual(["none"]);
    expect(contentsAfterCrash(disk, "/d/h")).toEqual(["1 1 of 1024"]);
  });

  test("a limited number of images includes the one without and the one with all unsynced writes", async () => {
    const { disk, file } = await createDisk();
    for (let sector = 0; sector < 30; sector++) file.writeAt([filled(SECTOR, 5)], sector * SECTOR);
    const point = disk.freeze();
    const images = [...point.images(200, new SeededRng(1))];
    expect(images).toHaveLength(200);
    expect(new Set(images.map(({ key }) => key)).size).toBeGreaterThan(150);
    expect([contentOf(point.lost()), contentOf(point.survived())]).toEqual([
      "1 1 of 1024",
      `${"5 ".repeat(30)}of 15360`,
    ]);
  });

  test("changes to an image do not affect the original disk", async () => {
    const { disk, file } = await createDisk();
    file.writeAt([filled(SECTOR, 2)], 0);
    const again = new CrashDisk(disk.freeze().survived());
    again.open("/d/f", "write").writeAt([filled(SECTOR, 9)], 0);
    expect(contentsAfterCrash(again)).toEqual(["2 1 of 1024", "9 1 of 1024"]);
    expect(contentsAfterCrash(disk)).toEqual(["1 1 of 1024", "2 1 of 1024"]);
  });

  test("images with equal contents have equal keys, regardless of their history", async () => {
    const one = await createDisk();
    const other = await createDisk();
    other.file.writeAt([filled(10, 7)], 0);
    expect(other.disk.freeze().survived().key).not.toBe(one.disk.freeze().survived().key);
    other.file.writeAt([filled(10, 1)], 0);
    expect(other.disk.freeze().survived().key).toBe(one.disk.freeze().survived().key);
  });

  test("an injected fault fails the chosen operation, and a partial write ends at a sector boundary", async () => {
    const { disk, file } = await createDisk();
    disk.fail({ at: disk.operations.length + 1, error: "ENOSPC", part: 0.7 });
    let caught: unknown;
    try {
      file.writeAt([filled(2 * SECTOR, 2)], 0);
    } catch (error) {
      caught = error;
    }
    expect(isDisterError(caught, "DISTER_ERR_DISK_FULL")).toBe(true);
    expect(contentOf(disk.freeze().survived())).toBe("2 1 of 1024");
  });
});
