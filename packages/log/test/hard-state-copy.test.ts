import { describe, expect, test } from "vitest";
import { RECORD_HEADER_BYTES } from "../src/format/record.ts";
import { dumpFile } from "../src/internal.ts";
import { codeOf, FIRST_RECORDS_END, LogLab } from "./log-lab.ts";
import { entriesOf, entryOf } from "./log-model.ts";

const VOTE = "00000000000000AB";
const OTHER = "00000000000000AC";
const PATH = "/log/state";

/** A closed log of three entries; its last record is the vote of term 2. */
async function votedLog(): Promise<LogLab> {
  const lab = new LogLab();
  await lab.with(async (log) => {
    await log.append({ entries: entriesOf(1, 3, 1), hardState: { term: 1, vote: VOTE, commit: 0 } });
    await log.append({ entries: [], hardState: { term: 2, vote: OTHER, commit: 3 } });
  });
  return lab;
}

/** The slots of the state file: sequence, term, vote, and commit. */
function slots(lab: LogLab): string[] {
  const bytes = Buffer.from(lab.fileSystem.contents(PATH));
  return [0, 4096].map((at) => {
    const number = (offset: number): bigint => bytes.readBigUInt64BE(at + offset);
    const vote = bytes[at + 64 + 24] === 1 ? bytes.toString("hex", at + 80, at + 88) : "none";
    return `${number(8)}: term ${number(64)}, vote ${vote}, commit ${number(72)}`;
  });
}

/** Hard states in the records of a file, in file order. */
function recorded(lab: LogLab): unknown[] {
  const file = lab.fileSystem.open(lab.path(), "read");
  const { records, problems } = dumpFile(file);
  file.close();
  expect(problems).toEqual([]);
  return records.flatMap(({ hardState }) => (hardState === undefined ? [] : [hardState]));
}

describe("second copy of the hard state (duty 8)", () => {
  test("every append with a hard state writes one slot, alternating between the two", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      expect(slots(lab)).toEqual(["1: term 0, vote none, commit 0", "2: term 0, vote none, commit 0"]);
      await log.append({ entries: entriesOf(1, 3, 1) });
      expect(slots(lab)).toEqual(["1: term 0, vote none, commit 0", "2: term 0, vote none, commit 0"]);
      await log.append({ entries: [], hardState: { term: 2, vote: VOTE, commit: 3 } });
      expect(slots(lab)).toEqual(["3: term 2, vote 00000000000000ab, commit 3", "2: term 0, vote none, commit 0"]);
      await log.append({ entries: [], hardState: { term: 3, vote: null, commit: 3 } });
      expect(slots(lab)).toEqual(["3: term 2, vote 00000000000000ab, commit 3", "4: term 3, vote none, commit 3"]);
    });
  });

  test("the commit in the state file covers only durable entries", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 3, 1) });
      await log.append({ entries: entriesOf(4, 6, 1), hardState: { term: 1, vote: null, commit: 6 } });
      expect(slots(lab)[0]).toBe("3: term 1, vote none, commit 3");
      expect(log.hardState().commit).toBe(6);
    });
    await lab.with((log) => expect(log.hardState().commit).toBe(6));
  });

  test("an append syncs record and state file in parallel, without a hard state only the record", async () => {
    const lab = new LogLab();
    const log = await lab.open({ preallocateBytes: 0 });
    let before = lab.fileSystem.syncs;
    await log.append({ entries: [entryOf(1, 1)] });
    expect([lab.fileSystem.syncs - before, lab.fileSystem.syncsInFlightMax]).toEqual([1, 1]);
    before = lab.fileSystem.syncs;
    const release = lab.fileSystem.holdSyncs();
    const appended = log.append({ entries: [entryOf(2, 1)], hardState: { term: 1, vote: VOTE, commit: 0 } });
    await expect.poll(() => lab.fileSystem.syncsInFlightMax).toBe(2);
    release();
    await appended;
    expect(lab.fileSystem.syncs - before).toBe(2);
    await log.close();
  });

  test("concurrent appends with hard states share one write of the state file", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      const terms = [1, 2, 3, 4, 5];
      await Promise.all(terms.map((term) => log.append({ entries: [], hardState: { term, vote: VOTE, commit: 0 } })));
      expect(slots(lab)).toEqual(["3: term 5, vote 00000000000000ab, commit 0", "2: term 0, vote none, commit 0"]);
    });
  });

  test("a failed write or sync of the record or the state file is final (duty 5)", async () => {
    for (const [operation, nth] of [
      ["sync", 1],
      ["sync", 2],
      ["write", 2],
    ] as const) {
      const lab = new LogLab();
      const log = await lab.open();
      await log.append({ entries: [entryOf(1, 1)] });
      lab.fileSystem.inject({ operation, nth, error: "EIO" });
      const hardState = { term: 1, vote: VOTE, commit: 0 };
      expect(await codeOf(log.append({ entries: [], hardState })), `${operation} ${nth}`).toBe("DISTER_ERR_DISK");
      expect(await codeOf(log.append({ entries: [entryOf(2, 1)] }))).toBe("DISTER_ERR_DISK");
      expect(await codeOf(log.markRepaired())).toBe("DISTER_ERR_DISK");
      await log.close();
      expect(lab.fileSystem.handlesOpen).toBe(0);
    }
  });

  test("an append settles after both syncs, and no file is closed during a sync", async () => {
    const lab = new LogLab();
    const log = await lab.open({ preallocateBytes: 0 });
    const release = lab.fileSystem.holdSyncs();
    lab.fileSystem.inject({ operation: "sync", nth: 1, error: "EIO" });
    let isSettled = false;
    const failed = codeOf(log.append({ entries: [], hardState: { term: 1, vote: VOTE, commit: 0 } })).then((code) => {
      isSettled = true;
      return code;
    });
    let isClosed = false;
    const closed = log.close().then(() => {
      isClosed = true;
    });
    for (let turn = 0; turn < 50; turn++) await Promise.resolve();
    expect([isSettled, isClosed]).toEqual([false, false]);
    release();
    expect(await failed).toBe("DISTER_ERR_DISK");
    await closed;
  });
});

