import { DisterError, type DurableWriter, type FilePart, type HardState, isDisterError } from "@dister/types";
import { LOG_START } from "@dister/types/internal";
import { BATCH_BYTES_MAX } from "../checks/tail.ts";
import { type Beginning, createFile } from "../files/file-making.ts";
import type { LogContext } from "../files/log-context.ts";
import type { LogFile, Space } from "../files/log-file.ts";
import type { StartMark } from "../files/start-mark.ts";
import type { StateFile } from "../files/state-file.ts";
import {
  type CompactStep,
  type CreateStep,
  HARD_STATE_RECORD_BYTES,
  type RecordsStep,
  type ResetStep,
  type Step,
  type TruncateStep,
} from "../files/write-plan.ts";
import { encodeHardState } from "../format/hard-state.ts";
import { ITEM_BYTES, packItem, viewOf } from "../format/item.ts";
import { encodeRecord, RECORD_HEADER_BYTES, RECORD_KIND, type RecordFields } from "../format/record.ts";
import { STATE_SLOT_OFFSETS } from "../format/state-slot.ts";

/** Smallest buffer for a batch, which later batches reuse. */
const SLAB_BYTES_MIN = 64 * 1024;

interface WriterOwner {
  /** Called after each batch. */
  onDone(): void;
  /** Closes idle files if the error is a lack of descriptors; otherwise throws it. */
  freeDescriptors(error: unknown): void;
}

/**
 * Executes planned write steps in order, with at most one sync in progress. Steps that arrive meanwhile form the next batch.
 *
 * The writer is idle, running (`#running`), or failed (`#failure`). It runs until its queue is empty and the active file is
 * preallocated. The first failed write or sync stops it for good, and rejects all waiting steps. It never blocks the event loop
 * on the disk, except to record damage.
 */
export class LogWriter {
  readonly #context: LogContext;
  readonly #state: StateFile;
  readonly #startMark: StartMark;
  readonly #owner: WriterOwner;
  readonly #durable: DurableWriter;
  #queue: Step[] = [];
  /** The steps of the batch that is being written. */
  #current: readonly Step[] = [];
  #running: Promise<void> | undefined;
  #failure: Error | undefined;
  /** The index of the last log entry that is durable on disk. */
  #syncedIndex: number;
  /** The file to which records are appended. */
  #active: LogFile;
  /** True while preallocation of the active file is under way. */
  #isFilling = true;
  /** True if preallocation is suspended, because the disk is full or the writer is closing. */
  #isFull = false;
  /** The files of steps that were rejected after a failure. `close` closes them. */
  #abandoned: LogFile[] = [];
  /** The buffer into which batches are encoded, reused from batch to batch. */
  #slab = new Uint8Array(0);

  /**
   * @param at - where writing continues: the log file to append to, the log's file `state`, its start mark, and the index of the
   * last entry, which must be durable.
   */
  constructor(
    context: LogContext,
    at: { active: LogFile; state: StateFile; startMark: StartMark; syncedIndex: number },
    owner: WriterOwner,
  ) {
    this.#context = context;
    this.#state = at.state;
    this.#startMark = at.startMark;
    this.#active = at.active;
    this.#syncedIndex = at.syncedIndex;
    this.#owner = owner;
    this.#durable = context.fileSystem.background.durableWriter();
  }

