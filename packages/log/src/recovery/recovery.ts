import { dirname, join } from "node:path";
import type { FileHandle, HardState, LogRecovery } from "@dister/types";
import { HARD_STATE_START, invariant, LOG_START } from "@dister/types/internal";
import { corruptAt, type FileBeginning, type FileContents } from "../checks/file-check.ts";
import type { DamagedPlace } from "../checks/link-check.ts";
import type { Tail } from "../checks/tail.ts";
import { createFile, planFile } from "../files/file-making.ts";
import type { LogContext } from "../files/log-context.ts";
import { LogFile } from "../files/log-file.ts";
import { isSeal, readSeal, removeSeal } from "../files/seal.ts";
import { isStartMark, readStartMark, StartMark } from "../files/start-mark.ts";
import { StateFile } from "../files/state-file.ts";
import { isBackup, isUnfinished } from "../format/file-header.ts";
import { laterHardState, sameHardState } from "../format/hard-state.ts";
import { ITEM_BYTES } from "../format/item.ts";
import { NO_CUT, plainValues, type StateValues } from "../format/state-slot.ts";
import { type IntactLog, inspectLog, type LinkedFile } from "./inspection.ts";
import { clear, finishTruncation, truncateDamage } from "./truncate-damage.ts";

/** A log after its recovery. */
export interface RecoveredLog {
  /** The files of the log, oldest first. There is at least one, and the last one is open for writing. */
  readonly files: LogFile[];
  readonly hardState: HardState;
  /** True if only the state file has this hard state: it must be appended to the log before it is used. */
  readonly isHardStateMissing: boolean;
  /** The log's file `state`, which contains a second copy of `hardState` (Raft's term, vote, and commit index). */
  readonly state: StateFile;
  readonly startMark: StartMark;
  readonly recovery: LogRecovery;
}

/**
 * Recovers the log in a directory, or creates a new log. Recovery can be repeated after a crash at any step: the next start finds
 * the remaining obsolete files by the same rules, or in the state file.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT`, in which case nothing was changed; `DISTER_ERR_IDENTITY` for the log of another
 * node.
 */
export async function recoverLog(context: LogContext): Promise<RecoveredLog> {
  // The previous process may have ended between a write and its sync. What it wrote must be durable before any decision or
  // removal depends on it.
  context.fileSystem.syncDirectory(dirname(context.directory));
  context.fileSystem.syncDirectory(context.directory);
  removeUnfinished(context);
  const state = new StateFile(context);
  try {
    if (state.exists) state.datasyncNow();
    assertDamageMark(context, state);
    const lostIndex = state.values?.repairPoint.index ?? 0;
    const unrepaired = "the log was truncated after damage, and markRepaired() has not been called";
    if (lostIndex > 0) assertCanRepair(context, { path: state.path, offset: 0, reason: unrepaired }, lostIndex);
    const reports: string[] = [];
    const finished = finishTruncation(context, state);
    if (finished !== undefined) reports.push(finished);
    const found = inspectUntilIntact(context, state, reports);
    return found === undefined ? await beginLog(context, state) : await openFound(context, state, found, reports);
  } catch (error) {
    state.close();
    throw error;
  }
}

/** Removes files with a temporary name, which were never used: a file gets its final name when its first records are durable. */
function removeUnfinished({ fileSystem, directory, logger }: LogContext): void {
  const names = fileSystem.list(directory).filter((name) => isUnfinished(name) && !isSeal(name) && !isStartMark(name));
  for (const name of names) {
    logger.info("removing an incomplete log file", { name });
    fileSystem.remove(join(directory, name));
  }
  if (names.length > 0) fileSystem.syncDirectory(directory);
}

/**
 * Throws if the state file is unreadable while a backup of a damaged log file exists. Only the state file records that the log is
 * damaged, so the log could otherwise be mistaken for a complete one.
 */
function assertDamageMark({ fileSystem, directory }: LogContext, state: StateFile): void {
  if (state.values !== undefined) return;
  const backup = fileSystem.list(directory).find(isBackup);
  if (backup === undefined) return;
  const reason = `it is unreadable, and there is a backup of a damaged file, ${backup}: the log may be incomplete`;
  throw corruptAt(state.path, 0, reason);
}