describe("crash between the syncs of log and state file", () => {
  const before = { term: 1, vote: VOTE, commit: 0 };
  const hardState = { term: 2, vote: OTHER, commit: 4 };

  /** Crashes during an append of entry 4 and a hard state. Only writes to the chosen files survive. */
  async function crashed(survives: (path: string) => boolean): Promise<LogLab> {
    const lab = new LogLab();
    const log = await lab.open();
    await log.append({ entries: entriesOf(1, 3, 1), hardState: before });
    lab.fileSystem.holdSyncs();
    void log.append({ entries: [entryOf(4, 2)], hardState });
    for (let turn = 0; turn < 20; turn++) await Promise.resolve();
    lab.fileSystem.crash({ keepSector: survives });
    return lab;
  }

  test("a newer hard state in the state file is used and copied to the log, without its commit", async () => {
    const lab = await crashed((path) => path === PATH);
    const log = await lab.open();
    expect([log.lastIndex(), log.repairPoint().index, log.recovery.damage]).toEqual([3, 0, undefined]);
    // The commit may refer to entries that were lost with the record.
    expect(log.hardState()).toEqual({ ...hardState, commit: 0 });
    lab.fileSystem.crash();
    expect(recorded(lab).at(-1)).toEqual({ ...hardState, commit: 0 });
    lab.fileSystem.remove(PATH);
    await lab.with((again) => expect(again.hardState()).toEqual({ ...hardState, commit: 0 }));
  });

  test("a newer hard state in the log is used and copied to the state file", async () => {
    const lab = await crashed((path) => path !== PATH);
    expect(slots(lab)).toEqual(["3: term 1, vote 00000000000000ab, commit 0", "2: term 0, vote none, commit 0"]);
    const log = await lab.open();
    expect([log.lastIndex(), log.hardState()]).toEqual([4, hardState]);
    lab.fileSystem.crash();
    for (const slot of slots(lab)) expect(slot).toContain("term 2, vote 00000000000000ac, commit 4");
  });

  test("an append whose writes survive or are lost together is complete or missing", async () => {
    for (const survives of [true, false]) {
      const lab = await crashed(() => survives);
      await lab.with((log) => {
        expect([log.lastIndex(), log.hardState()]).toEqual(survives ? [4, hardState] : [3, before]);
      });
    }
  });
});

