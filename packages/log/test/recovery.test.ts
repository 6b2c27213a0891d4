import { describe, expect, test } from "vitest";
import { encodeHardState } from "../src/format/hard-state.ts";
import { packItem, viewOf } from "../src/format/item.ts";
import { encodeRecord, RECORD_HEADER_BYTES, RECORD_KIND } from "../src/format/record.ts";
import { FIRST_RECORDS_END, IDENTITY, LogLab } from "./log-lab.ts";
import { entriesOf, entryOf } from "./log-model.ts";

const RECORD_BYTES = 64 + 40;
const NOTHING_REPAIRED = { tornBytes: 0, itemsRebuilt: 0 };

/** A closed log of three entries, each in its own batch. */
async function threeEntries(bytes = 40): Promise<LogLab> {
  const lab = new LogLab();
  await lab.with(async (log) => {
    for (const index of [1, 2, 3]) await log.append({ entries: [entryOf(index, 1, bytes)] });
  });
  return lab;
}

async function expectIntact(lab: LogLab, lastIndex: number, recovery: object, bytes = 40): Promise<void> {
  await lab.with((log) => {
    expect(log.recovery).toMatchObject(recovery);
    expect(log.lastIndex()).toBe(lastIndex);
    expect(log.read(1, lastIndex, 1e6)).toEqual(entriesOf(1, lastIndex, 1, bytes));
  });
  await lab.with((log) => {
    expect(log.recovery, "the second start repairs nothing").toMatchObject(NOTHING_REPAIRED);
    expect(log.lastIndex()).toBe(lastIndex);
  });
}

