import type { HardState, LogEntry, LogPosition, LogWrite } from "@dister/types";
import { HARD_STATE_BYTES } from "../format/hard-state.ts";
import { RECORD_HEADER_BYTES } from "../format/record.ts";
import { planFile } from "./file-making.ts";
import type { LogContext } from "./log-context.ts";
import type { LogFile } from "./log-file.ts";

/** The functions that settle the promise of the caller who waits for a step. */
export interface Waiter {
  resolve(): void;
  reject(error: Error): void;
}

interface StepBase {
  readonly file: LogFile;
  /** Last index of the log after this step. */
  readonly lastIndex: number;
  /** The lowest index that this step writes. Entries from this index on are not on disk until the step is done. */
  readonly lowestIndex: number;
  waiter?: Waiter;
}

/** Appends entries, a hard state, or both to a file. Consecutive steps for the same file share one sync. */
export interface RecordsStep extends StepBase {
  readonly kind: "records";
  readonly entries: readonly LogEntry[];
  readonly hardState: HardState | undefined;
  /** If the step replaces a longer tail of the log, the index items after the new last index are cleared up to this index. */
  readonly zeroTo: number;
  readonly bytes: number;
}

/** Creates the next file. */
export interface CreateStep extends StepBase {
  readonly kind: "create";
  readonly previous: LogFile;
  readonly hardState: HardState;
}

/** Truncates the log back into an older file: discards the entries above `cutTo` in that file, and removes all later files. */
export interface TruncateStep extends StepBase {
  readonly kind: "truncate";
  readonly removed: readonly LogFile[];
  readonly cutTo: LogPosition;
  readonly zeroTo: number;
  readonly hardState: HardState;
}

/** Removes old files. `file` is the first remaining one. */
export interface CompactStep extends StepBase {
  readonly kind: "compact";
  readonly removed: readonly LogFile[];
}

/** Starts a new log with one file. */
export interface ResetStep extends StepBase {
  readonly kind: "reset";
  readonly removed: readonly LogFile[];
  readonly hardState: HardState;
}

/** Clears the mark that the log is damaged. `file` is the active file. */
export interface MarkRepairedStep extends StepBase {
  readonly kind: "markRepaired";
}

export type Step = RecordsStep | CreateStep | TruncateStep | CompactStep | ResetStep | MarkRepairedStep;

/** The steps of a write. Planning changes nothing. */
export interface WritePlan {
  readonly steps: Step[];
  /** The files of the log after the write. */
  readonly files: LogFile[];
  /** The new ends of the changed files. */
  readonly ends: { readonly file: LogFile; readonly end: number; readonly lastIndex: number }[];
}

/** The state of the log before a write. */
export interface PlanStart {
  readonly files: LogFile[];
  readonly lastIndex: number;
  readonly hardState: HardState;
  termAt(index: number): number | undefined;
}

export const HARD_STATE_RECORD_BYTES = RECORD_HEADER_BYTES + HARD_STATE_BYTES;

/**
 * Returns the steps on disk that carry out a write to the log. The write must already be validated: its entries are consecutive,
 * and follow the part of the log that compaction has removed.
 */
export function planWrite(context: LogContext, start: PlanStart, write: LogWrite): WritePlan {
  return new Planner(context, start).plan(write);
}

/** Returns the steps that complete the last file and create the next one. The last file must have an entry. */
export function planNextFile(context: LogContext, start: PlanStart): WritePlan {
  return new Planner(context, start).planNextFile();
}

class Planner {
  readonly #context: LogContext;
  readonly #start: PlanStart;
  readonly #steps: Step[] = [];
  readonly #ends: { file: LogFile; end: number; lastIndex: number }[] = [];
  #files: LogFile[];
  #tail: LogFile;
  #end: number;
  #zeroTo = 0;

  constructor(context: LogContext, start: PlanStart) {
    this.#context = context;
    this.#start = start;
    this.#files = start.files;
    this.#tail = start.files.at(-1)!;
    this.#end = this.#tail.end;
  }

