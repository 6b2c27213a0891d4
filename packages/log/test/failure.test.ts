import { isDisterError } from "@dister/types";
import { describe, expect, test } from "vitest";
import type { DiskLog } from "../src/index.ts";
import { codeOf, LogLab } from "./log-lab.ts";
import { entriesOf, entryOf } from "./log-model.ts";

async function expectFailed(log: DiskLog): Promise<void> {
  expect(await codeOf(log.append({ entries: [entryOf(log.lastIndex() + 1, 9)] }))).toBe("DISTER_ERR_DISK");
  expect(await codeOf(log.append({ entries: [] }))).toBe("DISTER_ERR_DISK");
  expect(await codeOf(log.compact(0))).toBe("DISTER_ERR_DISK");
  expect(await codeOf(log.reset({ index: 50, term: 9 }))).toBe("DISTER_ERR_DISK");
}

describe("failed writes and syncs are final (duty 5)", () => {
  test("a failed sync rejects all pending and later calls, without a retry", async () => {
    const lab = new LogLab();
    const log = await lab.open({ preallocateBytes: 0 });
    await log.append({ entries: [entryOf(1, 1)] });
    const release = lab.fileSystem.holdSyncs();
    lab.fileSystem.inject({ operation: "sync", nth: 2, error: "EIO" });
    const calls = [codeOf(log.append({ entries: [entryOf(2, 1)] }))];
    for (let turn = 0; turn < 20; turn++) await Promise.resolve();
    calls.push(codeOf(log.append({ entries: [entryOf(3, 1)] })), codeOf(log.append({ entries: [entryOf(4, 1)] })));
    release();
    expect(await Promise.all(calls)).toEqual(["resolved", "DISTER_ERR_DISK", "DISTER_ERR_DISK"]);
    const operations = lab.fileSystem.operations;
    await expectFailed(log);
    expect(lab.fileSystem.operations).toBe(operations);
    await log.close();
    expect(lab.fileSystem.handlesOpen).toBe(0);
    await lab.with((again) => expect(again.lastIndex()).toBeGreaterThanOrEqual(2));
  });

  test("a partial write is final, even if the disk is full", async () => {
    for (const error of ["EIO", "ENOSPC"] as const) {
      const lab = new LogLab();
      const log = await lab.open({ preallocateBytes: 0 });
      await log.append({ entries: [entryOf(1, 1)] });
      // The first write of this append reserves space, the second is the batch, of which complete sectors are written.
      const end = lab.startOf(0) + 104;
      lab.fileSystem.inject({ operation: "write", nth: 2, error, bytesWritten: 1024 - (end % 512) });
      const failed = await log.append({ entries: [entryOf(2, 1, 9000)] }).catch((reason: unknown) => reason);
      expect(isDisterError(failed, "DISTER_ERR_DISK")).toBe(true);
      await expectFailed(log);
      await log.close();
      lab.fileSystem.crash({ keepSector: () => true });
      await lab.with((again) => expect([again.lastIndex(), again.termAt(1)]).toEqual([1, 1]));
    }
  });

  test("a disk fault during an append, a truncation, a compaction, or a reset is final and loses nothing", async () => {
    for (const [operation, nth] of [
      ["rename", 1],
      ["syncDirectory", 1],
      ["syncDirectory", 2],
      ["remove", 1],
      ["sync", 1],
      ["sync", 2],
    ] as const) {
      for (const run of [
        (log: DiskLog) => log.append({ entries: entriesOf(16, 40, 1) }),
        (log: DiskLog) => log.append({ entries: entriesOf(6, 30, 2) }),
        (log: DiskLog) => log.compact(15),
        (log: DiskLog) => log.reset({ index: 100, term: 5 }),
      ]) {
        const lab = new LogLab();
        const log = await lab.open({ preallocateBytes: 0 });
        await log.append({ entries: entriesOf(1, 15, 1), hardState: { term: 1, vote: null, commit: 5 } });
        lab.fileSystem.inject({ operation, nth, error: "EIO" });
        const code = await codeOf(run(log));
        expect(["resolved", "DISTER_ERR_DISK"]).toContain(code);
        if (code === "resolved") {
          // The fault is still to come, and may hit the seal.
          expect(["resolved", "DISTER_ERR_DISK"]).toContain(await codeOf(log.close()));
          expect(lab.fileSystem.handlesOpen).toBe(0);
          continue;
        }
        await expectFailed(log);
        await log.close();
        expect(lab.fileSystem.handlesOpen).toBe(0);
        lab.fileSystem.crash();
        await lab.with((again) => {
          expect(again.hardState()).toEqual({ term: 1, vote: null, commit: 5 });
          if (again.base().index < 100) expect(again.termAt(Math.max(5, again.base().index))).toBe(1);
        });
      }
    }
  });
});

describe("full disk", () => {
  test.each<[string, (log: DiskLog) => Promise<void>]>([
    ["an append", (log) => log.append({ entries: [entryOf(9, 1, 50_000)] })],
    ["an append that needs the next file", (log) => log.append({ entries: entriesOf(9, 14, 1) })],
    ["a reset", (log) => log.reset({ index: 50, term: 2 })],
  ])("%s without enough space is final, tears nothing, and leaves no file behind", async (_, run) => {
    const lab = new LogLab();
    const log = await lab.open({ preallocateBytes: 0 });
    await log.append({ entries: entriesOf(1, 8, 1) });
    const names = lab.fileSystem.list("/log");
    lab.fileSystem.setCapacity(lab.fileSystem.usedBytes + 2048);
    await expect(run(log)).rejects.toThrow("no space left");
    await expectFailed(log);
    await log.close();
    expect([lab.fileSystem.list("/log"), lab.fileSystem.handlesOpen]).toEqual([names, 0]);
    lab.fileSystem.setCapacity(1e9);
    await lab.with(async (again) => {
      expect([again.recovery.tornBytes, again.read(1, 8, 1e6)]).toEqual([0, entriesOf(1, 8, 1)]);
      await again.append({ entries: [entryOf(again.lastIndex() + 1, 1, 50_000)] });
    });
  });

  test("an append succeeds if only the preallocation fails", async () => {
    const lab = new LogLab();
    lab.fileSystem.makeDirectory("/log");
    lab.fileSystem.setCapacity(20_000);
    const log = await lab.open({ preallocateBytes: 1_000_000 });
    await log.append({ entries: entriesOf(1, 3, 1) });
    await log.close();
    await lab.with((again) => expect(again.lastIndex()).toBe(3));
  });

  test("a start without enough space fails and leaves no file behind", async () => {
    const lab = new LogLab();
    lab.fileSystem.setCapacity(100);
    expect(await codeOf(lab.open())).toBe("DISTER_ERR_DISK_FULL");
    lab.fileSystem.setCapacity(1e9);
    expect(lab.fileSystem.list("/log")).toEqual([]);
    await lab.with((log) => expect(log.lastIndex()).toBe(0));
  });
});
