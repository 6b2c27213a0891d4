import { type CrashChoice, SeededRng } from "@dister/testing";
import { sampleOf } from "@dister/testing/internal";
import { isDisterError } from "@dister/types";
import { describe, expect, test } from "vitest";
import { ITEM_BYTES } from "../src/format/item.ts";
import { RECORD_HEADER_BYTES } from "../src/format/record.ts";
import { decodeStateSlot } from "../src/format/state-slot.ts";
import { expectedEntries, HARD, logOf, names, RECORD_BYTES, truncate } from "./damage-lab.ts";
import { DATA_OFFSET, FIRST_RECORDS_END, LogLab } from "./log-lab.ts";
import { entriesOf, entryOf } from "./log-model.ts";

describe("truncation before damaged entries (duty 9)", () => {
  test("damage in the last file truncates the log there and marks it up to its last entry", async () => {
    const lab = await logOf(9);
    const offset = lab.startOf(6);
    lab.flip(offset + 80, 1);
    await lab.expectTruncated("of a later batch", { lastIndex: 6, index: 9, offset });
    await lab.with((log) => {
      expect(log.read(1, 9, 1e6)).toEqual(expectedEntries(1, 6));
      expect(log.hardState()).toEqual(HARD);
    });
    expect(names(lab)).toEqual(["1.dlog", "1.dlog.damaged", "state"]);
  });

  test("the mark includes entries of which only the item or only the header is readable", async () => {
    for (const lose of [
      // Every header after the damage, or every item.
      (lab: LogLab) => {
        for (const slot of [7, 8]) lab.flip(lab.startOf(slot), 64);
      },
      (lab: LogLab) => lab.zero(60, 30),
    ]) {
      const lab = await logOf(9);
      lab.flip(lab.startOf(6) + 20, 1);
      lose(lab);
      await lab.with((log) => expect([log.lastIndex(), log.repairPoint().index]).toEqual([6, 9]));
    }
  });

  test("the mark includes all entries that fit into an unreadable range without items", async () => {
    const lab = await logOf(9);
    // The last three records, and every item from the second on.
    lab.flip(lab.startOf(6), 3 * RECORD_BYTES);
    lab.flip(10, 80);
    await lab.with((log) => {
      expect(log.lastIndex()).toBe(6);
      expect(log.repairPoint().index).toBeGreaterThanOrEqual(9);
      expect(log.repairPoint().index).toBeLessThanOrEqual(6 + Math.ceil((3 * RECORD_BYTES) / 64));
    });
  });

  test("an invalid item does not move the mark", async () => {
    const lab = await logOf(8);
    lab.flip(lab.startOf(7) + 80, 1);
    lab.damage(90, Buffer.from("ffffffffffffffffffff", "hex"));
    await lab.with((log) => expect([log.lastIndex(), log.repairPoint().index]).toEqual([7, 8]));
  });

  test("a payload that looks like a record does not move the mark", async () => {
    const lab = new LogLab();
    const real = await logOf(9);
    const fake = real.bytes().subarray(real.startOf(8), real.startOf(8) + RECORD_BYTES);
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 2, 1) });
      // The record in the payload is at the offset in its header.
      const start = FIRST_RECORDS_END + 2 * RECORD_BYTES;
      const payload = new Uint8Array(real.startOf(8) - start - 64 + RECORD_BYTES).fill(1);
      payload.set(fake, payload.length - RECORD_BYTES);
      await log.append({ entries: [{ ...entryOf(3, 1), payload }] });
    });
    expect(lab.bytes().subarray(real.startOf(8), real.startOf(8) + RECORD_BYTES)).toEqual(fake);
    lab.flip(lab.startOf(1) + 80, 1);
    await lab.with((log) => expect([log.lastIndex(), log.repairPoint().index]).toEqual([1, 3]));
  });

  test("an item with a length that is too high does not hide later entries from the mark", async () => {
    const lab = await logOf(10);
    // Damages the headers of the last two entries, and the items from the length of the third last on.
    for (const slot of [8, 9]) lab.flip(lab.startOf(slot) + 15, 1);
    lab.damage(7 * ITEM_BYTES + 8, Buffer.from(`0fff${"ff".repeat(2 * ITEM_BYTES)}`, "hex"));
    await lab.with((log) => {
      expect(log.lastIndex()).toBe(8);
      expect(log.repairPoint().index).toBeGreaterThanOrEqual(10);
    });
  });

  test("the mark includes all entries that fit into a last record without a valid item", async () => {
    for (const [at, bytes] of [
      [2, "10"], // A start after the end of any file.
      [3, "01"],
      [0, "0000000000"], // A start of zero.
      [0, "00".repeat(ITEM_BYTES)], // An unused item.
      [8, "0001"], // Shorter than a header.
    ] as const) {
      const lab = await logOf(9);
      lab.flip(lab.startOf(8) + 15, 1);
      lab.damage(8 * ITEM_BYTES + at, Buffer.from(bytes, "hex"));
      await lab.with((log) => {
        expect(log.lastIndex()).toBe(8);
        expect(log.repairPoint().index).toBeGreaterThanOrEqual(9);
        expect(log.repairPoint().index).toBeLessThanOrEqual(8 + Math.ceil(RECORD_BYTES / RECORD_HEADER_BYTES));
      });
    }
  });

  test("the mark excludes entries that were replaced before", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 9, 1) });
      await log.append({ entries: entriesOf(3, 5, 2) });
      await log.append({ entries: [entryOf(6, 2)] });
    });
    const offset = FIRST_RECORDS_END + RECORD_BYTES;
    lab.flip(offset + 70, 1);
    await lab.expectTruncated("of a later batch", { lastIndex: 1, index: 6, offset });
  });

  test("the mark of a file that is too short includes all entries with an item", async () => {
    const lab = await logOf(9);
    truncate(lab, lab.startOf(4) + 10);
    await lab.expectTruncated("but no lost sector", { lastIndex: 4, index: 9 });
  });

  test("lost entries of more than one batch are damage, not a torn batch", async () => {
    const lab = new LogLab();
    const options = { entriesPerFile: 10_000 };
    await lab.with(async (log) => {
      for (let index = 1; index < 6000; index += 1000) {
        await log.append({ entries: entriesOf(index, index + 999, 1, 200) });
      }
    }, options);
    const start = lab.startOf(1000);
    lab.zero(start, lab.bytes().length - start);
    await lab.with((log) => {
      expect(log.recovery.damage).toContain("5000 entries are missing, more than one batch can have");
      expect([log.lastIndex(), log.repairPoint().index]).toEqual([1000, 6000]);
    }, options);
  });

  test("damage at the end of an older file removes all later files, each with a backup", async () => {
    const lab = await logOf(26);
    const originals = [11, 21].map((base) => lab.bytes(base));
    const offset = lab.startOf(9);
    lab.flip(offset + 3, 1);
    await lab.expectTruncated("the file ends before the next one begins", { lastIndex: 9, index: 26, offset });
    expect(names(lab)).toEqual(["1.dlog", "1.dlog.damaged", "11.dlog.damaged", "21.dlog.damaged", "state"]);
    expect(
      ["/log/0000000000000011.dlog.damaged", "/log/0000000000000021.dlog.damaged"].map((path) => {
        return Buffer.from(lab.fileSystem.contents(path));
      }),
    ).toEqual(originals);
  });

  test("a later file with damaged first records is removed", async () => {
    for (const [at, reason] of [
      [5, "the first record of the file is missing or damaged"],
      [100, "the first record of the file is missing or damaged"],
      [64 + 84 + 70, "the first records of the file are damaged"],
    ] as const) {
      const lab = await logOf(26);
      lab.flip(DATA_OFFSET + at, 1, 21);
      await lab.expectTruncated(reason, { lastIndex: 20, index: 26, baseIndex: 21 });
      expect(names(lab)).toEqual(["1.dlog", "11.dlog", "21.dlog.damaged", "state"]);
      await lab.with((log) => expect(log.read(1, 40, 1e6)).toEqual(expectedEntries(1, 20)));
    }
  });

  test("a damaged first record of a middle file marks the log up to its last entry", async () => {
    const lab = await logOf(36);
    lab.flip(DATA_OFFSET + 70, 1, 11);
    await lab.expectTruncated("the first record", { lastIndex: 10, index: 36, baseIndex: 11, offset: DATA_OFFSET });
    expect(names(lab)).toEqual(["1.dlog", "11.dlog.damaged", "21.dlog.damaged", "31.dlog.damaged", "state"]);
  });

  test("a damaged leftover of a truncation is removed without a mark", async () => {
    const lab = await logOf(16);
    const log = await lab.open();
    lab.fileSystem.inject({ operation: "remove", nth: 1, error: "EIO" });
    await log.append({ entries: [entryOf(7, 3)] }).catch(() => {});
    await log.close();
    lab.flip(DATA_OFFSET + 3, 1, 11);
    await lab.with((again) => expect([again.lastIndex(), again.repairPoint().index]).toEqual([6, 0]));
    expect(names(lab)).toEqual(["1.dlog", "state"]);
  });
});