  plan({ entries, hardState }: LogWrite): WritePlan {
    const first = entries[0]?.index;
    if (first !== undefined && first <= this.#start.lastIndex) this.#replaceFrom(first);
    let from = 0;
    let partStart = this.#end;
    for (const [at, entry] of entries.entries()) {
      const bytes = RECORD_HEADER_BYTES + entry.payload.length;
      if (this.#isFull(entry.index, bytes)) {
        if (at > from) this.#addRecords(entries.slice(from, at), partStart, undefined);
        this.#roll({ index: entry.index - 1, term: this.#termBefore(entries, at) });
        from = at;
        partStart = this.#end;
      }
      this.#end += bytes;
    }
    if (hardState !== undefined) this.#end += HARD_STATE_RECORD_BYTES;
    this.#addRecords(from === 0 ? entries : entries.slice(from), partStart, hardState);
    this.#close(entries.at(-1)?.index ?? this.#start.lastIndex);
    return { steps: this.#steps, files: this.#files, ends: this.#ends };
  }

  planNextFile(): WritePlan {
    const { lastIndex } = this.#start;
    this.#roll({ index: lastIndex, term: this.#start.termAt(lastIndex)! });
    return { steps: this.#steps, files: this.#files, ends: this.#ends };
  }

  #replaceFrom(first: number): void {
    const lastRemaining = this.#files.findLastIndex((file) => file.baseIndex <= first);
    const file = this.#files[lastRemaining]!;
    if (file === this.#tail) {
      this.#zeroTo = file.lastIndex;
      return;
    }
    const cutTo = { index: first - 1, term: this.#start.termAt(first - 1)! };
    this.#steps.push({
      kind: "truncate",
      file,
      removed: this.#files.slice(lastRemaining + 1),
      cutTo,
      zeroTo: file.lastIndex,
      hardState: this.#start.hardState,
      lastIndex: cutTo.index,
      lowestIndex: first,
    });
    this.#files = this.#files.slice(0, lastRemaining + 1);
    this.#tail = file;
    this.#end = file.end + HARD_STATE_RECORD_BYTES;
  }

  #isFull(index: number, bytes: number): boolean {
    const { header } = this.#tail;
    const slot = index - header.baseIndex;
    if (slot >= header.entriesPerFile) return true;
    // Keep the first replacing entry in the file of the entries that it replaces, so that reading that file shows them as
    // replaced.
    if (this.#zeroTo >= index) return false;
    // Never leave a file without entries, because the next file would get the same name.
    return slot > 0 && this.#end + bytes - header.dataOffset > this.#context.tuning.fileBytesMax;
  }

  #addRecords(entries: readonly LogEntry[], partStart: number, hardState: HardState | undefined): void {
    // Even an empty write gets a step, because its promise must resolve after those of the earlier writes.
    const isEmpty = entries.length === 0 && hardState === undefined;
    if (isEmpty && this.#steps.length > 0) return;
    this.#steps.push({
      kind: "records",
      file: this.#tail,
      entries,
      hardState,
      zeroTo: this.#zeroTo,
      bytes: this.#end - partStart,
      lastIndex: entries.at(-1)?.index ?? this.#start.lastIndex,
      lowestIndex: entries[0]?.index ?? Number.POSITIVE_INFINITY,
    });
    this.#zeroTo = 0;
  }

  #roll(base: LogPosition): void {
    const previous = this.#tail;
    this.#close(base.index);
    const { generation, baseIndex } = previous.header;
    const file = planFile(this.#context, base, { generation, previous: { baseIndex, end: this.#end } });
    this.#steps.push({
      kind: "create",
      file,
      previous,
      hardState: this.#start.hardState,
      lastIndex: base.index,
      lowestIndex: Number.POSITIVE_INFINITY,
    });
    this.#files = [...this.#files, file];
    this.#tail = file;
    this.#end = file.end;
  }

  #close(lastIndex: number): void {
    this.#ends.push({ file: this.#tail, end: this.#end, lastIndex });
  }

  #termBefore(entries: readonly LogEntry[], at: number): number {
    return at > 0 ? entries[at - 1]!.term : this.#start.termAt(entries[0]!.index - 1)!;
  }
}
