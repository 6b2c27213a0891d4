// Passes the output of a process on, line by line and marked with its process, and remembers the last lines.

import type { Readable } from "node:stream";
import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import type { Variables } from "@dister/model/environment";
import { OUTPUT_LIMITS } from "../core/process-report.ts";
import { maskedLines, SEARCHED_CHARS_MAX } from "./masking.ts";
import type { ProcessTree } from "./process-tree.ts";

/** Takes whole lines. It must neither block nor throw. */
export type LineSink = (lines: Uint8Array) => void;

export interface CaptureOptions {
  /** The text that is put in brackets before each line. */
  readonly mark: string;
  /** Where standard output and standard error go. Without sinks, the lines are only remembered. */
  readonly sinks: readonly [LineSink, LineSink] | undefined;
  /** The values to mask in the last lines. What goes to the sinks is not masked. */
  readonly variables: Variables;
  /** The names of the environment variables whose values are stored encrypted (sealed) in the cluster. */
  readonly sealed?: readonly string[];
  /** How many of the last lines are remembered. Default: `OUTPUT_LIMITS.lineCount`. */
  readonly keptLineCount?: number | undefined;
  /** Shared by all outputs of one event loop. Default: one for this output alone. */
  readonly budget?: OutputBudget;
}

/** A longer line is passed on in parts. */
const LINE_BYTES_MAX = 1 << 20;
/** While this many bytes wait for a slow reader, further lines are dropped. */
const BACKLOG_BYTES_MAX = 4 << 20;
/** The same for the number of writes, because a short write takes much more memory than its bytes. */
const BACKLOG_WRITES_MAX = 32_768;
/** So many bytes of a line are remembered. A character has at most three bytes, so masking sees that a longer line was cut. */
const REMEMBERED_BYTES_MAX = 3 * (SEARCHED_CHARS_MAX + 2);
/** After the end of a process, this many bytes of each stream are read at once. They exceed what a pipe and a stream hold. */
const LAST_WORDS_BYTES = 256 << 10;
/** Output takes at most this share of the time, after a first burst. */
const TIME_SHARE = 0.2;
const BURST_MS = 10;
/** Output is read at most this fast, because its buffers stay in memory until the next garbage collection. */
const BYTES_PER_MS = 10_000;
/** A longer time for one piece of work means that this process was paused. */
const WORK_MS_MAX = 100;
/** Output is split into lines in parts of this size, because many thousand short lines at once would enlarge the heap. */
const PART_BYTES = 8 << 10;
const LINE_FEED = 0x0a;
/** How long to wait for the pipes to close after a process has ended. A child that it has left behind may hold them open. */
const LAST_WORDS_MS = 100;
/** Matches a journal priority such as `<3>`, which must stay at the start of its line. */
const PRIORITY = /^<\d>/;

/** Returns a sink that drops lines while the reader of a stream is too slow, and says so afterwards. The caller handles `error`. */
export function lossySink(stream: { write(bytes: Uint8Array): unknown; readonly writableLength?: number }): LineSink {
  let droppedBytes = 0;
  let writeCount = 0;
  let writtenBytes = 0;
  /** A ring with the value of `writtenBytes` after each of the latest writes. */
  const ends = new Float64Array(BACKLOG_WRITES_MAX);
  const write = (bytes: Uint8Array): void => {
    writtenBytes += bytes.length;
    ends[writeCount++ % BACKLOG_WRITES_MAX] = writtenBytes;
    stream.write(bytes);
  };
  return (lines) => {
    const waitingBytes = stream.writableLength ?? 0;
    const isOldestWaiting =
      writeCount >= BACKLOG_WRITES_MAX && ends[writeCount % BACKLOG_WRITES_MAX]! > writtenBytes - waitingBytes;
    if (waitingBytes >= BACKLOG_BYTES_MAX || isOldestWaiting) {
      droppedBytes += lines.length;
      return;
    }
    if (droppedBytes > 0) {
      write(Buffer.from(`dister: dropped ${droppedBytes} bytes of output, because its reader was too slow\n`));
    }
    droppedBytes = 0;
    write(lines);
  };
}

/** Limits the time that output takes from the proxy. A program that prints more finds its pipe full, and loses no line. */
export class OutputBudget {
  #paidUntilMs = Number.NEGATIVE_INFINITY;

  /** How long the next read must wait. */
  get waitMs(): number {
    return Math.max(0, this.#paidUntilMs - performance.now() - BURST_MS / TIME_SHARE);
  }

  spend<T>(work: () => T, byteCount = 0): T {
    const startMs = performance.now();
    const result = work();
    const spentMs = Math.min(performance.now() - startMs, WORK_MS_MAX);
    this.#paidUntilMs = Math.max(this.#paidUntilMs, startMs) + Math.max(spentMs / TIME_SHARE, byteCount / BYTES_PER_MS);
    return result;
  }
}

/**
 * Reads the output of a command and its child processes, which were started with `output: "capture"`. Lines are handled as Latin-1,
 * which preserves all bytes.
 */
export class CapturedOutput {
  /** Resolves with the exit code of the command's main process, but only after that process's output has been read. */
  readonly exited: Promise<number>;
  /** How many lines were remembered so far. */
  lineCount = 0;
  readonly #options: CaptureOptions;
  readonly #budget: OutputBudget;
  #tail: readonly Buffer[] = [];
  /** The result of `lastLines`, until another line arrives. */
  #masked: readonly string[] | undefined;