  /** The reason why the writer has stopped. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  get active(): LogFile {
    return this.#active;
  }

  /** Lowest index that may not be on disk yet. */
  pendingFrom(): number {
    let lowest = Number.POSITIVE_INFINITY;
    for (const steps of [this.#current, this.#queue]) {
      for (const step of steps) lowest = Math.min(lowest, step.lowestIndex);
    }
    return lowest;
  }

  /** Queues the steps of one call; resolves when the last one is durable. */
  push(steps: readonly Step[]): Promise<void> {
    return new Promise((resolve, reject) => {
      steps.at(-1)!.waiter = { resolve, reject };
      for (const step of steps) {
        step.file.pins++;
        this.#queue.push(step);
      }
      this.start();
    });
  }

  /**
   * Starts writing to disk, unless the writer is already running. Writing begins in a microtask, so that all appends made before
   * then share one sync.
   */
  start(): void {
    this.#running ??= this.#work();
  }

  /** Resolves when all queued steps are done or have failed and the files are closed. */
  async close(): Promise<void> {
    // Stops the preallocation.
    this.#isFull = true;
    while (this.#running !== undefined) await this.#running;
    await this.#durable.close();
    this.#active.close();
    for (const file of this.#abandoned) file.close();
    this.#state.close();
  }

  /**
   * Records in the state file that a log file is damaged, so that the next start reads it and all later files completely. The
   * note is written synchronously, because the node may stop at once. If another write of the state file is in progress, the note
   * follows it.
   */
  noteDamage(file: LogFile): void {
    const { pendingWrite } = this.#state;
    if (pendingWrite !== undefined) return void pendingWrite.then(() => this.noteDamage(file));
    const { baseIndex } = file;
    const values = this.#state.values!;
    const isNoted = values.damagedFile > 0 && values.damagedFile <= baseIndex;
    if (isNoted || this.#failure !== undefined) return;
    try {
      this.#state.storeNow({ ...values, damagedFile: baseIndex });
    } catch (error) {
      this.fail(error);
    }
  }

  /** Stops the log for good: after a failed write or sync, the contents of a file are unknown. */
  fail(cause: unknown): void {
    this.#failure ??= finalError(cause, this.#context.directory);
    this.#context.logger.error("log failed", { reason: this.#failure.message });
    const pending = [...this.#current, ...this.#queue];
    this.#current = [];
    this.#queue = [];
    for (const step of pending) {
      // Leave these files open until close(), because a sync of them may still be running.
      this.#abandoned.push(step.file, ...("removed" in step ? step.removed : []));
      step.waiter?.reject(this.#failure);
    }
  }

  async #work(): Promise<void> {
    try {
      await Promise.resolve();
      while (this.#failure === undefined) {
        const steps = this.#take();
        if (steps.length > 0) {
          this.#current = steps;
          await this.#execute(steps);
          if (this.#failure === undefined) this.#complete(steps);
        } else if (this.#lackingSpace() !== undefined) {
          await this.#fillAhead();
          await this.#active.writable(this.#context.fileSystem).datasync();
        } else {
          break;
        }
      }
    } catch (error) {
      this.fail(error);
    }
    // Runs in the same turn as the last check of the queue: otherwise a step queued in between would wait forever.
    this.#running = undefined;
  }

  #take(): Step[] {
    const first = this.#queue[0];
    if (first === undefined) return [];
    let count = 1;
    if (first.kind === "records") {
      let bytes = first.bytes;
      for (let next = this.#queue[1]; next !== undefined; next = this.#queue[count]) {
        if (next.kind !== "records" || next.file !== first.file || bytes + next.bytes > BATCH_BYTES_MAX) break;
        bytes += next.bytes;
        count++;
      }
    }
    return this.#queue.splice(0, count);
  }

  #execute(steps: readonly Step[]): Promise<void> {
    const step = steps[0]!;
    switch (step.kind) {
      case "records":
        return this.#records(steps.filter((each) => each.kind === "records"));
      case "create":
        return this.#create(step);
      case "truncate":
        return this.#truncate(step);
      case "compact":
        return this.#compact(step);
      case "markRepaired":
        return this.#markRepaired();
      case "reset":
        return this.#reset(step);
    }
  }

  async #compact({ file, removed }: CompactStep): Promise<void> {
    await this.#startMark.moveTo(file.baseIndex);
    await this.#remove(removed);
  }

  /** Clears the damage mark in both slots of the state file, so that the mark cannot come back if one slot is lost. */
  async #markRepaired(): Promise<void> {
    for (const _ of STATE_SLOT_OFFSETS) await this.#state.store({ ...this.#state.values!, repairPoint: LOG_START });
  }

  async #reset({ file, removed, hardState, lastIndex }: ResetStep): Promise<void> {
    for (const old of removed) old.close();
    await this.#lowerCommit(lastIndex);
    await this.#createFile(file, { hardState, previousCrc: 0, syncedIndex: lastIndex });
    this.#activate(file);
    await this.#startMark.moveTo(file.baseIndex);
    // Skip an old file that had the same name, because the new file has already replaced it.
    await this.#remove(removed.filter((old) => old.path !== file.path));
  }

  #complete(steps: readonly Step[]): void {
    this.#current = [];
    for (const step of steps) {
      step.file.pins--;
      this.#syncedIndex = step.lastIndex;
    }
    this.#owner.onDone();
    for (const step of steps) step.waiter?.resolve();
  }

