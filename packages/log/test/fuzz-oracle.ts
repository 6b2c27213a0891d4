import type { MemoryFileSystem } from "@dister/testing";
import { isDisterError, type LogEntry } from "@dister/types";
import type { DiskLog } from "../src/index.ts";
import { type Damage, damagedBy, looksLikeTornBatch } from "./fuzz-damage.ts";
import { DIRECTORY, diskOf, openOn } from "./fuzz-disk.ts";
import { type History, lastOf } from "./fuzz-history.ts";
import type { ModelState } from "./log-model.ts";

export type Verdict = { readonly outcome: Outcome } | { readonly problem: string };

export type Outcome = "intact" | "marked" | "rejected" | `undetected: ${string}`;

/** The result of one start of a log. */
interface StartResult {
  readonly outcome: "intact" | "marked" | "rejected" | "short";
  readonly lastIndex: number;
  readonly mark: number;
  readonly report: string;
  /** True if a read or a verification has detected damage. */
  readonly hasFailedRead: boolean;
}

class BrokenPromise extends Error {}

function check(isTrue: boolean, problem: string): void {
  if (!isTrue) throw new BrokenPromise(problem);
}

/**
 * Opens a damaged log, reads everything, and checks all promises. The damage occurs before the start or, with `isLive`, after it.
 */
export async function evaluate(history: History, damage: Damage | undefined, isLive = false): Promise<Verdict> {
  const image = damage === undefined || isLive ? history.image : damagedBy(history.image, damage);
  const disk = diskOf(image);
  try {
    let result = await startOnce(disk, history, isLive ? damage : undefined);
    const { hasFailedRead } = result;
    for (let again = 0; again < 2 && result.outcome !== "rejected"; again++) {
      const next = await startOnce(disk, history);
      check(result.outcome !== "marked" || next.outcome !== "intact", "the mark is missing after a restart");
      // The second start truncates damage that the first one has read. After that, nothing changes.
      const isSame = again === 0 || (next.lastIndex === result.lastIndex && next.mark === result.mark);
      check(isSame, `it ends at ${next.lastIndex}, mark ${next.mark}, after ${result.lastIndex}, mark ${result.mark}`);
      result = next;
    }
    if (damage === undefined) {
      const isComplete = history.allowed.some((state) => lastOf(state) === result.lastIndex);
      check(result.outcome !== "intact" || isComplete, "entries are missing");
      check(
        result.outcome === (history.mark > 0 ? "marked" : "intact"),
        `${result.outcome} without damage: ${result.report}`,
      );
    }
    if (result.outcome === "marked") await checkRepair(disk, history, result.mark);
    if (result.outcome !== "short") return { outcome: result.outcome };
    check(!hasFailedRead || !isLive, `it ends at ${result.lastIndex} without a mark, although a read detected damage`);
    const excuse = damage && looksLikeTornBatch(history.image, damage);
    check(excuse !== undefined, `it ends at ${result.lastIndex} without a mark`);
    return { outcome: `undetected: ${excuse!}` };
  } catch (error) {
    return { problem: error instanceof BrokenPromise ? error.message : (error as Error).stack! };
  }
}

/** Opens a log, reads and verifies all entries, and closes it. */
async function startOnce(disk: MemoryFileSystem, history: History, live?: Damage): Promise<StartResult> {
  let log: DiskLog;
  try {
    log = await openOn(disk, history.tuning);
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_LOG_CORRUPT")) throw error;
    return { outcome: "rejected", lastIndex: 0, mark: 0, report: error.message, hasFailedRead: false };
  }
  try {
    const lastIndex = log.lastIndex();
    const mark = log.repairPoint().index;
    checkHardState(log, history);
    if (live !== undefined && disk.exists(`${DIRECTORY}/${live.name}`)) {
      const space = disk.contents(`${DIRECTORY}/${live.name}`).length - live.offset;
      if (space > 0) disk.damage(`${DIRECTORY}/${live.name}`, live.offset, live.bytes.subarray(0, space));
    }
    const found = readAll(log, history);
    const hasFailedRead = found === undefined;
    const report = log.recovery.damage ?? "";
    const least = Math.max(history.mark, leastOf(history));
    check(mark >= history.mark, `the mark moved from ${history.mark} to ${mark}`);
    // During a batch that replaces entries, the replaced ones are obsolete, and damage may leave any part of them.
    const compactedTo = Math.max(...history.allowed.map((state) => state.compactedTo));
    const isAllowed =
      lastIndex >= leastOf(history) && history.allowed.some((state) => isState(log, found, state, compactedTo));
    // Entries that were appended to a marked log are above the mark.
    if (mark > 0 && (mark >= least || isAllowed)) return { outcome: "marked", lastIndex, mark, report, hasFailedRead };
    // During a batch that replaces all entries, no mark is necessary.
    check(report === "" || least === 0, `mark ${mark} below ${least}, ends at ${lastIndex}: ${report}`);
    if (isAllowed) return { outcome: "intact", lastIndex, mark, report, hasFailedRead };
    const committed = history.acknowledged.entries.filter(({ index }) => index <= history.provenCommit);
    const isPresent = ({ index, term }: LogEntry) => found?.[index - log.firstIndex()]?.term === term;
    const arePresent = committed.every((entry) => entry.index <= log.base().index || isPresent(entry));
    check(
      arePresent || found === undefined,
      `it ends at ${lastIndex} without a mark, but entries up to ${history.provenCommit} were committed`,
    );
    return { outcome: "short", lastIndex, mark, report, hasFailedRead };
  } finally {
    await log.close();
  }
}