describe("damage in one place never loses a vote", () => {
  const vote = { term: 2, vote: OTHER, commit: 3 };

  test("a damaged or missing state file is replaced", async () => {
    const intact = await votedLog();
    const size = intact.fileSystem.contents(PATH).length;
    const places = [...Array.from({ length: 100 }, (_, at) => at), 4096, 4100, 4170, size - 1];
    for (const offset of places) {
      const lab = await votedLog();
      lab.fileSystem.damage(PATH, offset, Uint8Array.of(lab.fileSystem.contents(PATH)[offset]! ^ 4));
      await lab.with((log) =>
        expect([log.hardState(), log.repairPoint().index, log.lastIndex()]).toEqual([vote, 0, 3]),
      );
      lab.fileSystem.crash();
      for (const slot of slots(lab)) expect(slot).toMatch(/term [12], vote 00000000000000a[bc]/);
    }
    for (const lose of [
      (lab: LogLab) => lab.fileSystem.remove(PATH),
      (lab: LogLab) => lab.fileSystem.damage(PATH, 0, new Uint8Array(size)),
    ]) {
      const lab = await votedLog();
      lose(lab);
      await lab.with((log) => expect([log.hardState(), log.repairPoint().index]).toEqual([vote, 0]));
      lab.fileSystem.crash();
      for (const slot of slots(lab)) expect(slot).toContain("term 2, vote 00000000000000ac, commit 3");
    }
  });

  test("a damaged vote in the log is restored from the state file", async () => {
    const intact = await votedLog();
    const start = intact.startOf(2) + 64 + 40 + 96;
    for (let offset = start; offset < start + 96; offset += 5) {
      const lab = await votedLog();
      lab.flip(offset, 1);
      await lab.with((log) => {
        expect(log.hardState()).toEqual({ ...vote, commit: 0 });
        // Without its header, the record could be two short entries.
        const index = offset < start + RECORD_HEADER_BYTES ? 5 : 3;
        expect([log.lastIndex(), log.repairPoint()]).toEqual([3, { index, term: 2 }]);
      });
      expect(recorded(lab).at(-1)).toEqual({ ...vote, commit: 0 });
    }
  });

  test("a lost vote at the end of the log is restored from the state file", async () => {
    const lab = await votedLog();
    lab.zero(lab.startOf(2) + 64 + 40 + 96, 96);
    await lab.with((log) => expect([log.hardState(), log.repairPoint().index]).toEqual([{ ...vote, commit: 0 }, 0]));
    lab.fileSystem.remove(PATH);
    await lab.with((log) => expect(log.hardState()).toEqual({ ...vote, commit: 0 }));
  });

  test("a damaged log with a damaged slot in the state file is rejected, because the newest vote may be lost", async () => {
    for (const offset of [0, 4096]) {
      const lab = await votedLog();
      lab.flip(lab.startOf(2) + 70, 1);
      lab.fileSystem.damage(PATH, offset + 70, Uint8Array.of(9));
      await lab.expectCorrupt("its copy in /log/state is incomplete");
    }
    const lab = await votedLog();
    lab.flip(lab.startOf(2) + 70, 1);
    lab.fileSystem.remove(PATH);
    await lab.expectCorrupt("its copy in /log/state is incomplete", { offset: lab.startOf(2) });
  });

  test("a log with two votes in one term is rejected", async () => {
    const lab = await votedLog();
    const other = await votedLog();
    await other.with((log) => log.append({ entries: [], hardState: { term: 3, vote: VOTE, commit: 3 } }));
    await lab.with((log) => log.append({ entries: [], hardState: { term: 3, vote: OTHER, commit: 3 } }));
    lab.fileSystem.damage(PATH, 0, other.fileSystem.contents(PATH));
    await lab.expectCorrupt("two votes in term 3: 00000000000000AC and 00000000000000AB");
  });

  test("an outdated state file does not change the vote", async () => {
    const lab = await votedLog();
    const old = lab.fileSystem.contents(PATH);
    await lab.with((log) => log.append({ entries: [], hardState: { term: 7, vote: VOTE, commit: 3 } }));
    lab.fileSystem.damage(PATH, 0, old);
    await lab.with((log) => expect(log.hardState()).toEqual({ term: 7, vote: VOTE, commit: 3 }));
  });

  test("a state file without log files is rejected, unless it has no information", async () => {
    const lab = await votedLog();
    lab.fileSystem.remove(lab.path());
    await lab.expectCorrupt("the log files of this state are missing");
    lab.fileSystem.damage(PATH, 0, new Uint8Array(4196));
    await lab.expectCorrupt("the log files of this state are missing");
    const fresh = new LogLab();
    await fresh.with(() => {});
    fresh.fileSystem.remove(fresh.path());
    await fresh.with((log) => expect(log.lastIndex()).toBe(0));
  });

  test("a log without its newest file is rejected if the file had committed entries", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 25, 1) });
      await log.append({ entries: [], hardState: { term: 1, vote: null, commit: 24 } });
    });
    const file = lab.bytes(21);
    lab.fileSystem.remove(lab.path(21));
    // A mark up to 24 would be too low: entry 25 was acknowledged too, but left no trace.
    await lab.expectCorrupt(
      "entry 24 was acknowledged, but is missing; the number of acknowledged entries after it is unknown",
    );
    // Nothing was changed, so the file can be restored.
    const again = lab.fileSystem.open(lab.path(21), "create");
    again.writeAt([file], 0);
    again.datasyncNow();
    again.close();
    await lab.with((log) => expect([log.lastIndex(), log.repairPoint().index]).toEqual([25, 0]));
  });
});