describe("damage of unknown extent", () => {
  test("a log with damaged first records in its first file is rejected without changes", async () => {
    for (const at of [5, 90]) {
      const lab = await logOf(16);
      lab.flip(DATA_OFFSET + at, 1);
      await lab.expectCorrupt("the first record of the file is missing or damaged");
    }
    const lab = await logOf(6);
    lab.flip(DATA_OFFSET + 64 + 84 + 10, 1);
    await lab.expectCorrupt("the first records of the file are damaged", { offset: DATA_OFFSET + 64 + 84 });
  });

  test("a log whose last file has no readable item or record is rejected without changes", async () => {
    const lab = await logOf(26);
    lab.zero(0, lab.bytes(21).length, 21);
    await lab.expectCorrupt("the number of acknowledged entries after it is unknown", { baseIndex: 21 });
    const short = await logOf(26);
    truncate(short, 70, 21);
    await short.expectCorrupt("the number of acknowledged entries after it is unknown", { baseIndex: 21 });
  });

  test("a log with a damaged later file is rejected if the number of entries per file has changed", async () => {
    const lab = await logOf(26);
    lab.flip(DATA_OFFSET + 5, 1, 21);
    const error = await lab.open({ entriesPerFile: 20 }).catch((refusal: unknown) => refusal);
    expect(isDisterError(error, "DISTER_ERR_LOG_CORRUPT")).toBe(true);
    expect(names(lab)).toEqual(["1.dlog", "11.dlog", "21.dlog", "state"]);
  });

  test("a log without one of its files is rejected, even if the missing file is after damage", async () => {
    const lab = await logOf(36);
    lab.flip(lab.startOf(9) + 70, 1);
    lab.fileSystem.remove(lab.path(21));
    await lab.expectCorrupt("expected a previous file with base index 21, got 11", { baseIndex: 31 });
    const other = await logOf(36);
    other.flip(DATA_OFFSET + 5, 1, 31);
    other.fileSystem.remove(other.path(21));
    await other.expectCorrupt("the previous file ends with entry 20", { baseIndex: 31 });
  });

  test("a log with a backup of a damaged file, but without a state file, is rejected", async () => {
    for (const lose of [
      (lab: LogLab) => lab.fileSystem.remove("/log/state"),
      (lab: LogLab) => lab.fileSystem.damage("/log/state", 0, new Uint8Array(5000)),
    ]) {
      const lab = await logOf(9);
      lab.flip(lab.startOf(6) + 80, 1);
      await lab.with(() => {});
      lose(lab);
      await lab.expectCorrupt("the log may be incomplete");
      lab.fileSystem.remove(`${lab.path()}.damaged`);
      await lab.with((log) => expect(log.lastIndex()).toBe(6));
    }
  });

  test("a state file with a newer version is rejected", async () => {
    const lab = await logOf(9);
    const bytes = Buffer.alloc(100);
    bytes.write("444c5302", "hex");
    // The checksum of these bytes is correct.
    bytes.writeUInt32BE(0xc247ef65, 96);
    lab.fileSystem.damage("/log/state", 0, bytes);
    await expect(lab.open()).rejects.toMatchObject({ code: "DISTER_ERR_NEWER" });
  });
});

