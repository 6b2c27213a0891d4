import { describe, expect, test } from "vitest";
import { isUnfinished } from "../src/format/file-header.ts";
import type { DiskLog } from "../src/index.ts";
import { codeOf, LogLab } from "./log-lab.ts";

const STANDALONE = { canRepair: false };

function append(log: DiskLog, count: number): Promise<void> {
  const first = log.lastIndex() + 1;
  const entries = Array.from({ length: count }, (_, at) => ({ index: first + at, payload: Buffer.from("entry") }));
  return log.append({ entries });
}

/** Returns a standalone log after a crash. Its files start at 1, 11, 21, and 31 before the change. */
async function fourFiles(change?: (log: DiskLog) => Promise<void>): Promise<LogLab> {
  const lab = new LogLab();
  await lab.with(async (log) => {
    await append(log, 35);
    await change?.(log);
  }, STANDALONE);
  return lab;
}

const resetTo = (index: number) => async (log: DiskLog) => {
  await log.compact(20);
  await log.reset({ index, term: 0 });
  await append(log, 25);
};

const CHANGES: [name: string, firstIndex: number, change: (log: DiskLog) => Promise<void>][] = [
  ["appends", 1, (log) => append(log, 1)],
  ["a compaction", 21, (log) => log.compact(20)],
  ["a reset to a later index", 101, resetTo(100)],
  ["a reset to an earlier index", 3, resetTo(2)],
];

test.each(CHANGES)("a deleted first file is refused after %s", async (_name, baseIndex, change) => {
  const lab = await fourFiles(change);
  lab.fileSystem.remove(lab.path(baseIndex));
  await lab.expectCorrupt(`Entries ${baseIndex} to ${baseIndex + 9} are lost`, { baseIndex }, STANDALONE);
});

test("a log whose only file was deleted after a crash is refused", async () => {
  const lab = new LogLab();
  await lab.with((log) => append(log, 3), STANDALONE);
  lab.fileSystem.remove(lab.path(1));
  await lab.expectCorrupt("the log files of this state are missing", undefined, STANDALONE);
});

test("canRepair accepts the loss of the first file, and the log then opens without that option", async () => {
  const lab = await fourFiles();
  lab.fileSystem.remove(lab.path(1));
  expect(await lab.with((log) => log.firstIndex())).toBe(11);
  expect(await lab.with((log) => log.firstIndex(), STANDALONE)).toBe(11);
});

test("a log that 0.6.0 has compacted opens, and is protected from then on", async () => {
  const lab = await fourFiles();
  // This is what 0.6.0 does at its start, and in a compaction.
  for (const name of lab.fileSystem.list("/log").filter(isUnfinished)) lab.fileSystem.remove(`/log/${name}`);
  lab.fileSystem.remove(lab.path(1));
  expect(await lab.with((log) => log.firstIndex(), STANDALONE)).toBe(11);
  lab.fileSystem.remove(lab.path(11));
  await lab.expectCorrupt("Entries 11 to 20 are lost", { baseIndex: 11 }, STANDALONE);
});

describe.each(["no", "add", "remove", "rename"])("a power loss that keeps %s unsynced change of a name", (kind) => {
  test.each(CHANGES)("is never taken for a deleted file during %s", async (_name, _firstIndex, change) => {
    for (let operations = 0, outcome = ""; outcome !== "resolved"; operations++) {
      const lab = await fourFiles();
      const log = await lab.open(STANDALONE);
      lab.fileSystem.haltAfter(operations);
      outcome = await codeOf(change(log));
      await codeOf(log.close());
      lab.fileSystem.crash({ keepName: (name) => name.kind === kind });
      expect(await codeOf(lab.with(() => {}, STANDALONE)), `after ${operations} operations`).toBe("resolved");
    }
  });
});
