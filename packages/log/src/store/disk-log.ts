import {
  DisterError,
  type HardState,
  isDisterError,
  type LogCheck,
  type LogEntry,
  type LogPosition,
  type LogRecovery,
  type LogStore,
  type LogWrite,
} from "@dister/types";
import { checkInteger, checkNumber, checkObject, invalidArgument } from "@dister/types/internal/arguments";
import { checkPiece } from "../checks/verify.ts";
import { planFile } from "../files/file-making.ts";
import type { LogContext } from "../files/log-context.ts";
import type { LogFile } from "../files/log-file.ts";
import { writeSeal } from "../files/seal.ts";
import type { StateFile } from "../files/state-file.ts";
import { type CompactStep, planNextFile, planWrite, type ResetStep, type WritePlan } from "../files/write-plan.ts";
import { basePosition } from "../format/file-header.ts";
import { runsBetween, TermRuns } from "../format/term-runs.ts";
import type { RecoveredLog } from "../recovery/recovery.ts";
import { EntryCache } from "./entry-cache.ts";
import { readEntries } from "./entry-reader.ts";
import { checkedWrite, copyOf, type GivenWrite } from "./given-write.ts";
import { LogWriter } from "./log-writer.ts";

/** Error codes for too many open files, in this process or in the system. */
const OUT_OF_DESCRIPTORS = new Set(["EMFILE", "ENFILE"]);

/** A read copies this many entries from the cache at a time, which limits the wasted work when it reaches its size limit. */
const CACHED_AT_ONCE = 256;

/** An entry that was read from a log. */
export interface StoredEntry extends LogEntry {
  /** The bytes belong to the caller, so changing them does not change the log. */
  readonly payload: Buffer;
}

/**
 * The Raft log on disk, created by {@link openLog}. Appended entries are visible at once, from memory, and the writer makes them
 * durable in order.
 *
 * A log is open, failed, or closed. It fails for good when a write or sync fails, and all reads and writes then throw. There is
 * always at least one file, and entries that are not durable yet are always in the cache.
 */
export class DiskLog implements LogStore {
  /** What `openLog` has found and repaired. If `damage` is set, acknowledged entries may be lost. */
  readonly recovery: LogRecovery;
  readonly #context: LogContext;
  readonly #writer: LogWriter;
  readonly #state: StateFile;
  readonly #unlock: () => void;
  /** The files of the log, oldest first, including files that are planned but not created yet. */
  #files: LogFile[];
  #lastIndex: number;
  #hardState: HardState;
  /** The highest commit index so far. That of the hard state is only a hint, and may be lower. */
  #committed: number;
  #cache: EntryCache;
  /** Older files that are open, the most recently used one last. */
  #opened: LogFile[] = [];
  #closing: Promise<void> | undefined;

