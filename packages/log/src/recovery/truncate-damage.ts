import { join } from "node:path";
import type { FileHandle, FileSystem } from "@dister/types";
import { corruptAt, readBeginning, readContents, readItems } from "../checks/file-check.ts";
import { withReader } from "../checks/found-files.ts";
import type { LogContext } from "../files/log-context.ts";
import type { StateFile } from "../files/state-file.ts";
import { BACKUP_SUFFIX, baseIndexOf, fileNameOf } from "../format/file-header.ts";
import { isZero, nonZeroEnd, RecordWindow } from "../format/record-window.ts";
import { NO_CUT } from "../format/state-slot.ts";
import type { LogDamage } from "./damage.ts";

/**
 * Marks a log as damaged, and truncates it before the damage. Each step is durable before the next begins:
 *
 * 1. Mark the log as damaged. From now on, the node neither votes nor campaigns.
 * 2. Back up every file that will change.
 * 3. Record the planned truncation. From now on, a start first completes it, so that a partly cleared file is never mistaken for
 *    new damage, and its backup is never overwritten.
 * 4. Truncate, and remove the record of the plan.
 *
 * @returns a description for the operator.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT` if the hard state may be lost too, or if the number of acknowledged entries is
 * unknown; nothing is changed then. `DISTER_ERR_DISK_FULL` if there is no space for the backups; only the mark is set then.
 */
export function truncateDamage(context: LogContext, state: StateFile, damage: LogDamage): string {
  const { path, offset, reason } = damage.place;
  if (state.values === undefined || !state.isComplete) {
    const both = `${reason}; the last hard state may be lost too, because its copy in ${state.path} is incomplete`;
    throw corruptAt(path, offset, both);
  }
  const before = state.values;
  const index = Math.max(damage.highestIndex, before.repairPoint.index);
  if (before.hardState.commit > index) {
    // An entry that certainly existed has left no trace, so any number of others may be missing too.
    throw corruptAt(path, offset, `${reason}; the number of acknowledged entries after it is unknown`);
  }
  const repairPoint = { index, term: before.hardState.term };
  state.storeNow({ ...before, repairPoint });
  const names = backupFiles(context, damage.changed);
  state.storeNow({ ...before, repairPoint, cut: { baseIndex: damage.lastFile.baseIndex, end: damage.truncatedEnd } });
  finishTruncation(context, state);
  const backups = names.length === 0 ? "" : `; backups: ${names.join(", ")}`;
  const report = `${path} at byte ${offset}: ${reason}. The log was truncated after entry ${damage.lastIndex}${backups}.`;
  context.logger.error("damaged log truncated", { reason: report, index });
  return report;
}

/**
 * Carries out the truncation that is recorded in the state file, if any. Repeating it after a crash has the same result.
 * @returns a description for the operator; undefined if there was nothing to do.
 */
export function finishTruncation(context: LogContext, state: StateFile): string | undefined {
  const { fileSystem, directory } = context;
  const values = state.values;
  if (values === undefined || values.cut.baseIndex === 0) return undefined;
  const { baseIndex, end } = values.cut;
  const path = join(directory, fileNameOf(baseIndex));
  if (!fileSystem.exists(path)) throw corruptAt(path, end, "the file to truncate is missing");
  clearAfter(fileSystem.open(path, "write"), end, context.tuning.entriesPerFile);
  const later = fileSystem.list(directory).filter((name) => (baseIndexOf(name) ?? 0) > baseIndex);
  for (const name of later.toReversed()) {
    fileSystem.remove(join(directory, name));
    fileSystem.syncDirectory(directory);
  }
  state.storeNow({ ...values, cut: NO_CUT });
  return `${path} at byte ${end}: completed a truncation from an earlier start.`;
}

/** Clears everything after an offset, and corrects the items of the remaining entries. */
function clearAfter(handle: FileHandle, end: number, likely: number): void {
  withReader(handle, (window) => {
    const beginning = readBeginning(window, likely);
    const { stop, items } = readContents(window, beginning, end);
    if (stop.offset !== end)
      throw corruptAt(handle.path, stop.offset, "a record before the truncation point is damaged");
    const itemsEnd = readItems(window, beginning.header).length;
    const dirtyEnd = nonZeroEnd(window, end);
    // Restore the index items of the remaining entries. Some may point to replacements that are being removed, which would look
    // like new damage.
    if (!window.slice(0, items.length).equals(items)) handle.writeAt([items], 0);
    clear(handle, items.length, itemsEnd);
    clear(handle, end, dirtyEnd);
    handle.datasyncNow();
  });
}

const PAGE_BYTES = 4096;
const PIECE_BYTES = 1024 * 1024;

/** Copies all files or none. Returns the names of the copies, which are durable. */
function backupFiles({ fileSystem, directory }: LogContext, paths: readonly string[]): string[] {
  const drafts = paths.map((path) => `${path}${BACKUP_SUFFIX}.new`);
  try {
    for (const [at, path] of paths.entries()) copySparse(fileSystem, path, drafts[at]!);
  } catch (error) {
    for (const draft of drafts) if (fileSystem.exists(draft)) fileSystem.remove(draft);
    throw error;
  }
  const copies = paths.map((path) => `${path}${BACKUP_SUFFIX}`);
  for (const [at, copy] of copies.entries()) fileSystem.rename(drafts[at]!, copy);
  fileSystem.syncDirectory(directory);
  return copies;
}

/** Copies a file without its pages of zeros. The contents are durable, the name is not. */
function copySparse(fileSystem: FileSystem, path: string, copy: string): void {
  const source = fileSystem.open(path, "read");
  try {
    const target = fileSystem.open(copy, "create");
    try {
      const size = source.size();
      target.truncate(size);
      const window = new RecordWindow(source);
      for (let offset = 0; offset < size; offset += PIECE_BYTES) copyPages(window, target, offset, size);
      target.datasyncNow();
    } finally {
      target.close();
    }
  } finally {
    source.close();
  }
}

function copyPages(window: RecordWindow, target: FileHandle, from: number, size: number): void {
  const piece = window.slice(from, Math.min(PIECE_BYTES, size - from));
  let start = 0;
  for (let at = 0; at < piece.length; at += PAGE_BYTES) {
    const end = Math.min(piece.length, at + PAGE_BYTES);
    if (!isZero(piece, at, end)) continue;
    if (at > start) target.writeAt([piece.subarray(start, at)], from + start);
    start = end;
  }
  if (start < piece.length) target.writeAt([piece.subarray(start)], from + start);
}

const ZEROS = new Uint8Array(1024 * 1024);

/** Writes zeros over a range of a file. */
export function clear(handle: FileHandle, from: number, to: number): void {
  for (let offset = from; offset < to; offset += ZEROS.length) {
    handle.writeAt([ZEROS.subarray(0, Math.min(ZEROS.length, to - offset))], offset);
  }
}
