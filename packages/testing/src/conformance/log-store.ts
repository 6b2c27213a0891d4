import { ENTRY_KIND, type ErrorCode, isDisterError, LIMITS, type LogEntry, type LogStore } from "@dister/types";
import { accepts, checkFunction, checkNoSurplus } from "@dister/types/internal/arguments";
import { expect, expectCode, expectEqual, openSuite, type Suite } from "./suite.ts";

/**
 * What the conformance tests need to test an implementation of `LogStore`. Each store that it creates for a test must be new and
 * empty.
 */
export interface LogStoreSuite extends Suite<LogStore> {
  /** Reopens a closed log store, as after a restart. If this function is not provided, the tests of restarts are skipped. */
  restart?(closed: LogStore): Promise<LogStore>;
}

const NODE = "00000000000000AB";

/**
 * Tests for every `LogStore`. Crashes are excluded: they require a disk that can lose data.
 * @example
 * ```js
 * logStoreConformance({
 *   test,
 *   create: async () => {
 *     const subject = new MemoryLogStore();
 *     return { subject, cleanup: () => subject.close() };
 *   },
 * });
 * ```
 */
export function logStoreConformance(suite: LogStoreSuite, ...surplus: undefined[]): void {
  checkNoSurplus(surplus);
  const check = openSuite("LogStore", suite, { restart: accepts.optional(checkFunction) });

  check("a new log is empty and starts before index 1", async (log) => {
    expectEqual([log.firstIndex(), log.lastIndex()], [1, 0], "first and last index");
    expectEqual(log.base(), { index: 0, term: 0 }, "base");
    expectEqual(log.hardState(), { term: 0, vote: null, commit: 0 }, "hard state");
    expectEqual([log.termAt(0), log.termAt(1)], [0, undefined], "terms");
    expectEqual(log.read(1, 10, 1000), [], "entries");
    expectEqual(log.recovery.entryCount, 0, "entries found");
  });

  check("appended entries are readable at once, before they are durable (duty 1)", async (log) => {
    const durable = log.append({ entries: entries(1, 3, 1), hardState: { term: 1, vote: NODE, commit: 0 } });
    expectEqual(log.lastIndex(), 3, "last index");
    expectEntries(log.read(1, 3, 1000), entries(1, 3, 1));
    expectEqual(log.hardState(), { term: 1, vote: NODE, commit: 0 }, "hard state");
    await durable;
    expectEntries(log.read(1, 3, 1000), entries(1, 3, 1));
  });

  check("entries of every kind, random number, and payload size are read back unchanged", async (log) => {
    const wanted: LogEntry[] = [
      { index: 1, term: 1, r: 0, kind: ENTRY_KIND.empty, payload: new Uint8Array(0) },
      { index: 2, term: 1, r: 9999, kind: ENTRY_KIND.membership, payload: Uint8Array.of(0) },
      { index: 3, term: 7, r: 1, kind: ENTRY_KIND.command, payload: new Uint8Array(100_000).fill(0xee) },
    ];
    await log.append({ entries: wanted });
    expectEntries(log.read(1, 3, 1_000_000), wanted);
    expectEqual(
      [0, 1, 2, 3, 4].map((index) => log.termAt(index) ?? null),
      [0, 1, 1, 7, null],
      "terms",
    );
  });

  check("appends resolve in the order of the calls (duty 2)", async (log) => {
    const order: number[] = [];
    const calls = [1, 2, 3, 4, 5].map((index) =>
      log.append({ entries: index === 3 ? [] : [entryOf(index < 3 ? index : index - 1, 1)] }).then(() => {
        order.push(index);
      }),
    );
    await Promise.all(calls);
    expectEqual(order, [1, 2, 3, 4, 5], "order");
    expectEqual(log.lastIndex(), 4, "last index");
  });

  check("an append with a gap fails and changes nothing (duty 3)", async (log) => {
    await log.append({ entries: entries(1, 2, 1) });
    await expectRejection(log.append({ entries: [entryOf(4, 1)] }), "DISTER_ERR_LOG_GAP");
    const torn = [entryOf(3, 1), entryOf(5, 1)];
    await expectRejection(log.append({ entries: torn }), "DISTER_ERR_LOG_GAP");
    await expectRejection(log.append({ entries: [entryOf(0, 1)] }), "DISTER_ERR_LOG_GAP");
    expectEqual(log.lastIndex(), 2, "last index");
    await log.append({ entries: [entryOf(3, 1)] });
    expectEqual(log.lastIndex(), 3, "last index");
  });

  check("an entry above the size limit fails and changes nothing", async (log) => {
    const payload = new Uint8Array(LIMITS.entryPayloadBytesMax + 1);
    const write = log.append({ entries: [entryOf(1, 1), { ...entryOf(2, 1), payload }] });
    await expectRejection(write, "DISTER_ERR_TOO_LARGE");
    expectEqual(log.lastIndex(), 0, "last index");
  });

  check("an append at or below the last index replaces all entries from there on", async (log) => {
    await log.append({ entries: entries(1, 6, 1) });
    const replaced = log.append({ entries: entries(4, 5, 2) });
    const wanted = [...entries(1, 3, 1), ...entries(4, 5, 2)];
    expectEntries(log.read(1, 9, 10_000), wanted);
    await replaced;
    expectEntries(log.read(1, 9, 10_000), wanted);
    expectEqual([log.lastIndex(), log.termAt(5), log.termAt(6)], [5, 2, undefined], "last index and terms");
    await log.append({ entries: entries(1, 1, 3) });
    expectEntries(log.read(1, 9, 10_000), entries(1, 1, 3));
  });

  check("read stops at the limit of payload bytes but returns at least one entry", async (log) => {
    const sized = [1, 2, 3].map((index) => ({ ...entryOf(index, 1), payload: new Uint8Array(100).fill(index) }));
    await log.append({ entries: sized });
    expectEqual(log.read(1, 3, 0).length, 1, "entries at a limit of 0 bytes");
    expectEqual(log.read(1, 3, 199).length, 1, "entries at a limit of 199 bytes");
    expectEqual(log.read(1, 3, 200).length, 2, "entries at a limit of 200 bytes");
    expectEqual(log.read(2, 2, 1000).length, 1, "entries from 2 to 2");
    expectEqual(log.read(4, 9, 1000), [], "entries after the end");
  });

  check("compact keeps all entries above its index, and reads below fail as compacted", async (log) => {
    await log.append({ entries: entries(1, 40, 1), hardState: { term: 3, vote: null, commit: 40 } });
    await log.compact(25);
    const base = log.base();
    expect(base.index <= 25, `entries above 25 must remain, the base is ${base.index}`);
    expectEqual([log.firstIndex(), log.termAt(base.index)], [base.index + 1, base.term], "first index, term of base");
    expectEntries(log.read(26, 40, 100_000), entries(26, 40, 1));
    expectEqual(log.hardState(), { term: 3, vote: null, commit: 40 }, "hard state");
    if (base.index === 0) return;
    expectCode(() => log.read(base.index, 40, 1000), "DISTER_ERR_LOG_COMPACTED");
    expectEqual(log.termAt(base.index - 1), undefined, "term below the base");
    await expectRejection(log.append({ entries: [entryOf(base.index, 2)] }), "DISTER_ERR_LOG_GAP");
  });

  check("reset removes all entries, keeps the hard state, and continues after its base", async (log) => {
    await log.append({ entries: entries(1, 5, 1), hardState: { term: 4, vote: NODE, commit: 2 } });
    await log.reset({ index: 100, term: 3 });
    expectEqual([log.firstIndex(), log.lastIndex()], [101, 100], "first and last index");
    expectEqual([log.termAt(100), log.termAt(99), log.termAt(5)], [3, undefined, undefined], "terms");
    expectEqual(log.hardState(), { term: 4, vote: NODE, commit: 2 }, "hard state");
    expectCode(() => log.read(5, 5, 1000), "DISTER_ERR_LOG_COMPACTED");
    await log.append({ entries: entries(101, 103, 4) });
    expectEntries(log.read(101, 103, 1000), entries(101, 103, 4));
  });

  check("an undamaged log has no repair point, and markRepaired has no effect (duty 9)", async (log) => {
    expectEqual([log.repairPoint(), log.recovery.damage], [{ index: 0, term: 0 }, undefined], "a fresh log");
    await log.markRepaired();
    await log.append({ entries: entries(1, 12, 1), hardState: { term: 1, vote: NODE, commit: 5 } });
    await log.markRepaired();
    expectEqual([log.repairPoint(), log.lastIndex()], [{ index: 0, term: 0 }, 12], "a log with entries");
    await log.reset({ index: 40, term: 1 });
    expectEqual([log.repairPoint(), log.lastIndex()], [{ index: 0, term: 0 }, 40], "a log that was reset");
  });

  check("verify advances in steps and ends after the last entry", async (log) => {
    expectEqual(log.verify(1, 1000), { damaged: false, next: 1 }, "a fresh log");
    await log.append({ entries: entries(1, 40, 1) });
    void log.append({ entries: entries(35, 52, 2) });
    await log.append({ entries: [] });
    for (const bytesMax of [1, 200, 1_000_000]) {
      let from = 1;
      while (from <= log.lastIndex()) {
        const found = log.verify(from, bytesMax);
        if (found.damaged) throw new Error(`unexpected damage: ${found.reason}`);
        expect(found.next > from && found.next <= 53, `verifying from ${from} advances, got ${found.next}`);
        from = found.next;
      }
      expectEqual(log.verify(from, bytesMax), { damaged: false, next: 53 }, "after the last entry");
    }
    await log.compact(25);
    const found = log.verify(1, 1);
    expect(!found.damaged && found.next > log.firstIndex(), "verify starts at the first remaining entry");
    expectEntries(log.read(26, 34, 100_000), entries(26, 34, 1));
  });

  check("a closed log rejects appends", async (log) => {
    await log.append({ entries: [entryOf(1, 1)] });
    await log.close();
    await expectRejection(log.append({ entries: [entryOf(2, 1)] }), "DISTER_ERR_STOPPED");
  });

  if (suite.restart === undefined) return;

  check("entries, terms, and the hard state survive a restart", async (log) => {
    const hardState = { term: 9, vote: NODE, commit: 11 };
    void log.append({ entries: entries(1, 12, 1) });
    void log.append({ entries: entries(9, 14, 2), hardState });
    await log.close();
    const again = await suite.restart!(log);
    const wanted = [...entries(1, 8, 1), ...entries(9, 14, 2)];
    expectEqual([again.firstIndex(), again.lastIndex()], [1, 14], "first and last index");
    expectEntries(again.read(1, 14, 100_000), wanted);
    expectEqual(
      [8, 9, 14].map((index) => again.termAt(index)),
      [1, 2, 2],
      "terms",
    );
    expectEqual(again.hardState(), hardState, "hard state");
    expectEqual(again.recovery.entryCount, 14, "entries found");
    await again.close();
  });

  check("a hard state without entries and an empty repair point survive a restart (duty 8)", async (log) => {
    const hardState = { term: 3, vote: NODE, commit: 0 };
    void log.append({ entries: [], hardState: { term: 2, vote: null, commit: 0 } });
    void log.append({ entries: [], hardState });
    await log.markRepaired();
    await log.close();
    const again = await suite.restart!(log);
    expectEqual(
      [again.hardState(), again.repairPoint()],
      [hardState, { index: 0, term: 0 }],
      "hard state and repair point",
    );
    expectEqual(again.recovery.damage, undefined, "damage");
    await again.close();
  });

  check("a reset log is still reset after a restart", async (log) => {
    await log.append({ entries: entries(1, 12, 1), hardState: { term: 2, vote: null, commit: 3 } });
    await log.reset({ index: 8, term: 2 });
    await log.append({ entries: entries(9, 9, 2) });
    await log.close();
    const again = await suite.restart!(log);
    expectEqual([again.base(), again.lastIndex()], [{ index: 8, term: 2 }, 9], "base and last index");
    expectEqual(again.hardState(), { term: 2, vote: null, commit: 3 }, "hard state");
    await again.close();
  });
}

function entryOf(index: number, term: number): LogEntry {
  const payload = new Uint8Array(20).map((_, at) => index * 7 + term * 31 + at);
  return { index, term, r: (index * 37 + term) % 10_000, kind: ENTRY_KIND.command, payload };
}

function entries(from: number, to: number, term: number): LogEntry[] {
  return Array.from({ length: to - from + 1 }, (_, at) => entryOf(from + at, term));
}

function plain(list: readonly LogEntry[]): unknown {
  return list.map(({ index, term, r, kind, payload }) => ({ index, term, r, kind, payload: [...payload] }));
}

function expectEntries(got: readonly LogEntry[], wanted: readonly LogEntry[]): void {
  expectEqual(plain(got), plain(wanted), "entries");
}

async function expectRejection(promise: Promise<unknown>, code: ErrorCode): Promise<void> {
  let caught: unknown;
  try {
    await promise;
  } catch (error) {
    caught = error;
  }
  expect(isDisterError(caught, code), `rejects with ${code}, got ${String(caught)}`);
}