  async #records(steps: readonly RecordsStep[]): Promise<void> {
    if (steps.every((step) => step.bytes === 0)) return;
    const file = steps[0]!.file;
    const { fileSystem } = this.#context;
    const handle = file.writable(fileSystem);
    const slab = this.#slabOf(steps);
    await file.reserve(fileSystem, { end: file.writtenEnd + slab.length, lastIndex: rangeOf(steps)[1] });
    await this.#fillAhead();
    const { parts, crc } = encodeBatch(file, { steps, syncedIndex: this.#syncedIndex, slab });
    const hardState = steps.findLast((step) => step.hardState !== undefined)?.hardState;
    const { term, vote } = this.#state.values!.hardState;
    // Copy the hard state to the state file only if the term or the vote has changed. The commit index is only a hint, and not
    // worth a second sync.
    const isCopied = hardState !== undefined && (hardState.term !== term || hardState.vote !== vote);
    const written = this.#durable.write(handle, parts);
    if (!isCopied) await written;
    else await bothDone(written, this.#writeCopy(hardState, Math.min(this.#syncedIndex, rangeOf(steps)[0] - 1)));
    file.writtenEnd += slab.length;
    file.chain = crc;
  }

  /**
   * Writes a copy of Raft's term, vote, and commit index to the log's file `state`, and syncs it. The commit index is capped at
   * `syncedIndex`, the last durable entry, because the copy may survive a crash that loses the entries being written.
   */
  #writeCopy(hardState: HardState, syncedIndex: number): Promise<void> {
    const commit = Math.min(hardState.commit, syncedIndex);
    return this.#state.store({ ...this.#state.values!, hardState: { ...hardState, commit } });
  }

  /** Lowers the commit index in the state file before a reset, so that the removed entries are not mistaken for lost ones. */
  async #lowerCommit(index: number): Promise<void> {
    const { hardState } = this.#state.values!;
    if (hardState.commit > index) await this.#writeCopy(hardState, index);
  }

  #slabOf(steps: readonly RecordsStep[]): Uint8Array {
    const bytes = steps.reduce((sum, step) => sum + step.bytes, 0);
    if (bytes > this.#slab.length) {
      const slab = new Uint8Array(Math.max(bytes, SLAB_BYTES_MIN));
      // The buffer of a single huge entry is not kept.
      if (bytes <= BATCH_BYTES_MAX) this.#slab = slab;
      return slab.subarray(0, bytes);
    }
    return this.#slab.subarray(0, bytes);
  }

  async #create(step: CreateStep): Promise<void> {
    const { file, previous, hardState } = step;
    const beginning = { hardState, previousCrc: previous.chain, syncedIndex: this.#syncedIndex };
    await this.#createFile(file, beginning);
    previous.close();
    this.#activate(file);
  }

  #createFile(file: LogFile, beginning: Beginning): Promise<void> {
    return this.#withDescriptors(() => createFile(this.#context, file, beginning));
  }

  async #withDescriptors<T>(open: () => Promise<T>): Promise<T> {
    try {
      return await open();
    } catch (error) {
      this.#owner.freeDescriptors(error);
      return open();
    }
  }

  async #truncate({ file, removed, cutTo, zeroTo, hardState }: TruncateStep): Promise<void> {
    const { fileSystem } = this.#context;
    const handle = await this.#withDescriptors(() => fileSystem.background.open(file.path, "write"));
    file.adopt(handle);
    await file.reserve(fileSystem, { end: file.writtenEnd + HARD_STATE_RECORD_BYTES, lastIndex: cutTo.index });
    // A crash may have torn an earlier attempt at this offset. Its record has the same size and is overwritten completely
    // before anything is written after it.
    const bytes = new Uint8Array(HARD_STATE_RECORD_BYTES);
    const fields: RecordFields = {
      kind: RECORD_KIND.truncation,
      r: 0,
      previousCrc: file.chain,
      index: cutTo.index,
      term: cutTo.term,
      start: file.writtenEnd,
      syncedEnd: file.writtenEnd,
      syncedIndex: Math.min(this.#syncedIndex, cutTo.index),
    };
    const crc = encodeRecord({ bytes, view: viewOf(bytes) }, 0, fields, encodeHardState(hardState));
    const itemsFrom = (cutTo.index + 1 - file.baseIndex) * ITEM_BYTES;
    const zeros = new Uint8Array((zeroTo - cutTo.index) * ITEM_BYTES);
    await fileSystem.background.write(handle, [[file.writtenEnd, bytes]]);
    await fileSystem.background.write(handle, [[itemsFrom, zeros]]);
    await handle.datasync();
    file.writtenEnd += bytes.length;
    file.chain = crc;
    // Remove the later files only now. Until the truncation record was durable, they were still a part of the log.
    await this.#remove(removed.toReversed());
    this.#activate(file);
  }

  /** Removes files one by one, each durably, so that a crash leaves no gap. */
  async #remove(files: readonly LogFile[]): Promise<void> {
    const { fileSystem, directory } = this.#context;
    for (const file of files) {
      file.close();
      await fileSystem.background.remove(file.path);
      await fileSystem.background.syncDirectory(directory);
      this.#isFull = false;
    }
  }

  #activate(file: LogFile): void {
    this.#active = file;
    this.#isFilling = true;
    this.#isFull = false;
  }

  /**
   * Returns the space to preallocate in the active file, or undefined if none is due. Preallocation starts when less than half of
   * `preallocateBytes` is left, and continues until all of it is available again.
   */
  #lackingSpace(): Space | undefined {
    const { fileBytesMax, preallocateBytes } = this.#context.tuning;
    const file = this.#active;
    if (this.#isFull || preallocateBytes === 0) return undefined;
    if (!this.#isFilling && file.filledEnd - file.end >= preallocateBytes / 2) return undefined;
    const space = file.spaceAhead(Math.min(file.end + preallocateBytes, file.header.dataOffset + fileBytesMax));
    this.#isFilling = file.lacks(space);
    return this.#isFilling ? space : undefined;
  }

  /** Preallocates more space in the current log file by writing one piece of zeros, if the file needs more space. */
  async #fillAhead(): Promise<void> {
    const space = this.#lackingSpace();
    if (space === undefined) return;
    try {
      await this.#active.fillPiece(this.#context.fileSystem, space);
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_DISK_FULL")) throw error;
      // Not an error yet: the first batch that does not fit stops the log.
      this.#isFull = true;
      this.#context.logger.warn("no disk space to preallocate a log file", { path: this.#active.path });
    }
  }
}