describe("damage mark", () => {
  /** A log with entries up to 6, marked up to 9. */
  async function markedLog(): Promise<LogLab> {
    const lab = await logOf(9);
    lab.flip(lab.startOf(6) + 80, 1);
    await lab.with(() => {});
    return lab;
  }

  test("the mark survives appends, restarts, crashes, and a reset until markRepaired", async () => {
    const lab = await markedLog();
    const mark = { index: 9, term: 2 };
    await lab.with(async (log) => {
      expect(log.repairPoint()).toEqual(mark);
      await log.append({ entries: entriesOf(7, 8, 3), hardState: { ...HARD, term: 3 } });
      expect(log.repairPoint()).toEqual(mark);
    });
    await lab.open();
    lab.fileSystem.crash();
    await lab.with(async (log) => {
      expect([log.repairPoint(), log.lastIndex()]).toEqual([mark, 8]);
      await log.reset({ index: 7, term: 3 });
      expect(log.repairPoint()).toEqual(mark);
    });
    const log = await lab.open();
    expect([log.repairPoint(), log.lastIndex()]).toEqual([mark, 7]);
    await log.append({ entries: entriesOf(8, 12, 3) });
    await log.markRepaired();
    expect(log.repairPoint()).toEqual({ index: 0, term: 0 });
    lab.fileSystem.crash();
    await lab.with((again) => expect([again.repairPoint().index, again.lastIndex()]).toEqual([0, 12]));
  });

  test("markRepaired removes the mark after all earlier appends are durable", async () => {
    const lab = await markedLog();
    const log = await lab.open();
    const order: string[] = [];
    const calls = [
      log.append({ entries: entriesOf(7, 9, 3) }).then(() => order.push("append")),
      log.markRepaired().then(() => order.push("markRepaired")),
    ];
    expect(log.repairPoint().index).toBe(9);
    await Promise.all(calls);
    expect([order, log.repairPoint().index]).toEqual([["append", "markRepaired"], 0]);
    await log.close();
    const other = await markedLog();
    const halted = await other.open();
    other.fileSystem.haltAfter(1);
    await halted.markRepaired().catch(() => {});
    other.fileSystem.crash();
    await other.with((again) => expect(again.repairPoint().index).toBe(9));
  });

  test("the mark of a log that is damaged again keeps the highest index, and the backup is replaced", async () => {
    const lab = await markedLog();
    await lab.with((log) => log.append({ entries: [entryOf(7, 3)] }));
    const offset = lab.startOf(2);
    lab.flip(offset + 80, 1);
    await lab.expectTruncated("of a later batch", { lastIndex: 2, index: 9, offset });
    await lab.with((log) => log.append({ entries: entriesOf(3, 20, 4), hardState: { ...HARD, term: 4 } }));
    const later = lab.startOf(6, 11);
    lab.flip(later + 80, 1, 11);
    await lab.expectTruncated("but no lost sector", { lastIndex: 16, index: 20, baseIndex: 11, offset: later });
    await lab.with((log) => expect(log.repairPoint().term).toBe(4));
  });

  test("a crash while a leader repairs the log is not new damage", async () => {
    for (const votes of [false, true]) {
      const lab = new LogLab();
      await lab.with(async (log) => {
        await log.append({ entries: entriesOf(1, 9, 1), hardState: { ...HARD, commit: 0 } });
        await log.append({ entries: [], hardState: { ...HARD, term: 3, commit: 9 } });
      });
      lab.flip(lab.startOf(3) + 80, 1);
      await lab.with(async (log) => {
        expect([log.lastIndex(), log.repairPoint()]).toEqual([3, { index: 9, term: 3 }]);
        if (votes) await log.append({ entries: [], hardState: { ...HARD, term: 4, commit: 2 } });
        await log.append({ entries: entriesOf(4, 6, 4) });
      });
      const evidence = lab.fileSystem.contents(`${lab.path()}.damaged`);
      // Only the items of the last batch are written, not its records.
      const start = lab.startOf(3);
      lab.zero(start, lab.bytes().length - start);
      await lab.with((log) => {
        expect([log.recovery.damage, log.lastIndex()]).toEqual([undefined, 3]);
        expect([log.repairPoint(), log.hardState().term]).toEqual([{ index: 9, term: 3 }, votes ? 4 : 3]);
      });
      expect(lab.fileSystem.contents(`${lab.path()}.damaged`)).toEqual(evidence);
      // Above the repair point, and after the repair, missing committed entries are damage again.
      await lab.with(async (log) => {
        await log.append({ entries: entriesOf(4, 10, 5) });
        await log.append({ entries: [], hardState: { ...HARD, term: 5, commit: 10 } });
      });
      const last = lab.startOf(9);
      lab.zero(last, lab.bytes().length - last);
      await lab.with((log) => expect([log.lastIndex(), log.repairPoint()]).toEqual([9, { index: 10, term: 5 }]));
    }
  });

  test("the mark is in both slots of the state file", async () => {
    for (const offset of [0, 4096]) {
      const lab = await markedLog();
      lab.fileSystem.damage("/log/state", offset + 50, Uint8Array.of(1));
      await lab.with((log) => expect(log.repairPoint().index).toBe(9));
    }
  });
});