/** The lowest last index of all allowed logs. */
function leastOf({ allowed }: History): number {
  return Math.min(...allowed.map(lastOf));
}

function checkHardState(log: DiskLog, { acknowledged }: History): void {
  const { hardState } = acknowledged;
  const found = log.hardState();
  check(found.term >= hardState.term, `term ${found.term} after ${hardState.term}`);
  const isForgotten = found.term === hardState.term && hardState.vote !== null && found.vote !== hardState.vote;
  check(!isForgotten, `vote ${found.vote} after ${hardState.vote} in term ${found.term}`);
}

/** Reads all entries and compares them with the written ones; undefined if there is damage. */
function readAll(log: DiskLog, { entries }: History): LogEntry[] | undefined {
  const found: LogEntry[] = [];
  let isDamaged = false;
  for (let index = log.firstIndex(); index <= log.lastIndex(); index++) {
    try {
      const entry = log.read(index, index, 0)[0]!;
      const written = entries.written(index, entry.term);
      const isSame =
        written?.r === entry.r && written.kind === entry.kind && Buffer.compare(written.payload, entry.payload) === 0;
      check(isSame && entry.index === index, `entry ${index}:${entry.term} differs from the written one`);
      check(log.termAt(index) === entry.term, `the term of entry ${index}`);
      found.push(entry);
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_LOG_CORRUPT")) throw error;
      isDamaged = true;
    }
  }
  for (let from = log.firstIndex(); from <= log.lastIndex();) {
    const checked = log.verify(from, 1e6);
    isDamaged ||= checked.damaged;
    from = checked.damaged ? checked.to + 1 : checked.next;
  }
  return isDamaged ? undefined : found;
}

/** True if a log is a state or the beginning of one. Damage detected by a read is evaluated at the next start. */
function isState(log: DiskLog, found: LogEntry[] | undefined, state: ModelState, compactedTo: number): boolean {
  const base = log.base();
  if (base.index < state.start.index || base.index > compactedTo) return false;
  if (log.lastIndex() > lastOf(state)) return false;
  if (found === undefined) return true;
  const expected = state.entries.filter(({ index }) => index > base.index && index <= log.lastIndex());
  return expected.length === found.length && expected.every(({ term }, at) => term === found[at]!.term);
}

/** Checks that entries from a leader repair a marked log durably. */
async function checkRepair(disk: MemoryFileSystem, history: History, mark: number): Promise<void> {
  const log = await openOn(disk, history.tuning);
  const first = log.firstIndex();
  const base = log.base();
  const known = new Map(history.acknowledged.entries.map((entry) => [entry.index, entry]));
  const term = Math.max(history.acknowledged.hardState.term, log.hardState().term) + 1;
  const target: LogEntry[] = [];
  const isOld = (entry: LogEntry) => entry.term < term;
  for (let index = first; index <= mark; index++) {
    const entry = known.get(index);
    const isKnown = entry !== undefined && entry.term >= (target.at(-1)?.term ?? base.term) && target.every(isOld);
    target.push(isKnown ? entry : history.entries.at(index, term));
  }
  await log.append({ entries: [], hardState: { term, vote: null, commit: log.hardState().commit } });
  const from = target.findIndex(({ index, term: expected }) => log.termAt(index) !== expected);
  if (from >= 0) {
    for (let at = from; at < target.length; at += 7) await log.append({ entries: target.slice(at, at + 7) });
  }
  await log.markRepaired();
  await log.close();
  const again = await openOn(disk, history.tuning);
  const { damage } = again.recovery;
  check(damage === undefined && again.repairPoint().index === 0, `marked again after the repair: ${damage}`);
  const found = readAll(again, history);
  check(found !== undefined, "damaged after the repair");
  check(again.base().index === base.index, "another base after the repair");
  const isComplete = target.every(({ index, term: expected }) => found?.[index - first]?.term === expected);
  check(isComplete, "entries are missing after the repair");
  await again.close();
}