describe("recovery by item and record", () => {
  test("a log ends where both item and record are missing", async () => {
    await expectIntact(await threeEntries(), 3, { entryCount: 3, ...NOTHING_REPAIRED });
  });

  test("a missing item of a chained record is rebuilt", async () => {
    const lab = await threeEntries();
    const item = lab.item(2);
    lab.zero(20, 10);
    await expectIntact(lab, 3, { entryCount: 3, tornBytes: 0, itemsRebuilt: 1 });
    expect(lab.item(2)).toBe(item);
  });

  test("missing items before existing ones are rebuilt from the chain", async () => {
    const lab = await threeEntries();
    lab.zero(0, 20);
    await expectIntact(lab, 3, { tornBytes: 0, itemsRebuilt: 2 });
  });

  test("a record of the last batch with a lost sector is torn and removed", async () => {
    const lab = await threeEntries(1500);
    const start = lab.startOf(2);
    lab.zero(Math.ceil(start / 512) * 512 + 512, 512);
    await expectIntact(lab, 2, { entryCount: 2, tornBytes: 1564, itemsRebuilt: 0 }, 1500);
    expect(lab.item(2)).toBe("0".repeat(20));
    expect(
      lab
        .bytes()
        .subarray(start)
        .every((byte) => byte === 0),
    ).toBe(true);
  });

  test("a completely lost record of the last batch is torn", async () => {
    const lab = await threeEntries();
    lab.zero(lab.startOf(2), RECORD_BYTES);
    await expectIntact(lab, 2, { entryCount: 2, tornBytes: RECORD_BYTES, itemsRebuilt: 0 });
  });

  test("an intact record after a torn one in the same batch is removed too", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: [entryOf(1, 1, 1500)] });
      await log.append({ entries: entriesOf(2, 3, 1, 1500) });
    });
    lab.zero(Math.ceil(lab.startOf(1) / 512) * 512, 512);
    await expectIntact(lab, 1, { entryCount: 1, tornBytes: 2 * 1564 }, 1500);
  });

  test("a header across two sectors is torn if the second sector is lost", async () => {
    const lab = new LogLab();
    // The next record starts 32 bytes before the end of a sector.
    const bytes = 1024 - 32 - ((FIRST_RECORDS_END + 64) % 512);
    await lab.with(async (log) => {
      await log.append({ entries: [entryOf(1, 1, bytes)] });
      await log.append({ entries: [entryOf(2, 1)] });
    });
    expect(lab.startOf(1) % 512).toBe(512 - 32);
    lab.zero(lab.startOf(1) + 32, 512);
    lab.zero(10, 10);
    await expectIntact(lab, 1, { tornBytes: 32 }, bytes);
  });

  test("a last record with a wrong checksum and without a lost sector is damage", async () => {
    for (const at of [0, 20, 63, 64, 100]) {
      const lab = await threeEntries();
      const offset = lab.startOf(2);
      lab.flip(offset + at, 1);
      await lab.expectTruncated("but no lost sector", { lastIndex: 2, index: 3, offset });
    }
  });

  test("a last record with a wrong checksum and without an item is damage", async () => {
    const lab = await threeEntries();
    lab.flip(lab.startOf(2) + 70, 1);
    lab.zero(20, 10);
    await lab.expectTruncated("but no lost sector", { lastIndex: 2, index: 3 });
  });

  test("a torn record is damage if a later batch proves that it was durable", async () => {
    const lab = await threeEntries(1500);
    const offset = lab.startOf(1);
    lab.zero(Math.ceil(offset / 512) * 512, 512);
    await lab.expectTruncated("of a later batch", { lastIndex: 1, index: 3, offset });
  });

  test("a torn record is damage if a hard state proves that it was committed", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: [entryOf(1, 1)], hardState: { term: 1, vote: null, commit: 2 } });
      await log.append({ entries: [entryOf(2, 1, 1500)] });
    });
    lab.zero(Math.ceil(lab.startOf(1) / 512) * 512, 512);
    await lab.expectTruncated("entry 2 was acknowledged", { lastIndex: 1, index: 2 });
  });

  test("an invalid record before valid ones is damage", async () => {
    for (const [slot, at] of [
      [0, 70],
      [1, 10],
      [1, 90],
    ] as const) {
      const lab = await threeEntries();
      const offset = lab.startOf(slot);
      lab.flip(offset + at, 1);
      await lab.expectTruncated("later batch", { lastIndex: slot, index: 3, offset });
    }
  });

  test("an invalid record inside the last batch is damage", async () => {
    const lab = new LogLab();
    await lab.with((log) => log.append({ entries: entriesOf(1, 3, 1) }));
    lab.flip(lab.startOf(1) + 70, 1);
    await lab.expectTruncated("but no lost sector", { lastIndex: 1, index: 3 });
  });

  test("zeros at the end of an invalid record are not a lost sector if the next record starts in the same sector", async () => {
    const lab = new LogLab();
    // The first record ends with a zero, which is the first byte of a sector.
    const first = entryOf(1, 1, 4608 + 1 - FIRST_RECORDS_END - RECORD_HEADER_BYTES);
    first.payload.fill(0, first.payload.length - 1);
    await lab.with((log) => log.append({ entries: [first, entryOf(2, 1)] }));
    expect(lab.startOf(1)).toBe(4609);
    lab.flip(lab.startOf(0) + RECORD_HEADER_BYTES, 1);
    await lab.expectTruncated("but no lost sector", { lastIndex: 0, index: 2 });
  });

  test("an item that contradicts its chained record is rewritten", async () => {
    const intact = await threeEntries();
    for (const at of [0, 1, 3, 6, 9]) {
      const lab = await threeEntries();
      lab.flip(10 + at, 1);
      await expectIntact(lab, 3, { tornBytes: 0, itemsRebuilt: 1 });
      expect(lab.item(1)).toBe(intact.item(1));
    }
  });

  test("an item with an invalid offset is rewritten", async () => {
    for (const start of [1, 2 ** 43 - 1, FIRST_RECORDS_END + 5]) {
      const lab = await threeEntries();
      const item = new Uint8Array(10);
      packItem(viewOf(item), 0, { r: 1, start, length: 100 });
      lab.damage(10, item);
      await expectIntact(lab, 3, { tornBytes: 0, itemsRebuilt: 1 });
    }
  });

  test("an intact record that is not chained is ignored", async () => {
    const lab = await threeEntries();
    const start = FIRST_RECORDS_END + 3 * RECORD_BYTES;
    lab.damage(start, foreignRecord(start, 4));
    await expectIntact(lab, 3, { entryCount: 3, ...NOTHING_REPAIRED });
    expect(
      lab
        .bytes()
        .subarray(start)
        .every((byte) => byte === 0),
    ).toBe(true);
  });

  test("an intact record of another offset is ignored", async () => {
    const lab = await threeEntries();
    const start = FIRST_RECORDS_END + 3 * RECORD_BYTES;
    lab.damage(start, lab.bytes().subarray(lab.startOf(1), lab.startOf(1) + RECORD_BYTES));
    await expectIntact(lab, 3, { entryCount: 3, ...NOTHING_REPAIRED });
  });

  test("an unchained record in the place of an existing entry is damage", async () => {
    const lab = await threeEntries();
    const start = lab.startOf(2);
    lab.damage(start, foreignRecord(start, 3));
    // It is shorter than the old record, whose remaining bytes could be one more entry.
    await lab.expectTruncated("an unchained record", { lastIndex: 2, index: 4, offset: start });
  });

  test("items after the end of the chain are cleared before the first append", async () => {
    const lab = await threeEntries();
    const item = new Uint8Array(10);
    packItem(viewOf(item), 0, { r: 1, start: FIRST_RECORDS_END, length: RECORD_BYTES });
    lab.damage(50, item);
    await lab.open();
    lab.fileSystem.crash();
    expect(lab.item(5)).toBe("0".repeat(20));
    await expectIntact(lab, 3, NOTHING_REPAIRED);
  });

  test("a repeated index replaces all entries from there on", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 6, 1) });
      await log.append({ entries: entriesOf(3, 4, 2) });
    });
    lab.zero(0, 100);
    await lab.with((log) => {
      expect(log.recovery.itemsRebuilt).toBe(4);
      expect(log.read(1, 9, 1e6)).toEqual([...entriesOf(1, 2, 1), ...entriesOf(3, 4, 2)]);
      expect([2, 3, 5].map((index) => log.termAt(index))).toEqual([1, 2, undefined]);
    });
  });

  test("a torn batch that replaced a suffix restores the old suffix with its items", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 5, 1) });
      await log.append({ entries: [entryOf(6, 1)] });
      await log.append({ entries: entriesOf(3, 3, 2, 1500) });
    });
    expect(lab.item(4)).toBe("0".repeat(20));
    lab.zero(Math.ceil(lab.startOf(2) / 512) * 512, 512);
    await expectIntact(lab, 6, { entryCount: 6, itemsRebuilt: 4 });
  });

  test("a torn replacement of durable entries is not damage", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 5, 1) });
      await log.append({ entries: [entryOf(6, 1)] });
      await log.append({ entries: [entryOf(3, 2), entryOf(4, 2, 1500)] });
    });
    lab.zero(Math.ceil(lab.startOf(3) / 512) * 512, 512);
    await lab.with((log) => expect([log.lastIndex(), log.termAt(3)]).toEqual([3, 2]));
  });

  test("an incomplete new file is removed", async () => {
    const lab = await threeEntries();
    lab.fileSystem.open("/log/0000000000000011.0.dlog.new", "create").close();
    await expectIntact(lab, 3, NOTHING_REPAIRED);
    expect(lab.fileSystem.list("/log")).toEqual(["0000000000000001.dlog", "state"]);
  });

  test("a first file without its first records is rejected", async () => {
    for (const size of [0, 100, 4096, 4200]) {
      const lab = await threeEntries();
      const file = lab.fileSystem.open(lab.path(), "write");
      file.truncate(size);
      file.datasyncNow();
      file.close();
      await lab.expectCorrupt("first record");
    }
    const empty = new LogLab();
    await empty.with(() => {});
    empty.zero(FIRST_RECORDS_END - 96, 96);
    await empty.expectCorrupt("the first records of the file are damaged");
  });
});