/** Refuses a log that may have lost acknowledged entries up to `index`, unless the caller can get them back. */
function assertCanRepair({ canRepair }: LogContext, { path, offset, reason }: DamagedPlace, index: number): void {
  if (canRepair) return;
  const advice =
    "To go on with the entries before the damage, open the log with canRepair: true, append the lost ones again, and call markRepaired()";
  throw corruptAt(path, offset, `${reason}. Entries up to ${index} may be lost. ${advice}`);
}

/** Truncates damage until the log is intact. A truncation verifies the remaining file, so one is normally enough. */
function inspectUntilIntact(context: LogContext, state: StateFile, reports: string[]): IntactLog | undefined {
  let cutBefore: { baseIndex: number; end: number } | undefined;
  for (;;) {
    const found = inspectLog(context, state.values, readSeal(context));
    if (found === undefined || !("damage" in found)) return found;
    const { lastFile, truncatedEnd, place, highestIndex } = found.damage;
    assertCanRepair(context, place, highestIndex);
    const isFurther =
      cutBefore === undefined ||
      lastFile.baseIndex < cutBefore.baseIndex ||
      (lastFile.baseIndex === cutBefore.baseIndex && truncatedEnd < cutBefore.end);
    invariant(isFurther, "each truncation is before the previous one");
    cutBefore = { baseIndex: lastFile.baseIndex, end: truncatedEnd };
    reports.push(truncateDamage(context, state, found.damage));
    // The damage mark now covers every entry that the seal has recorded.
    removeSeal(context);
  }
}

async function openFound(
  context: LogContext,
  state: StateFile,
  { linked, leftovers, contents, tail, items }: IntactLog,
  reports: readonly string[],
): Promise<RecoveredLog> {
  const { fileSystem } = context;
  const hardState = mergedHardState(state, linked.at(-1)!, contents);
  const handle = fileSystem.open(linked.at(-1)!.path, "write");
  try {
    await handle.datasync();
    removeSeal(context);
    removeLeftovers(context, leftovers);
    const itemsRebuilt = await repairLastFile(handle, contents, tail, items);
    const isHardStateMissing = !isCovered(contents.hardState, hardState);
    reconcileState(state, { hardState, isHardStateMissing }, contents.lastIndex);
    const startMark = await StartMark.open(context, linked[0]!.baseIndex);
    const files = linked.map((file, at) => asLogFile(file, linked[at + 1]?.beginning));
    const lastFile = files.at(-1)!;
    lastFile.adopt(handle);
    lastFile.lastIndex = contents.lastIndex;
    lastFile.end = contents.stop.offset;
    lastFile.writtenEnd = contents.stop.offset;
    lastFile.chain = contents.stop.crc;
    lastFile.terms = contents.terms;
    lastFile.measure(handle.size());
    const entryCount = contents.lastIndex - files[0]!.baseIndex + 1;
    const damage = reports.length === 0 ? {} : { damage: reports.join(" ") };
    return {
      files,
      hardState,
      isHardStateMissing,
      state,
      startMark,
      recovery: { entryCount, tornBytes: tail.tornBytes, itemsRebuilt, ...damage },
    };
  } catch (error) {
    handle.close();
    throw error;
  }
}

async function beginLog(context: LogContext, state: StateFile): Promise<RecoveredLog> {
  const { hardState, repairPoint } = state.values ?? plainValues(HARD_STATE_START);
  const isUsed =
    !sameHardState(hardState, HARD_STATE_START) || repairPoint.index > 0 || readSeal(context) !== undefined;
  const hasLostStart = !context.canRepair && readStartMark(context) !== undefined;
  if (isUsed || hasLostStart || (state.exists && state.values === undefined)) {
    throw corruptAt(state.path, 0, "the log files of this state are missing");
  }
  const file = planFile(context, LOG_START, { generation: 1 });
  try {
    await createFile(context, file, { hardState: HARD_STATE_START, previousCrc: 0, syncedIndex: 0 });
    state.storeNow(plainValues(HARD_STATE_START));
    return {
      files: [file],
      hardState: HARD_STATE_START,
      isHardStateMissing: false,
      state,
      startMark: await StartMark.open(context, file.baseIndex),
      recovery: { entryCount: 0, tornBytes: 0, itemsRebuilt: 0 },
    };
  } catch (error) {
    file.close();
    throw error;
  }
}

/**
 * Returns the later of the hard states in the log and in the state file. A crash between their syncs leaves one of them outdated.
 */
