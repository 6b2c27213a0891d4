import { sampleOf } from "@dister/testing/internal";
import { isDisterError } from "@dister/types";
import { expect, test } from "vitest";
import { isSeal } from "../src/files/seal.ts";
import { codeOf, LogLab } from "./log-lab.ts";

const COUNT = 25;
const SMALL = { preallocateBytes: 0 };

/** A closed log of three files, written in one batch. With `commit`, the last record is a hard state. */
async function closedLog(commit?: number): Promise<LogLab> {
  const lab = new LogLab();
  const log = await lab.open(SMALL);
  const entries = Array.from({ length: COUNT }, (_, at) => ({ index: at + 1, payload: Buffer.from(`entry ${at}`) }));
  await log.append({ entries, ...(commit !== undefined && { hardState: { term: 1, vote: null, commit } }) });
  await log.close();
  return lab;
}

/** Opens the log twice, and expects each time that it is complete, is refused, or is marked up to its last entry. */
async function outcomeOf(lab: LogLab): Promise<string> {
  const outcomes = new Set<string>();
  for (const isFirst of [true, false]) {
    try {
      const log = await lab.open(SMALL);
      const isMarked = log.repairPoint().index >= COUNT;
      if (isFirst) expect(log.recovery.damage !== undefined).toBe(isMarked);
      if (!isMarked) expect(log.read(1)).toHaveLength(COUNT);
      outcomes.add(isMarked ? "marked" : "complete");
      await log.close();
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_LOG_CORRUPT")) throw error;
      outcomes.add("refused");
    }
  }
  return [...outcomes].join(", then ");
}

function cut(lab: LogLab, path: string, size: number): void {
  const file = lab.fileSystem.open(path, "write");
  file.truncate(size);
  file.datasyncNow();
  file.close();
}

test.each([undefined, COUNT])(
  "after a clean close, every cut that removes a part of a record is detected (commit %s)",
  async (commit) => {
    for (const baseIndex of [1, 11, 21]) {
      const original = await closedLog(commit);
      const bytes = original.bytes(baseIndex);
      const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
      const starts = Array.from({ length: 5 }, (_, slot) => original.startOf(slot, baseIndex));
      const sizes = [0, 15, 4_095, end - 1, ...starts];
      for (let size = 4_096; size < end; size += baseIndex === 21 ? 7 : 61) sizes.push(size);
      for (const size of sampleOf(sizes)) {
        const lab = await closedLog(commit);
        cut(lab, lab.path(baseIndex), size);
        expect(await outcomeOf(lab), `file ${baseIndex}, ${size} bytes`).toMatch(/^(marked|refused)$/);
      }
    }
  },
);

test("a cut of the unused space or of the file state loses nothing", async () => {
  for (const [name, size] of [
    ["0000000000000021.dlog", 6_000],
    ["state", 0],
    ["state", 100],
  ] as const) {
    const lab = await closedLog(COUNT);
    cut(lab, `/log/${name}`, size);
    expect(await outcomeOf(lab)).toBe("complete");
  }
});

test("after a clean close, deleted last files are detected even if nothing was committed", async () => {
  for (const [outcome, ...deleted] of [
    ["marked", 21],
    ["marked", 11, 21],
    ["refused", 1, 11, 21],
  ] as const) {
    const lab = await closedLog();
    for (const baseIndex of deleted) lab.fileSystem.remove(lab.path(baseIndex));
    expect(await outcomeOf(lab)).toBe(outcome);
  }
});

test("opening removes the seal durably, so a log that has become shorter is intact after a crash", async () => {
  const lab = await closedLog();
  const log = await lab.open(SMALL);
  await log.append({ entries: [{ index: 3, term: 2, payload: Buffer.from("replaced") }] });
  lab.fileSystem.crash();
  await lab.with((again) => expect([again.lastIndex(), again.recovery.damage]).toEqual([3, undefined]));
});

test.each([
  ["EIO", "DISTER_ERR_DISK"],
  ["ENOSPC", "resolved"],
] as const)("a close whose seal fails with %s releases the lock and loses nothing", async (error, code) => {
  const lab = await closedLog();
  const log = await lab.open(SMALL);
  expect(lab.fileSystem.list("/log").filter(isSeal)).toEqual([]);
  lab.fileSystem.inject({ operation: "syncDirectory", nth: 1, error });
  expect(await codeOf(log.close())).toBe(code);
  expect(await outcomeOf(lab)).toBe("complete");
});