  /** @internal */
  constructor(context: LogContext, found: RecoveredLog, unlock: () => void) {
    const active = found.files.at(-1)!;
    this.#context = context;
    this.#unlock = unlock;
    this.recovery = found.recovery;
    this.#files = found.files;
    this.#hardState = found.hardState;
    this.#committed = found.hardState.commit;
    this.#state = found.state;
    this.#lastIndex = active.lastIndex;
    active.terms ??= new TermRuns();
    this.#cache = new EntryCache(this.#lastIndex + 1, context.tuning.cacheBytes);
    const at = { active, state: found.state, startMark: found.startMark, syncedIndex: this.#lastIndex };
    this.#writer = new LogWriter(context, at, {
      onDone: () => this.#cache.trim(this.#writer.pendingFrom()),
      freeDescriptors: (error) => this.#freeDescriptors(error),
    });
    this.#writer.start();
  }

  firstIndex(): number {
    return this.#files[0]!.baseIndex;
  }

  lastIndex(): number {
    return this.#lastIndex;
  }

  base(): LogPosition {
    return basePosition(this.#files[0]!.header);
  }

  hardState(): HardState {
    return this.#hardState;
  }

  termAt(index: number): number | undefined {
    if (typeof index !== "number") throw invalidArgument("index", index, "a number");
    const base = this.base();
    if (index === base.index) return base.term;
    if (index < base.index || index > this.#lastIndex || !Number.isInteger(index)) return undefined;
    return this.#cache.get(index)?.term ?? this.#termsOf(this.#fileOf(index)).at(index);
  }

  /**
   * Returns copies of the entries `from` to `to`, inclusive; by default up to the last one. It blocks on the disk for entries
   * that are not cached.
   * @param bytesMax - limits the sum of the payloads, but the first entry is always returned. Default: no limit.
   * @throws DisterError `DISTER_ERR_LOG_COMPACTED` below `firstIndex()`; `DISTER_ERR_LOG_CORRUPT`, `DISTER_ERR_INVALID`,
   * `DISTER_ERR_DISK`, `DISTER_ERR_STOPPED`.
   */
  read(from: number, to: number = this.#lastIndex, bytesMax: number = Number.POSITIVE_INFINITY): StoredEntry[] {
    this.#checkOpen();
    checkInteger("from", from);
    if (to !== Number.POSITIVE_INFINITY) checkInteger("to", to);
    checkNumber("bytesMax", bytesMax, 0, Number.POSITIVE_INFINITY);
    if (from < this.firstIndex()) {
      throw new DisterError("DISTER_ERR_LOG_COMPACTED", { index: from, firstIndex: this.firstIndex() });
    }
    const found: StoredEntry[] = [];
    const last = Math.min(to, this.#lastIndex);
    let bytes = 0;
    for (let index = from; index <= last && (found.length === 0 || bytes <= bytesMax);) {
      for (const entry of this.#readSome(index, last, bytesMax - bytes)) {
        bytes += entry.payload.length;
        if (found.length > 0 && bytes > bytesMax) return found;
        found.push(copyOf(entry));
        index++;
      }
    }
    return found;
  }

  repairPoint(): LogPosition {
    return this.#state.values!.repairPoint;
  }

  markRepaired(): Promise<void> {
    try {
      this.#checkOpen();
    } catch (error) {
      return Promise.reject(error);
    }
    if (this.repairPoint().index === 0) return Promise.resolve();
    const at = { file: this.#files.at(-1)!, lastIndex: this.#lastIndex, lowestIndex: Number.POSITIVE_INFINITY };
    return this.#writer.push([{ kind: "markRepaired", ...at }]);
  }

  verify(from: number, bytesMax: number): LogCheck {
    this.#checkOpen();
    checkInteger("from", from);
    checkNumber("bytesMax", bytesMax, 0, Number.POSITIVE_INFINITY);
    const index = Math.max(from, this.firstIndex());
    const file = index > this.#lastIndex ? undefined : this.#fileOf(index);
    if (file === undefined || !this.#isComplete(file)) return { damaged: false, next: this.#lastIndex + 1 };
    const { logger, fileSystem } = this.#context;
    // Open a separate handle, so that closing it does not affect the handle that reads use.
    const handle = this.#withDescriptors(() => fileSystem.open(file.path, "read"));
    try {
      const found = checkPiece(handle, file, index, bytesMax);
      if ("damage" in found) {
        this.#writer.noteDamage(file);
        const reason = `${file.path}: ${found.damage}`;
        return { damaged: true, from: file.baseIndex, to: file.lastIndex, reason };
      }
      if (found.rebuiltItems !== undefined && file.rebuiltItems === undefined) {
        file.rebuiltItems = found.rebuiltItems;
        const items = found.itemsWrong ?? 0;
        logger.warn("wrong items in a log file, its records are intact", { path: file.path, items });
      }
      return { damaged: false, next: found.next };
    } finally {
      handle.close();
    }
  }

  /**
   * Adds entries, which are readable at once and survive a power loss when the promise resolves. The payloads are copied. Calls
   * resolve in order, and concurrent calls share one sync.
   * @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_LOG_GAP`, and `DISTER_ERR_TOO_LARGE`, which change nothing;
   * `DISTER_ERR_DISK`, after which the log accepts no more writes; `DISTER_ERR_STOPPED` after `close`.
   */
  append(given: GivenWrite): Promise<void> {
    try {
      this.#checkOpen();
      const write = checkedWrite(given, this, this.#committed);
      const plan = planWrite(this.#context, this.#planStart(), write);
      this.#measure(plan);
      this.#publish(write, plan);
      return this.#writer.push(plan.steps);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  startFile(): Promise<void> {
    try {
      this.#checkOpen();
      // The last file has no entry, but it may not be on disk yet.
      if (this.#files.at(-1)!.baseIndex > this.#lastIndex) return this.append({ entries: [] });
      const plan = planNextFile(this.#context, this.#planStart());
      this.#publish({ entries: [] }, plan);
      return this.#writer.push(plan.steps);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  compact(index: number): Promise<void> {
    try {
      this.#checkOpen();
      // An index before the start of the log is harmless, as in `compact(log.lastIndex() - 1000)`.
      if (typeof index !== "number" || Number.isNaN(index)) throw invalidArgument("index", index, "a number");
    } catch (error) {
      return Promise.reject(error);
    }
    const files = this.#files;
    let count = 0;
    while (count < files.length - 1 && files[count + 1]!.baseIndex - 1 <= index) count++;
    if (count === 0) return Promise.resolve();
    const step: CompactStep = {
      kind: "compact",
      file: files[count]!,
      removed: files.slice(0, count),
      lastIndex: this.#lastIndex,
      lowestIndex: Number.POSITIVE_INFINITY,
    };
    this.#files = files.slice(count);
    return this.#writer.push([step]);
  }

  reset(base: LogPosition): Promise<void> {
    try {
      this.#checkOpen();
      checkObject("base", base);
      checkInteger("base.index", base.index, 0, Number.MAX_SAFE_INTEGER - 1);
      checkInteger("base.term", base.term);
      const file = planFile(this.#context, base, { generation: this.#files[0]!.header.generation + 1 });
      file.terms = new TermRuns();
      const step: ResetStep = {
        kind: "reset",
        file,
        removed: this.#files,
        hardState: this.#hardState,
        lastIndex: base.index,
        lowestIndex: Number.POSITIVE_INFINITY,
      };
      this.#files = [file];
      this.#opened = [];
      this.#committed = Math.min(this.#committed, base.index);
      this.#lastIndex = base.index;
      this.#cache = new EntryCache(base.index + 1, this.#context.tuning.cacheBytes);
      return this.#writer.push([step]);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Completes pending appends, and records where the log ends, so that the next start detects a file that was cut short.
   * @throws DisterError `DISTER_ERR_DISK` if the end could not be recorded. All acknowledged entries are durable even then.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Calls `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    try {
      await this.#writer.close();
      for (const file of this.#files) file.close();
      // After a failure, the end of the log on disk is unknown. The calls that failed have reported that.
      if (this.#writer.failure === undefined) await writeSeal(this.#context, this.#files.at(-1)!);
    } finally {
      this.#unlock();
    }
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw new DisterError("DISTER_ERR_STOPPED", { what: "the log" });
    if (this.#writer.failure !== undefined) throw this.#writer.failure;
  }

  #planStart(): Parameters<typeof planWrite>[1] {
    return {
      files: this.#files,
      lastIndex: this.#lastIndex,
      hardState: this.#hardState,
      termAt: (index) => this.termAt(index),
    };
  }

  /**
   * If a write truncates the log back into an older file, determines how much of that file is preallocated. This must happen
   * before the truncation changes the file's `end`.
   */
  #measure({ steps: [step] }: WritePlan): void {
    if (step?.kind !== "truncate" || step.file.filledEnd > 0) return;
    step.file.measure(this.#withDescriptors(() => step.file.readable(this.#context.fileSystem)).size());
  }

  /** Applies a write to the in-memory view of the log, so that reads see it before it is durable. */
  #publish({ entries, hardState }: LogWrite, plan: WritePlan): void {
    const first = entries[0]?.index;
    if (first !== undefined && first <= this.#lastIndex) {
      this.#cache.truncateFrom(first);
      this.#termsOf(this.#fileOf(first)).truncateFrom(first);
    }
    for (const { file, end, lastIndex } of plan.ends) {
      file.end = end;
      file.lastIndex = lastIndex;
      file.rebuiltItems = undefined;
    }
    this.#files = plan.files;
    for (const step of plan.steps) {
      if (step.kind !== "records") continue;
      step.file.terms ??= new TermRuns();
      for (const { index, term } of step.entries) step.file.terms.push(index, term);
    }
    for (const entry of entries) this.#cache.push(entry);
    this.#lastIndex = entries.at(-1)?.index ?? this.#lastIndex;
    this.#hardState = hardState ?? this.#hardState;
    this.#committed = Math.max(this.#committed, hardState?.commit ?? 0);
  }

  #fileOf(index: number): LogFile {
    return this.#files[this.#files.findLastIndex((file) => file.baseIndex <= index)]!;
  }

  /** Returns the terms of a file's entries. For an older file, they are found by a binary search on first use. */
  #termsOf(file: LogFile): TermRuns {
    file.terms ??= runsBetween(file.baseIndex, file.lastIndex, (index) => {
      return this.#readFrom(file, { from: index, to: index, bytesMax: 0 })[0]!.term;
    });
    return file.terms;
  }

  #readSome(from: number, to: number, bytesMax: number): LogEntry[] {
    if (from >= this.#cache.firstIndex) return this.#cache.slice(from, Math.min(to, from + CACHED_AT_ONCE));
    const file = this.#fileOf(from);
    return this.#readFrom(file, { from, to: Math.min(to, file.lastIndex, this.#cache.firstIndex - 1), bytesMax });
  }

  #readFrom(file: LogFile, range: { from: number; to: number; bytesMax: number }): LogEntry[] {
    const handle = this.#withDescriptors(() => file.readable(this.#context.fileSystem));
    const isComplete = this.#isComplete(file);
    if (isComplete) this.#keepOpen(file);
    try {
      return readEntries(handle, file, range, isComplete);
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_LOG_CORRUPT")) this.#writer.noteDamage(file);
      throw error;
    }
  }

  /** True for a file that gets no more writes. */
  #isComplete(file: LogFile): boolean {
    return file !== this.#files.at(-1) && file.pins === 0;
  }

  /** Runs a function that opens a file. If the process has no descriptor left, closes idle files and retries once. */
  #withDescriptors<T>(open: () => T): T {
    try {
      return open();
    } catch (error) {
      this.#freeDescriptors(error);
      return open();
    }
  }

  /** Closes idle files if the error means that no file descriptors are left. Rethrows any other error. */
  #freeDescriptors(error: unknown): void {
    if (!isDisterError(error, "DISTER_ERR_DISK") || !OUT_OF_DESCRIPTORS.has(String(error.details["reason"])))
      throw error;
    for (const file of this.#opened.splice(0)) this.#release(file);
  }

  #release(file: LogFile): void {
    if (file.pins === 0 && file !== this.#writer.active) file.close();
  }

  /** Limits the number of files that are open for reading. */
  #keepOpen(file: LogFile): void {
    this.#opened = this.#opened.filter((each) => each !== file && each.isOpen);
    this.#opened.push(file);
    while (this.#opened.length > this.#context.tuning.openFilesMax) {
      this.#release(this.#opened.shift()!);
    }
  }
}