function mergedHardState(state: StateFile, last: LinkedFile, { hardState, stop }: FileContents): HardState {
  if (state.values === undefined) return hardState;
  const merged = laterHardState(hardState, state.values.hardState);
  // If the state file is newer, the last records of the log are missing, so use the log's commit index. The state file's commit
  // index may cover entries that were lost, and in whose place the log has older entries again.
  if (merged !== undefined) return isCovered(hardState, merged) ? merged : { ...merged, commit: hardState.commit };
  const votes = `${hardState.vote} and ${state.values.hardState.vote}`;
  const reason = `two votes in term ${hardState.term}: ${votes}, here and in ${state.path}`;
  throw corruptAt(last.path, stop.offset, reason);
}

/**
 * Writes the recovered hard state to the state file, and clears its note of a damaged file, which has by now been verified or
 * truncated.
 */
function reconcileState(
  state: StateFile,
  { hardState, isHardStateMissing }: Pick<RecoveredLog, "hardState" | "isHardStateMissing">,
  lastIndex: number,
): void {
  const target: HardState = { ...hardState, commit: Math.min(hardState.commit, lastIndex) };
  const before = state.values;
  // Always write if the log lacks the hard state. Once the log has it again, nothing would show that the state file's commit
  // index is invalid.
  const isSettled = !isHardStateMissing && before?.damagedFile === 0 && isCovered(before.hardState, target);
  if (state.isComplete && isSettled) return;
  const values: StateValues = { ...(before ?? plainValues(target)), hardState: target, damagedFile: 0, cut: NO_CUT };
  state.storeNow(values);
}

/** Returns true if two hard states have the same term and vote. The commit index is only a hint, and may differ. */
function isCovered(stored: HardState, target: HardState): boolean {
  return stored.term === target.term && stored.vote === target.vote;
}

/**
 * Removes obsolete files one by one, in the given order (newest first after a truncation), so that a crash leaves no gap between
 * files.
 */
function removeLeftovers({ fileSystem, directory, logger }: LogContext, leftovers: readonly string[]): void {
  for (const path of leftovers) {
    logger.info("removing an obsolete log file", { path });
    fileSystem.remove(path);
    fileSystem.syncDirectory(directory);
  }
}

/** Corrects the items and clears everything after the last record; returns the number of wrong items. */
async function repairLastFile(
  handle: FileHandle,
  { stop, items: correct }: FileContents,
  { dirtyEnd }: Tail,
  items: Uint8Array,
): Promise<number> {
  const fix = itemsToRepair(items, correct);
  if (fix !== undefined) handle.writeAt([fix.bytes], fix.offset);
  clear(handle, stop.offset, dirtyEnd);
  // Durable before the first append: otherwise a crash could restore parts of the torn batch next to new records.
  if (fix !== undefined || dirtyEnd > stop.offset) await handle.datasync();
  return fix?.rebuilt ?? 0;
}

/**
 * Returns the range of the index area that contains wrong or surplus items, with its correct bytes; undefined if all items are
 * correct.
 */
function itemsToRepair(
  onDisk: Uint8Array,
  correct: Uint8Array,
): { offset: number; bytes: Uint8Array; rebuilt: number } | undefined {
  const expected = Buffer.alloc(Math.max(onDisk.length, correct.length));
  expected.set(correct);
  const actual = Buffer.alloc(expected.length);
  actual.set(onDisk);
  if (actual.equals(expected)) return undefined;
  let first = -1;
  let last = -1;
  let rebuilt = 0;
  for (let at = 0; at < expected.length; at += ITEM_BYTES) {
    if (actual.compare(expected, at, at + ITEM_BYTES, at, at + ITEM_BYTES) === 0) continue;
    if (first < 0) first = at;
    last = at + ITEM_BYTES;
    if (at < correct.length) rebuilt++;
  }
  return { offset: first, bytes: expected.subarray(first, last), rebuilt };
}

function asLogFile({ path, beginning, rebuiltItems }: LinkedFile, next: FileBeginning | undefined): LogFile {
  const { header } = beginning;
  const lastIndex = (next?.header.baseIndex ?? header.baseIndex) - 1;
  const file = new LogFile(path, header, { lastIndex, end: next?.header.previousEnd ?? header.dataOffset });
  file.chain = next?.previousCrc ?? 0;
  file.rebuiltItems = rebuiltItems;
  return file;
}