describe("commit in the state file", () => {
  /** Two entries of term 2 replaced entries 3 to 5 of term 1 and were committed, as a vote of term 3 shows. Their records are zeros. */
  async function logWithLostReplacement(): Promise<{ lab: LogLab; items: Uint8Array }> {
    const lab = new LogLab();
    await lab.with((log) => log.append({ entries: entriesOf(1, 5, 1), hardState: { term: 1, vote: VOTE, commit: 0 } }));
    const items = lab.bytes().subarray(0, 100);
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(3, 4, 2) });
      await log.append({ entries: [], hardState: { term: 3, vote: VOTE, commit: 4 } });
    });
    const start = lab.startOf(2);
    lab.zero(start, lab.bytes().length - start);
    return { lab, items };
  }

  test("the state file proves that a missing entry with an item was committed: damage, not a torn batch", async () => {
    const { lab } = await logWithLostReplacement();
    await lab.with((log) => {
      expect(log.recovery.damage).toContain("entry 3 was committed, but is missing");
      expect([log.lastIndex(), log.termAt(4), log.repairPoint()]).toEqual([5, 1, { index: 5, term: 3 }]);
    });
    await lab.with((log) => expect([log.recovery.damage, log.repairPoint().index]).toEqual([undefined, 5]));
  });

  test("the commit in the state file does not apply to old entries that replace lost ones", async () => {
    const { lab, items } = await logWithLostReplacement();
    lab.damage(0, items);
    for (let start = 0; start < 2; start++) {
      await lab.with((log) => {
        expect([log.lastIndex(), log.termAt(4)]).toEqual([5, 1]);
        expect(log.hardState()).toEqual({ term: 3, vote: VOTE, commit: 0 });
      });
    }
  });

  test("a reset to a lower index lowers the commit in the state file", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 15, 1) });
      await log.append({ entries: [], hardState: { term: 1, vote: VOTE, commit: 14 } });
      await log.reset({ index: 12, term: 1 });
    });
    await lab.with((log) => {
      expect([log.recovery.damage, log.lastIndex(), log.repairPoint().index]).toEqual([undefined, 12, 0]);
      expect(log.hardState()).toMatchObject({ term: 1, vote: VOTE });
    });
  });
});

describe("first start", () => {
  test("a first start that fails at any operation leaves no file open, and the next one creates the log", async () => {
    const reference = new LogLab();
    await reference.open();
    for (let at = 0; at < reference.fileSystem.operations; at++) {
      const lab = new LogLab();
      lab.fileSystem.haltAfter(at);
      const opened = await lab.open().catch(() => undefined);
      if (opened === undefined) expect(lab.fileSystem.handlesOpen, `after ${at} operations`).toBe(0);
      lab.fileSystem.crash({ keepSector: () => true, keepName: () => true });
      await lab.with((log) => expect([log.lastIndex(), log.repairPoint().index]).toEqual([0, 0]));
    }
  });
});

describe("start after a process exit", () => {
  test("a start makes unsynced writes of the previous process durable", async () => {
    const dead = await votedLog();
    const lab = new LogLab();
    lab.fileSystem.makeDirectory("/log");
    // The same bytes without a sync, as after a process exit during a write.
    for (const name of ["0000000000000001.dlog", "state"]) {
      const file = lab.fileSystem.open(`/log/${name}`, "create");
      file.writeAt([dead.fileSystem.contents(`/log/${name}`)], 0);
    }
    await lab.open();
    lab.fileSystem.crash();
    expect(lab.fileSystem.list("/log")).toEqual(["0000000000000001.dlog", "state"]);
    expect(lab.startOf(0)).toBe(FIRST_RECORDS_END);
    expect(slots(lab)).toEqual(slots(dead));
    await lab.with((log) => {
      expect([log.lastIndex(), log.hardState()]).toEqual([3, { term: 2, vote: OTHER, commit: 3 }]);
      expect(log.recovery).toEqual({ entryCount: 3, tornBytes: 0, itemsRebuilt: 0 });
    });
  });
});