describe("crashes during a truncation", () => {
  /** Combinations of unsynced writes that survive. */
  function choices(seed: number): CrashChoice[] {
    const rng = new SeededRng(seed);
    return [
      {},
      { keepSector: () => true, keepName: () => true },
      { keepSector: () => true },
      { keepName: () => true },
      { keepSector: () => rng.next() < 0.5, keepName: () => rng.next() < 0.5 },
      { keepSector: () => rng.next() < 0.8, keepName: () => rng.next() < 0.8 },
    ];
  }

  const DAMAGES: Readonly<Record<string, { last: number; lastIndex: number; damage: (lab: LogLab) => void }>> = {
    "damage in the last file": { last: 9, lastIndex: 3, damage: (lab) => lab.flip(lab.startOf(3) + 80, 1) },
    "damage in an older file": { last: 26, lastIndex: 9, damage: (lab) => lab.flip(lab.startOf(9) + 80, 1) },
    "damage in the first record of a later file": {
      last: 36,
      lastIndex: 10,
      damage: (lab) => lab.flip(DATA_OFFSET + 5, 1, 11),
    },
    "a file that is too short": {
      last: 9,
      lastIndex: 4,
      damage: (lab) => truncate(lab, lab.startOf(4) + 10),
    },
  };

  for (const [name, { last, lastIndex, damage }] of Object.entries(DAMAGES)) {
    test(`a crash after any operation does not change the result: ${name}`, async () => {
      const reference = await logOf(last);
      damage(reference);
      const files = reference.fileSystem.list("/log").filter((each) => each.endsWith(".dlog"));
      const before = new Map(files.map((each) => [each, reference.fileSystem.contents(`/log/${each}`)]));
      const started = reference.fileSystem.operations;
      await reference.open();
      const operations = reference.fileSystem.operations - started;
      const backups = reference.fileSystem.list("/log").filter((each) => each.endsWith(".damaged"));
      expect(operations).toBeGreaterThan(10);
      for (let at = 0; at <= operations; at++) {
        for (const [number, choice] of sampleOf([...choices(at).entries()], 1, at)) {
          const lab = await logOf(last);
          damage(lab);
          lab.fileSystem.haltAfter(at);
          await lab.open().catch(() => {});
          lab.fileSystem.crash(choice);
          // Crashes the next start as well.
          lab.fileSystem.haltAfter((at * 7 + number * 3) % operations);
          await lab.open().catch(() => {});
          lab.fileSystem.crash(choice);
          const log = await lab.open();
          const where = `after ${at} operations, choice ${number}`;
          expect([log.lastIndex(), log.repairPoint(), log.hardState()], where).toEqual([
            lastIndex,
            { index: last, term: 2 },
            { ...HARD, commit: Math.min(HARD.commit, log.hardState().commit) },
          ]);
          expect(log.read(1, 40, 1e6), where).toEqual(expectedEntries(1, lastIndex));
          expect(
            lab.fileSystem.list("/log").filter((each) => each.endsWith(".damaged")),
            where,
          ).toEqual(backups);
          for (const name of backups) {
            const backup = lab.fileSystem.contents(`/log/${name}`);
            expect(Buffer.compare(backup, before.get(name.slice(0, -".damaged".length))!), `${where}, ${name}`).toBe(0);
          }
          expect(
            lab.fileSystem.list("/log").filter((each) => each.endsWith(".new")),
            where,
          ).toEqual([]);
          await log.close();
          expect(lab.fileSystem.handlesOpen).toBe(0);
        }
      }
    });
  }

  test("without space for the backups only the mark is set, and a later start completes the truncation", async () => {
    const lab = await logOf(26);
    lab.flip(lab.startOf(9) + 80, 1);
    const before = lab.fileSystem.list("/log").map((name) => [name, lab.fileSystem.contents(`/log/${name}`)]);
    for (const bytes of [0, 1024, 10_000]) {
      lab.fileSystem.setCapacity(lab.fileSystem.usedBytes + bytes);
      const error = await lab.open().catch((refusal: unknown) => refusal);
      expect(isDisterError(error, "DISTER_ERR_DISK_FULL")).toBe(true);
      const after = lab.fileSystem.list("/log").map((name) => [name, lab.fileSystem.contents(`/log/${name}`)]);
      expect(after.filter(([name]) => name !== "state")).toEqual(before.filter(([name]) => name !== "state"));
      expect(after).toHaveLength(before.length);
      const slot = decodeStateSlot(lab.fileSystem.contents("/log/state"));
      expect(slot).toMatchObject({ repairPoint: { index: 26, term: 2 }, cut: { baseIndex: 0 } });
      expect(lab.fileSystem.handlesOpen).toBe(0);
    }
    lab.fileSystem.setCapacity(1e9);
    await lab.with((log) => expect([log.lastIndex(), log.repairPoint().index]).toEqual([9, 26]));
  });

  test("backups need no more space than the written data", async () => {
    const lab = new LogLab();
    const options = { entriesPerFile: 100_000, preallocateBytes: 1_000_000 };
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 5, 1) });
      await log.append({ entries: entriesOf(6, 9, 1) });
    }, options);
    const offset = lab.startOf(6);
    lab.flip(offset + 80, 1);
    const used = lab.fileSystem.usedBytes;
    await lab.with((log) => expect(log.repairPoint().index).toBe(9), options);
    expect(lab.fileSystem.contents(`${lab.path()}.damaged`)).toHaveLength(lab.bytes().length);
    expect(lab.fileSystem.usedBytes - used).toBeLessThan(20_000);
  });
});
