import { sampleOf } from "@dister/testing/internal";
import { isDisterError, type LogStore } from "@dister/types";
import { describe, expect, test } from "vitest";
import { baseIndexOf } from "../src/format/file-header.ts";
import { DATA_OFFSET, LogLab } from "./log-lab.ts";
import { entryOf } from "./log-model.ts";

/** Files are limited by size. */
const OPTIONS = { fileBytesMax: 2_048, entriesPerFile: 100, preallocateBytes: 4_096 };
const SECTOR_BYTES = 512;
const STEP_BYTES = 23;

function basesOf(lab: LogLab): number[] {
  return lab.fileSystem.list("/log").flatMap((name) => baseIndexOf(name) ?? []);
}

/** Writes 30 entries, then replaces nine entries from each given index on, some of them in older files. */
async function truncatedLog(firsts: readonly number[]): Promise<LogLab> {
  const lab = new LogLab();
  await lab.with(async (log) => {
    await log.append({ entries: [], hardState: { term: 4, vote: "00000000000000AB", commit: 0 } });
    for (let index = 1; index <= 30; index++) await log.append({ entries: [entryOf(index, 1, 230)] });
    for (const [at, first] of firsts.entries()) {
      for (let index = first; index < first + 9; index++) await log.append({ entries: [entryOf(index, 2 + at, 230)] });
    }
  }, OPTIONS);
  return lab;
}

function textOf(log: LogStore): string {
  return JSON.stringify(log.read(1, log.lastIndex(), 1e9));
}

/** Opens a damaged log; returns undefined if it is marked, rejected, or complete, otherwise the problem. */
async function problemOf(lab: LogLab, intact: { last: number; text: string }): Promise<string | undefined> {
  try {
    return await lab.with((log) => {
      const { index } = log.repairPoint();
      if (index > 0) return index < intact.last ? `repair point ${index} below ${intact.last}` : undefined;
      if (log.lastIndex() < intact.last) return `ends at ${log.lastIndex()} without a mark`;
      return textOf(log) === intact.text ? undefined : "other entries";
    }, OPTIONS);
  } catch (error) {
    if (isDisterError(error, "DISTER_ERR_LOG_CORRUPT")) return undefined;
    throw error;
  }
}

describe("a new file after a truncation record", () => {
  test("a damaged first record is damage, not a leftover of the truncation", async () => {
    const lab = await truncatedLog([5]);
    const [, second] = basesOf(lab);
    expect(second).toBe(5);
    await lab.with((log) => expect([log.lastIndex(), log.repairPoint().index]).toEqual([13, 0]), OPTIONS);
    lab.flip(DATA_OFFSET + 70, 1, second);
    await lab.with((log) => {
      expect(log.lastIndex()).toBe(4);
      expect(log.repairPoint().index).toBeGreaterThanOrEqual(13);
    }, OPTIONS);
  });

  test.each([[[5]], [[20, 12, 4]], [[14, 7, 8]]])(
    "every damaged byte or sector is detected after truncations from %j",
    async (firsts) => {
      const lab = await truncatedLog(firsts);
      const intact = await lab.with((log) => ({ last: log.lastIndex(), text: textOf(log) }), OPTIONS);
      const bases = basesOf(lab);
      const problems: string[] = [];
      const damageAt = async (base: number, at: number, length: number): Promise<void> => {
        const damaged = await truncatedLog(firsts);
        if (length === 1) damaged.flip(at, 1, base);
        else damaged.zero(at, length, base);
        for (const start of ["first", "second"]) {
          const problem = await problemOf(damaged, intact);
          // Zeros at the end of the last file look like a torn batch (packages/log/docs/log-file.md, "Recovery").
          if (problem?.endsWith("without a mark") && length === SECTOR_BYTES && base === bases.at(-1)) return;
          if (problem !== undefined) problems.push(`file ${base}, ${length} at ${at}, ${start} start: ${problem}`);
        }
      };
      const places: [base: number, at: number, length: number][] = [];
      for (const base of bases) {
        const size = lab.bytes(base).length;
        for (let at = DATA_OFFSET; at < Math.min(size, DATA_OFFSET + 2_600); at += STEP_BYTES)
          places.push([base, at, 1]);
        for (let at = 0; at < size; at += SECTOR_BYTES) places.push([base, at, SECTOR_BYTES]);
      }
      for (const place of sampleOf(places)) await damageAt(...place);
      expect(problems).toEqual([]);
    },
  );
});
