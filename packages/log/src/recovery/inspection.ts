import { join } from "node:path";
import { corruptAt, type FileContents, readContents, readItems } from "../checks/file-check.ts";
import {
  type FoundFile,
  findFiles,
  type IntactFile,
  isIntact,
  newestGeneration,
  withReader,
} from "../checks/found-files.ts";
import { checkLink, type Link } from "../checks/link-check.ts";
import { inspectTail, type Tail } from "../checks/tail.ts";
import { firstRecordsBytes } from "../files/file-making.ts";
import type { LogContext } from "../files/log-context.ts";
import type { Seal } from "../files/seal.ts";
import { readStartMark } from "../files/start-mark.ts";
import { fileNameOf } from "../format/file-header.ts";
import type { RecordWindow } from "../format/record-window.ts";
import type { StateValues } from "../format/state-slot.ts";
import { describeDamage, type LogDamage } from "./damage.ts";

/** An intact file of a log, with rebuilt index items if the items on disk could not be used. */
export interface LinkedFile extends IntactFile {
  readonly rebuiltItems: Uint8Array | undefined;
}

/** A log without damage, possibly with a torn last batch. */
export interface IntactLog {
  /** The files of the log, oldest first. There is always at least one. */
  readonly linked: readonly LinkedFile[];
  /** Files to remove, in this order. */
  readonly leftovers: readonly string[];
  readonly contents: FileContents;
  readonly tail: Tail;
  /** The index area of the last file on disk. */
  readonly items: Uint8Array;
}

/**
 * Inspects a log without changing it.
 * @param known - contents of the state file.
 * @param seal - where the log ended when it was closed; undefined after a crash.
 * @returns undefined if there is no file; the damage, if there is any; otherwise the log.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT` for damage that a truncation cannot remove.
 */
export function inspectLog(
  context: LogContext,
  known: StateValues | undefined,
  seal: Seal | undefined,
): IntactLog | { readonly damage: LogDamage } | undefined {
  const found = findFiles(context);
  if (found.length === 0) return undefined;
  const current = newestGeneration(found);
  assertNoLostStart(context, current[0]);
  const linked: LinkedFile[] = [];
  let file = current[0];
  for (;;) {
    const next = current[linked.length + 1];
    const link = linkBetween(context, file, next, known);
    if (link?.kind === "damage") {
      const { place, cutEnd } = link;
      return { damage: describeDamage(context, current, { at: linked.length, place, cutEnd, seal }) };
    }
    linked.push({ ...file, rebuiltItems: link?.rebuiltItems });
    if (link?.kind !== "next" || next === undefined || !isIntact(next)) break;
    file = next;
  }
  const inspected = withReader(context.fileSystem.open(file.path, "read"), (window) =>
    inspectLast(window, file, known),
  );
  const { tail, contents, items } = inspected;
  const reason = tail.damage ?? missingSinceClose(seal, file, contents);
  if (reason !== undefined) {
    const place = { path: file.path, offset: contents.stop.offset, reason };
    return { damage: describeDamage(context, current, { at: linked.length - 1, place, cutEnd: place.offset, seal }) };
  }
  const removed = current.slice(linked.length).reverse();
  const older = found.filter((each) => !current.includes(each));
  return { linked, leftovers: [...removed, ...older].map(({ path }) => path), contents, tail, items };
}

/** Refuses a log whose first file continues a file that no compaction has removed, unless the caller accepts that loss. */
function assertNoLostStart(context: LogContext, { baseIndex, beginning }: IntactFile): void {
  const marked = context.canRepair ? undefined : readStartMark(context);
  // The first file after a reset continues no file. A crash can leave it with the mark from before the reset.
  if (marked === undefined || baseIndex <= marked || beginning.header.previousBaseIndex === 0) return;
  const advice = "Put the file back, or open the log with canRepair: true to go on without them";
  const reason = `the first file is missing. Entries ${marked} to ${baseIndex - 1} are lost. ${advice}`;
  throw corruptAt(join(context.directory, fileNameOf(marked)), 0, reason);
}

/** Returns the reason if the log ends earlier than it did when it was closed. No crash can explain that. */
function missingSinceClose(seal: Seal | undefined, last: IntactFile, { stop }: FileContents): string | undefined {
  if (seal === undefined) return undefined;
  const closed = `the log was closed after entry ${seal.lastIndex}`;
  if (last.baseIndex < seal.baseIndex) return `${closed}, but its file ${fileNameOf(seal.baseIndex)} is missing`;
  const isShorter = last.baseIndex === seal.baseIndex && stop.offset < seal.end;
  return isShorter ? `${closed} at byte ${seal.end}, but its last records are missing` : undefined;
}

/** Checks how `next` continues `file`. Returns undefined if there is no next file. */
function linkBetween(
  { fileSystem }: LogContext,
  file: IntactFile,
  next: FoundFile | undefined,
  known: StateValues | undefined,
): Link | undefined {
  if (next === undefined) return undefined;
  // If a read detected damage in a file, it and all later files are read completely: only the first damaged file is recorded.
  const firstDamaged = known?.damagedFile ?? 0;
  const isFullScan = firstDamaged > 0 && file.baseIndex >= firstDamaged;
  const handle = fileSystem.open(file.path, "read");
  return withReader(handle, (window) => checkLink(window, file, next, isFullScan), isFullScan ? undefined : 64 * 1024);
}

function inspectLast(
  window: RecordWindow,
  { beginning }: IntactFile,
  known: StateValues | undefined,
): Pick<IntactLog, "contents" | "tail" | "items"> {
  const { header } = beginning;
  const contents = readContents(window, beginning);
  const items = readItems(window, header);
  const { stop, lastIndex } = contents;
  const initialEnd = header.dataOffset + firstRecordsBytes(header);
  // The commit in the state file proves that these entries were durable when it was written.
  const commit = known?.hardState.commit ?? 0;
  // Ignore evidence about indexes up to the repair point. It refers to the lost entries, and a crash may have torn their
  // replacements.
  const isAfterRepairPoint = (index: number): boolean => index > (known?.repairPoint.index ?? 0);
  const knownIndex = Math.max(0, ...[contents.knownIndex, commit].filter(isAfterRepairPoint));
  const committedIndex = Math.max(0, ...[contents.hardState.commit, commit].filter(isAfterRepairPoint));
  const { baseIndex } = header;
  const firstDamaged = known?.damagedFile ?? 0;
  const hasFailedRead = firstDamaged > 0 && baseIndex >= firstDamaged;
  const evidence = { knownIndex, committedIndex, hasFailedRead };
  const tail = inspectTail({ window, stop, items, initialEnd, baseIndex, lastIndex, ...evidence });
  if (tail.damage !== undefined || lastIndex >= commit || !isAfterRepairPoint(commit)) return { contents, tail, items };
  return { contents, tail: { ...tail, damage: `entry ${commit} was acknowledged, but is missing` }, items };
}