describe("recovery of several files", () => {
  async function threeFiles(): Promise<LogLab> {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 9, 1), hardState: { term: 1, vote: null, commit: 5 } });
      await log.append({ entries: entriesOf(10, 25, 1) });
    });
    return lab;
  }

  test("a log of several intact files has all its entries", async () => {
    const lab = await threeFiles();
    expect(lab.fileSystem.list("/log").filter((name) => name.endsWith("dlog"))).toHaveLength(3);
    await expectIntact(lab, 25, { entryCount: 25 });
  });

  test("a log without one of its middle files is rejected", async () => {
    const lab = await threeFiles();
    lab.fileSystem.remove(lab.path(11));
    await lab.expectCorrupt("expected a previous file with base index 11, got 1", { baseIndex: 21 });
  });

  test("a log of small files without one of its middle files is rejected", async () => {
    const lab = new LogLab();
    await lab.with((log) => log.append({ entries: entriesOf(1, 5, 1, 400) }), { fileBytesMax: 1300 });
    lab.fileSystem.remove(lab.path(3));
    await lab.expectCorrupt("expected a previous file with base index 3, got 1", { baseIndex: 5 });
  });

  test("a file with a wrong name is rejected", async () => {
    const lab = await threeFiles();
    lab.fileSystem.rename(lab.path(21), lab.path(31));
    await lab.expectCorrupt("the file header has base index 21, the file name 31", { baseIndex: 31 });
  });

  test("a log without its oldest file is valid", async () => {
    const lab = await threeFiles();
    lab.fileSystem.remove(lab.path(1));
    await lab.with((log) => expect([log.base(), log.lastIndex()]).toEqual([{ index: 10, term: 1 }, 25]));
  });

  test("a damaged last entry of an older file is damage up to the end of the log", async () => {
    const lab = await threeFiles();
    const offset = lab.startOf(9);
    lab.flip(offset + 70, 1);
    await lab.expectTruncated("the file ends before the next one begins", { lastIndex: 9, index: 25, offset });
    expect(lab.fileSystem.list("/log")).toEqual([
      "0000000000000001.dlog",
      "0000000000000001.dlog.damaged",
      "0000000000000011.dlog.damaged",
      "0000000000000021.dlog.damaged",
      "state",
    ]);
  });

  test("a file of another log is damage", async () => {
    const lab = await threeFiles();
    const other = new LogLab();
    await other.with((log) => log.append({ entries: entriesOf(1, 25, 2) }));
    const bytes = other.bytes(21);
    lab.fileSystem.remove(lab.path(21));
    const file = lab.fileSystem.open(lab.path(21), "create");
    file.writeAt([bytes], 0);
    file.close();
    await lab.expectTruncated("it does not continue the previous file", { lastIndex: 20, index: 25, baseIndex: 21 });
  });

  test("every new file has the hard state", async () => {
    const lab = await threeFiles();
    await lab.with(async (log) => {
      await log.compact(25);
      expect(log.hardState()).toEqual({ term: 1, vote: null, commit: 5 });
    });
    expect(lab.fileSystem.list("/log")).toEqual(["0000000000000021.dlog", "state"]);
    await lab.with((log) => expect(log.hardState()).toEqual({ term: 1, vote: null, commit: 5 }));
  });

  test("files from before a reset are removed", async () => {
    const lab = await threeFiles();
    const old = lab.bytes(11);
    await lab.with((log) => log.reset({ index: 40, term: 2 }));
    const file = lab.fileSystem.open(lab.path(11), "create");
    file.writeAt([old], 0);
    file.close();
    await lab.with((log) => expect([log.base(), log.lastIndex()]).toEqual([{ index: 40, term: 2 }, 40]));
    expect(lab.fileSystem.list("/log")).toEqual(["0000000000000041.dlog", "state"]);
  });

  test("a changed number of entries per file applies to new files only", async () => {
    const lab = await threeFiles();
    const options = { entriesPerFile: 1000 };
    await lab.with((log) => log.append({ entries: entriesOf(26, 40, 1) }), options);
    expect(lab.fileSystem.list("/log").at(-2)).toBe("0000000000000031.dlog");
    await lab.with((log) => expect(log.read(1, 40, 1e6)).toEqual(entriesOf(1, 40, 1)), options);
    expect(lab.bytes(31).readUInt32BE(12_288)).toBe(0x444c5201);
  });
});