  constructor({ outputs, exited }: Pick<ProcessTree, "outputs" | "exited">, options: CaptureOptions) {
    this.#options = options;
    this.#budget = options.budget ?? new OutputBudget();
    const flushes = outputs.map((stream, at) => this.#read(stream, options.sinks?.[at]));
    for (const stream of outputs) this.#pace(stream, exited);
    const closed = Promise.all(outputs.map((stream) => new Promise((resolve) => stream.once("close", resolve))));
    this.exited = exited.then(async (code) => {
      // On a busy machine the timer can fire before the pipes are polled, so one more turn follows it.
      await Promise.race([closed, delay(LAST_WORDS_MS).then(() => nextTurn())]);
      for (const flush of flushes) flush();
      return code;
    });
  }

  /** Returns the last lines that are not empty, with the values masked. */
  lastLines(): readonly string[] {
    const { variables, sealed } = this.#options;
    this.#masked ??= this.#budget.spend(() => maskedLines(this.#tail.map(String), variables, sealed));
    return this.#masked;
  }

  /** Pauses a stream while the budget is used up. */
  #pace(stream: Readable, exited: Promise<unknown>): void {
    let freeBytes = 0;
    void exited.then(() => {
      freeBytes = LAST_WORDS_BYTES;
      stream.resume();
    });
    stream.on("data", ({ length }: Buffer) => {
      freeBytes -= length;
      const { waitMs } = this.#budget;
      if (freeBytes > 0 || waitMs === 0) return;
      stream.pause();
      setTimeout(() => stream.resume(), waitMs).unref();
    });
  }

  /** Starts reading a stream. Returns a function that flushes its unfinished line. */
  #read(stream: Readable, sink: LineSink | undefined): () => void {
    const mark = `[${this.#options.mark}] `;
    const unfinished = new UnfinishedLine();
    let isCut = false;
    const pass = (bytes: Buffer): void => {
      const lines = bytes.toString("latin1").split("\n");
      sink?.(Buffer.from(`${lines.map((line) => markedLine(line, mark)).join("\n")}\n`, "latin1"));
      // The rest of a cut line is not remembered, because it may begin in the middle of a password.
      this.#remember(lines.filter((line, at) => line !== "" && !(isCut && at === 0)));
      isCut = false;
    };
    const flush = (): void => {
      if (unfinished.length === 0) return;
      pass(unfinished.take());
      isCut = true;
    };
    const read = (bytes: Buffer): void => {
      const end = bytes.lastIndexOf(LINE_FEED);
      if (end >= 0) pass(Buffer.concat([unfinished.take(), bytes.subarray(0, end)]));
      unfinished.append(bytes.subarray(end + 1));
      if (unfinished.length >= LINE_BYTES_MAX) flush();
    };
    stream.on("data", (bytes: Buffer) => {
      for (let at = 0; at < bytes.length; at += PART_BYTES) {
        const part = bytes.subarray(at, at + PART_BYTES);
        this.#budget.spend(() => read(part), part.length);
      }
    });
    stream.on("error", flush).on("end", flush);
    return flush;
  }

  #remember(lines: readonly string[]): void {
    const { keptLineCount: lineCount = OUTPUT_LIMITS.lineCount } = this.#options;
    this.lineCount += lines.length;
    const starts = lines.slice(-lineCount).map((line) => Buffer.from(line.slice(0, REMEMBERED_BYTES_MAX), "latin1"));
    this.#tail = [...this.#tail, ...starts].slice(-lineCount);
    this.#masked = undefined;
  }
}

/** Collects a line in one buffer, because a list of pieces would be far larger if the line arrives byte by byte. */
class UnfinishedLine {
  length = 0;
  #bytes = Buffer.alloc(0);

  append(bytes: Buffer): void {
    const length = this.length + bytes.length;
    if (length > this.#bytes.length) {
      this.#bytes = Buffer.concat([this.#bytes], Math.max(length, Math.min(2 * length, LINE_BYTES_MAX)));
    }
    bytes.copy(this.#bytes, this.length);
    this.length = length;
  }

  take(): Buffer {
    const line = this.#bytes.subarray(0, this.length);
    this.#bytes = Buffer.alloc(0);
    this.length = 0;
    return line;
  }
}

/** Inserts the mark after the priority, if there is one. A line of JSON gets no mark, so that it stays JSON. */
function markedLine(line: string, mark: string): string {
  const priority = line.startsWith("<") ? (PRIORITY.exec(line)?.[0] ?? "") : "";
  return line.startsWith('{"', priority.length) ? line : priority + mark + line.slice(priority.length);
}
