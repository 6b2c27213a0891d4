import { isDisterError } from "@dister/types";
import { describe, expect, test } from "vitest";
import { expectedEntries, HARD, logOf } from "./damage-lab.ts";
import { DATA_OFFSET, type LogLab } from "./log-lab.ts";

const LAST = 16;
const BASES = [1, 11];
/** Allowed repair points: a byte after the last record may be the rest of one more entry. */
const MARKS = [LAST, LAST + 1];
const END_OF_FIRST_RECORDS = DATA_OFFSET + 64 + 84 + 96;

/**
 * Opens a damaged log and checks the promises that hold for any damage.
 * @returns the last index, or the reason for a rejection.
 */
async function outcomeOf(lab: LogLab, where: string): Promise<number | string> {
  const log = await lab.open().catch((error: unknown) => {
    if (isDisterError(error, "DISTER_ERR_LOG_CORRUPT")) return String(error);
    throw error;
  });
  if (typeof log === "string") return log;
  expect(log.hardState(), where).toEqual({ ...HARD, commit: log.hardState().commit });
  const readable = log.read(1, log.lastIndex(), 1e6);
  expect(readable, where).toEqual(expectedEntries(1, log.lastIndex()));
  if (log.recovery.damage === undefined) expect(log.repairPoint().index, where).toBe(0);
  else {
    const { index, term } = log.repairPoint();
    expect(MARKS, where).toContain(index);
    expect(term, where).toBe(HARD.term);
  }
  await log.close();
  return log.lastIndex();
}

/** Reads all entries, as a node eventually does, and restarts: the next start handles damage that a read has detected. */
async function finalOutcomeOf(lab: LogLab, where: string): Promise<number | string> {
  const log = await lab.open().catch(() => undefined);
  if (log !== undefined) {
    try {
      log.read(1, LAST, 1e6);
      for (let from = 1; from <= log.lastIndex();) {
        const found = log.verify(from, 1e6);
        if (found.damaged) break;
        from = found.next;
      }
    } catch (error) {
      expect(isDisterError(error, "DISTER_ERR_LOG_CORRUPT"), `${where}: ${String(error)}`).toBe(true);
    }
    const isTruncated = log.recovery.damage !== undefined;
    const last = log.lastIndex();
    const index = log.repairPoint().index;
    await log.close();
    if (isTruncated) {
      expect(MARKS, where).toContain(index);
      return last;
    }
  }
  return outcomeOf(lab, where);
}

describe("damage in a single place", () => {
  test("one damaged byte never causes an unmarked loss, a wrong entry, or a lost vote", async () => {
    const intact = await logOf(LAST);
    const counts = { intact: 0, truncated: 0, rejected: 0 };
    for (const base of BASES) {
      const end = intact.startOf(base === 1 ? 9 : 5, base) + 104;
      const offsets = [...Array.from({ length: 12 }, (_, at) => at * 9), 4000];
      for (let offset = DATA_OFFSET; offset < end + 10; offset += 7) offsets.push(offset);
      for (const offset of offsets) {
        const lab = await logOf(LAST);
        lab.flip(offset, 1, base);
        const where = `file ${base}, byte ${offset}`;
        const outcome = await finalOutcomeOf(lab, where);
        if (typeof outcome === "string") {
          expect([base, offset < END_OF_FIRST_RECORDS], `${where}: ${outcome}`).toEqual([1, true]);
          counts.rejected++;
        } else if (outcome === LAST) {
          const isOutsideRecords = offset < DATA_OFFSET || offset >= end;
          expect(isOutsideRecords, `${where}: damage was not detected`).toBe(true);
          counts.intact++;
        } else {
          counts.truncated++;
        }
      }
    }
    expect(counts.intact).toBeGreaterThan(10);
    expect(counts.truncated).toBeGreaterThan(150);
    expect(counts.rejected).toBeGreaterThan(10);
  });

  test("one sector of zeros looks like a torn batch only at the end of the log", async () => {
    const intact = await logOf(LAST);
    const end = intact.startOf(5, 11) + 104;
    let undetected = 0;
    for (const base of BASES) {
      const size = intact.bytes(base).length;
      for (let offset = 0; offset < size; offset += 512) {
        const lab = await logOf(LAST);
        lab.zero(offset, 512, base);
        const where = `file ${base}, sector at ${offset}`;
        const outcome = await finalOutcomeOf(lab, where);
        if (typeof outcome === "string") {
          expect([base, offset < END_OF_FIRST_RECORDS], `${where}: ${outcome}`).toEqual([1, true]);
          continue;
        }
        const log = await lab.open();
        if (log.lastIndex() < LAST && log.repairPoint().index === 0) {
          expect([base, offset + 512 >= end], where).toEqual([11, true]);
          undetected++;
        }
        await log.close();
      }
    }
    expect(undetected).toBe(1);
  });
});
