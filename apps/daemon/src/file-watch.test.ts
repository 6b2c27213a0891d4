import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ManualClock } from "@dister/testing";
import { afterEach, beforeEach, expect, it } from "vitest";
import { FileWatch } from "./file-watch.ts";

let folder: string;
let clock: ManualClock;
let lost: string[];
let isPaused: boolean;
let watch: FileWatch;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "dister-watch-"));
  clock = new ManualClock();
  lost = [];
  isPaused = false;
  for (const name of ["a", "b"]) writeFileSync(join(folder, name), "");
  watch = new FileWatch([join(folder, "a"), join(folder, "b")], {
    clock,
    isPaused: () => isPaused,
    onLost: (error) => void lost.push(error.message),
  });
});
afterEach(() => {
  watch.close();
  rmSync(folder, { recursive: true, force: true });
});

const replace = (name: string): void => {
  writeFileSync(join(folder, "new"), "");
  renameSync(join(folder, "new"), join(folder, name));
};

it("writing a file is not reported", () => {
  writeFileSync(join(folder, "a"), "more");
  clock.advance(5_000);
  expect(lost).toEqual([]);
});

it("the removal or replacement of a file is reported once, within a second", () => {
  replace("b");
  clock.advance(1_000);
  expect(lost).toEqual([`${join(folder, "b")} was removed or replaced while in use`]);
  rmSync(folder, { recursive: true });
  clock.advance(5_000);
  expect(lost).toHaveLength(1);
});

it("a file that the node replaces itself is not reported, however long that takes", () => {
  isPaused = true;
  replace("a");
  clock.advance(5_000);
  isPaused = false;
  watch.renew();
  clock.advance(5_000);
  expect(lost).toEqual([]);
  replace("a");
  clock.advance(1_000);
  expect(lost).toHaveLength(1);
});

it("nothing is reported after the watch is closed", () => {
  watch.close();
  rmSync(folder, { recursive: true });
  clock.advance(5_000);
  expect(lost).toEqual([]);
});
