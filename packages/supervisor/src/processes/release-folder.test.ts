import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { hasProc } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../test/launching.ts";
import { ReleaseFolder, writeDurably } from "./release-folder.ts";

function setUp() {
  const path = temporaryFolder();
  mkdirSync(path(".dister"));
  return { path, folder: new ReleaseFolder(path("v1")) };
}

test.runIf(hasProc())(
  "a release is complete only between the end of its fetch and the next one, and leaves no record",
  async () => {
    const { path, folder } = setUp();
    const stateOf = () => [folder.state, folder.fetchId];
    expect(stateOf()).toEqual(["unknown", undefined]);
    await folder.create();
    writeFileSync(path("v1", "file"), "");
    await folder.complete("first");
    expect(stateOf()).toEqual(["complete", "first"]);
    await folder.create();
    expect([stateOf(), readdirSync(folder.path)]).toEqual([["partial", undefined], []]);
    expect([await folder.remove(), readdirSync(path(), { recursive: true })]).toEqual([true, [".dister"]]);
  },
);

test("a release whose folder is gone is not complete, and a link in its place is not removed", async () => {
  const { path, folder } = setUp();
  await folder.create();
  writeFileSync(path(".dister", "v1.done"), "first");
  rmSync(folder.path, { recursive: true });
  expect([folder.state, folder.fetchId]).toEqual(["partial", undefined]);
  symlinkSync(path(".dister"), folder.path);
  expect([await folder.remove(), existsSync(folder.path)]).toEqual([false, true]);
});

test("each release has its own lock, whatever the path to it", async () => {
  const { path, folder } = setUp();
  symlinkSync(path(), path("link"));
  const isFree = async (other: ReleaseFolder): Promise<boolean> => {
    using lock = await other.tryLock();
    return lock !== undefined;
  };
  using _held = await folder.tryLock();
  expect(await isFree(new ReleaseFolder(path("link", "v1")))).toBe(false);
  expect([await isFree(new ReleaseFolder(path("v2"))), await isFree(setUp().folder)]).toEqual([true, true]);
});

test("a durable write replaces a file as a whole, with the mode that is asked for", async () => {
  const path = temporaryFolder();
  writeFileSync(path("file"), "old");
  await writeDurably(path("file"), "new", 0o600);
  expect([readFileSync(path("file"), "utf8"), statSync(path("file")).mode & 0o777]).toEqual(["new", 0o600]);
  expect(readdirSync(path())).toEqual(["file"]);
});
