import fs, { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ManualClock } from "@dister/testing";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { FileWatch } from "./file-watch.ts";

let directory: string;
let clock: ManualClock;
let lost: string[];
let version: number | undefined;
let watch: FileWatch;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-watch-"));
  clock = new ManualClock();
  lost = [];
  version = 0;
  for (const name of ["a", "b"]) writeFileSync(join(directory, name), "");
  watch = await FileWatch.start([join(directory, "a"), join(directory, "b")], {
    clock,
    version: () => version,
    onLost: (error) => void lost.push(error.message),
  });
});
afterEach(() => {
  watch.close();
  rmSync(directory, { recursive: true, force: true });
});

async function nextCheck(): Promise<void> {
  clock.advance(1_000);
  await expect.poll(() => clock.pending + lost.length).toBe(1);
}

const replace = (name: string): void => {
  writeFileSync(join(directory, "new"), "");
  renameSync(join(directory, "new"), join(directory, name));
};

it("writing a file is not reported", async () => {
  writeFileSync(join(directory, "a"), "more");
  await nextCheck();
  expect(lost).toEqual([]);
});

it("the removal or replacement of a file is reported once, within a second", async () => {
  replace("b");
  await nextCheck();
  expect(lost).toEqual([`${join(directory, "b")} was removed or replaced while in use`]);
  expect(clock.pending).toBe(0);
});

it("a file that the node replaces itself is not reported, however long that takes", async () => {
  version = undefined;
  replace("a");
  await nextCheck();
  version = 1;
  await nextCheck();
  expect(lost).toEqual([]);
  replace("a");
  await nextCheck();
  expect(lost).toHaveLength(1);
});

it("no file is opened while the node replaces one, because Windows would refuse the rename", async () => {
  const stat = vi.spyOn(fs.promises, "stat");
  syncBuiltinESMExports();
  onTestFinished(() => {
    stat.mockRestore();
    syncBuiltinESMExports();
  });
  const checked = nextCheck();
  version = undefined;
  await checked;
  await nextCheck();
  // Only the first file was reached before the replacement began.
  expect(stat.mock.calls.map(([path]) => path)).toEqual([join(directory, "a")]);
});

it("nothing is reported after the watch is closed", async () => {
  watch.close();
  rmSync(directory, { recursive: true });
  clock.advance(5_000);
  expect([lost, clock.pending]).toEqual([[], 0]);
});
