import { expect, test } from "vitest";
import { LogLab } from "./log-lab.ts";
import { entriesOf } from "./log-model.ts";

test("after startFile, a compaction removes every entry from the disk, and the log continues", async () => {
  const lab = new LogLab();
  const hardState = { term: 2, vote: null, commit: 3 };
  await lab.with(async (log) => {
    await log.startFile();
    await Promise.all([log.append({ entries: entriesOf(1, 3, 2), hardState }), log.startFile(), log.startFile()]);
    await log.compact(3);
    expect([lab.path(1), lab.path(4)].map((path) => lab.fileSystem.exists(path))).toEqual([false, true]);
  });
  await lab.with(async (log) => {
    expect([log.base(), log.lastIndex(), log.hardState()]).toEqual([{ index: 3, term: 2 }, 3, hardState]);
    await log.append({ entries: entriesOf(4, 4, 2) });
  });
  expect(await lab.with((log) => log.read(4))).toEqual(entriesOf(4, 4, 2));
});
