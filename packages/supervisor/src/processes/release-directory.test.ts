import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { hasProc } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { specOf, temporaryDirectory } from "../../test/launching.ts";
import { ReleaseDirectory } from "./release-directory.ts";

function setUp() {
  const path = temporaryDirectory();
  mkdirSync(path(".dister"));
  return { path, directory: new ReleaseDirectory(path("v1")) };
}

test.runIf(hasProc())(
  "a release is complete only between the end of its fetch and the next one, and leaves no record",
  async () => {
    const { path, directory } = setUp();
    expect(directory.state).toEqual("unknown");
    await directory.create();
    writeFileSync(path("v1", "file"), "");
    await directory.complete(specOf({}, {}));
    expect(directory.state).toEqual("complete");
    await directory.create();
    expect([directory.state, readdirSync(directory.path)]).toEqual(["partial", []]);
    expect([await directory.remove(), readdirSync(path(), { recursive: true })]).toEqual([true, [".dister"]]);
  },
);

test("a release whose directory is gone is not complete, and a link in its place is not removed", async () => {
  const { path, directory } = setUp();
  await directory.create();
  writeFileSync(path(".dister", "v1.done"), "first");
  rmSync(directory.path, { recursive: true });
  expect(directory.state).toEqual("partial");
  symlinkSync(path(".dister"), directory.path);
  expect([await directory.remove(), existsSync(directory.path)]).toEqual([false, true]);
});

test("each release has its own lock, whatever the path to it", async () => {
  const { path, directory } = setUp();
  symlinkSync(path(), path("link"));
  const isFree = async (other: ReleaseDirectory): Promise<boolean> => {
    using lock = await other.tryLock();
    return lock !== undefined;
  };
  using _held = await directory.tryLock();
  expect(await isFree(new ReleaseDirectory(path("link", "v1")))).toBe(false);
  expect([await isFree(new ReleaseDirectory(path("v2"))), await isFree(setUp().directory)]).toEqual([true, true]);
});
