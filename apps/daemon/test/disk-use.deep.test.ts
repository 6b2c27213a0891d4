import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type DiskUsage, overwrite } from "./overwriting.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-disk-use-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const KIB = 1024;

async function useOf(order: Omit<Parameters<typeof overwrite>[0], "directory">): Promise<DiskUsage[]> {
  const samples: DiskUsage[] = [];
  for await (const use of overwrite({ directory, ...order })) samples.push(use);
  return samples;
}

/** Overhead in addition to the retained entries: the oldest file, the current file, and preallocated space. */
const FILES = { entriesPerFile: 10_000, fileBytesMax: 128 * KIB, preallocateBytes: 16 * KIB };
const FIXED = 3 * (128 + 16 + 128) * KIB;

test("S7: after many small overwrites, the log has little more than the retained entries", async () => {
  const compaction = { checkpointEntries: 100, keepEntries: 50 };
  const samples = await useOf({
    keys: 100,
    pairsPerEntry: 10,
    entries: 8_000,
    measureEvery: 400,
    log: FILES,
    compaction,
  });
  expect(samples.at(-1)!.writes).toBe(80_000);
  for (const { log, database, writeAheadLog } of samples) {
    // Writes continue during a checkpoint, which leaves them half of the time, so more than the configured 150 entries
    // remain, but not all 8,000.
    expect(log).toBeLessThan(FIXED + 4_000 * 1_300);
    // The history for watches has the last 10,000 of the 80,000 changes.
    expect(database).toBeLessThan(1_024 * KIB + 10_000 * 500);
    expect(writeAheadLog).toBeLessThan(24 * 1_024 * KIB);
  }
});

test("S7: after few large overwrites, the log has little more than the retained bytes", async () => {
  const compaction = { checkpointBytes: 2_048 * KIB, keepBytes: 1_024 * KIB };
  const log = { ...FILES, entriesPerFile: 200 };
  const samples = await useOf({ keys: 100, pairsPerEntry: 400, entries: 600, measureEvery: 40, log, compaction });
  // The log received about 27 MiB. The limit of 12 MiB allows for 2 + 1 MiB as configured, 2 MiB of imprecise sizes, 3 MiB of
  // concurrent proposals, and files that are a third larger than their entries.
  for (const use of samples) expect(use.log).toBeLessThan(FIXED + 12 * 1_024 * KIB);
});