/** Returns the records of the steps and their items, and the CRC of the last record. */
function encodeBatch(
  file: LogFile,
  batch: { steps: readonly RecordsStep[]; syncedIndex: number; slab: Uint8Array },
): { parts: FilePart[]; crc: number } {
  const { steps, slab } = batch;
  const target = { bytes: slab, view: viewOf(slab) };
  const syncedEnd = file.writtenEnd;
  const [lowest, highest] = rangeOf(steps);
  const syncedIndex = Math.min(batch.syncedIndex, lowest - 1);
  const items = Buffer.allocUnsafe(Math.max(0, (highest - lowest + 1) * ITEM_BYTES)).fill(0);
  const itemsView = viewOf(items);
  let at = 0;
  let previousCrc = file.chain;
  for (const { entries, hardState, zeroTo, lastIndex } of steps) {
    for (const { index, term, r, kind, payload } of entries) {
      const start = syncedEnd + at;
      const length = RECORD_HEADER_BYTES + payload.length;
      const fields = { kind, r, previousCrc, index, term, start, syncedEnd, syncedIndex };
      previousCrc = encodeRecord(target, at, fields, payload);
      packItem(itemsView, (index - lowest) * ITEM_BYTES, { r, start, length });
      at += length;
    }
    if (zeroTo > lastIndex) items.fill(0, (lastIndex + 1 - lowest) * ITEM_BYTES, (zeroTo + 1 - lowest) * ITEM_BYTES);
    if (hardState !== undefined) {
      const shared = { kind: RECORD_KIND.hardState, r: 0, index: lastIndex, term: hardState.term };
      const fields = { ...shared, previousCrc, start: syncedEnd + at, syncedEnd, syncedIndex };
      previousCrc = encodeRecord(target, at, fields, encodeHardState(hardState));
      at += HARD_STATE_RECORD_BYTES;
    }
  }
  const parts: FilePart[] = [[syncedEnd, slab]];
  if (items.length > 0) parts.push([(lowest - file.baseIndex) * ITEM_BYTES, items]);
  return { parts, crc: previousCrc };
}

/** Waits for all operations, even if one fails: no file may be closed during one. */
async function bothDone(...operations: readonly Promise<void>[]): Promise<void> {
  for (const result of await Promise.allSettled(operations)) if (result.status === "rejected") throw result.reason;
}

/** Returns the first and the last log index whose index items these steps write. The first is infinity if they write none. */
function rangeOf(steps: readonly RecordsStep[]): [lowest: number, highest: number] {
  let lowest = Number.POSITIVE_INFINITY;
  let highest = Number.NEGATIVE_INFINITY;
  for (const { lowestIndex, lastIndex, zeroTo, entries } of steps) {
    if (entries.length === 0) continue;
    lowest = Math.min(lowest, lowestIndex);
    highest = Math.max(highest, lastIndex, zeroTo);
  }
  return [lowest, highest];
}

/** Converts a failure to a final error, which is not retryable. */
function finalError(cause: unknown, directory: string): Error {
  if (isDisterError(cause, "DISTER_ERR_DISK_FULL")) {
    const path = typeof cause.details["path"] === "string" ? cause.details["path"] : directory;
    return new DisterError("DISTER_ERR_DISK", { operation: "write", path, reason: "no space left" }, { cause });
  }
  return cause instanceof Error ? cause : new Error(String(cause));
}
