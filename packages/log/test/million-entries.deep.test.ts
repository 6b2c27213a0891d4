import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LIMITS, type LogEntry, NO_LOGGER } from "@dister/types";
import { afterAll, expect, test } from "vitest";
import { type DiskLog, NodeFileSystem, openLog } from "../src/index.ts";
import { IDENTITY } from "./log-lab.ts";
import { entryOf } from "./log-model.ts";

const directory = mkdtempSync(join(tmpdir(), "dister-log-"));
afterAll(() => rmSync(directory, { recursive: true }));

function openOnDisk(): Promise<DiskLog> {
  return openLog({
    directory: join(directory, "log"),
    identity: IDENTITY,
    fileBytesMax: 256 * 1024 * 1024,
    fileSystem: new NodeFileSystem(),
    logger: NO_LOGGER,
  });
}

const logFiles = (): string[] => readdirSync(join(directory, "log")).filter((name) => name.endsWith(".dlog"));

const tiny = (index: number, term = 1): LogEntry => ({ ...entryOf(index, term, 0), payload: Buffer.alloc(0) });

const tinies = (from: number, to: number, term?: number): LogEntry[] =>
  Array.from({ length: to - from + 1 }, (_, at) => tiny(from + at, term));

test("P1: entries around the millionth of a file survive appends, restarts, and truncations into the first file", async () => {
  let log = await openOnDisk();
  const appends: Promise<void>[] = [];
  for (let from = 1; from <= 999_998; from += LIMITS.appendEntriesMax) {
    appends.push(log.append({ entries: tinies(from, Math.min(999_998, from + LIMITS.appendEntriesMax - 1)) }));
  }
  await Promise.all(appends);
  await log.append({ entries: [tiny(999_999)] });
  await log.append({ entries: [tiny(1_000_000)] });
  expect(logFiles()).toEqual(["0000000000000001.dlog"]);
  await log.append({ entries: [tiny(1_000_001)] });
  expect(logFiles()).toEqual(["0000000000000001.dlog", "0000000001000001.dlog"]);
  await log.close();

  log = await openOnDisk();
  expect(log.lastIndex()).toBe(1_000_001);
  expect(log.read(999_998, 1_000_001, 1e6)).toEqual(tinies(999_998, 1_000_001));
  // Truncates to the first file and crosses the boundary again in the same batch.
  await log.append({ entries: tinies(999_999, 1_000_003, 2) });
  expect(log.read(999_997, 1_000_003, 1e6)).toEqual([...tinies(999_997, 999_998), ...tinies(999_999, 1_000_003, 2)]);
  await log.close();

  log = await openOnDisk();
  expect([log.lastIndex(), log.recovery.itemsRebuilt]).toEqual([1_000_003, 0]);
  expect(log.read(999_997, 1_000_003, 1e6)).toEqual([...tinies(999_997, 999_998), ...tinies(999_999, 1_000_003, 2)]);
  expect([999_998, 999_999, 1_000_000, 1_000_001].map((index) => log.termAt(index))).toEqual([1, 2, 2, 2]);
  // Truncates to the last item of the first file, so the next start reads that complete file.
  await log.append({ entries: [tiny(1_000_000, 3)] });
  expect(logFiles()).toEqual(["0000000000000001.dlog"]);
  await log.close();
  log = await openOnDisk();
  expect([log.lastIndex(), log.recovery.itemsRebuilt]).toEqual([1_000_000, 0]);
  expect([999_999, 1_000_000, 1_000_001].map((index) => log.termAt(index))).toEqual([2, 3, undefined]);
  await log.close();
});