describe("identity of a log", () => {
  const refusal = async (lab: LogLab, identity: Partial<typeof IDENTITY>): Promise<string> => {
    return lab.open({ identity: { ...IDENTITY, ...identity } }).then(
      (log) => log.close().then(() => "opened"),
      (error: unknown) => String(error),
    );
  };

  test("the log of another node, group, or cluster is rejected", async () => {
    const lab = await threeEntries();
    expect(await refusal(lab, { nodeId: "00000000000000AC" })).toContain("belongs to node 00000000000000AB");
    expect(await refusal(lab, { group: "other" })).toContain("belongs to group test");
    expect(await refusal(lab, { clusterId: "00000000000000C2" })).toContain("belongs to cluster 00000000000000C1");
    expect(await refusal(lab, {})).toBe("opened");
  });

  test("a cluster id can be added to a log later", async () => {
    const lab = new LogLab();
    await lab.with(() => {}, { identity: { ...IDENTITY, clusterId: "" } });
    expect(await refusal(lab, {})).toBe("opened");
    expect(await refusal(lab, { clusterId: "" })).toBe("opened");
  });
});

/** An intact record whose previous CRC is wrong. */
function foreignRecord(start: number, index: number): Uint8Array {
  const payload = encodeHardState({ term: 1, vote: null, commit: 0 });
  const bytes = new Uint8Array(64 + payload.length);
  const fields = { kind: RECORD_KIND.command, r: 1, previousCrc: 12345, index, term: 1, start };
  encodeRecord({ bytes, view: viewOf(bytes) }, 0, { ...fields, syncedEnd: FIRST_RECORDS_END, syncedIndex: 0 }, payload);
  return bytes;
}
