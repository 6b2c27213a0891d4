// Passes the output of a process on, line by line and marked with its process, and remembers the last lines.

import type { Readable } from "node:stream";
import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import type { Variables } from "@dister/model";
import { OUTPUT_LIMITS } from "../core/process-report.ts";
import { maskedLines } from "./masking.ts";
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
}

/** A longer line is passed on in parts. */
const LINE_BYTES_MAX = 1 << 20;
/** While this many bytes wait for a slow reader, further lines are dropped. */
const BACKLOG_BYTES_MAX = 4 << 20;
/** How long to wait for the pipes to close after a process has ended. A child that it has left behind may hold them open. */
const LAST_WORDS_MS = 100;
/**
 * Matches where the mark is inserted: after a journal priority such as `<3>`, if there is one. A line of JSON gets no mark, so
 * that it stays JSON.
 */
const MARK_PLACE = /^(?!(?:<\d>)?\{")(?:<\d>)?/;

/** Returns a sink that drops lines while the reader of a stream is too slow, and says so afterwards. The caller handles `error`. */
export function lossySink(stream: { write(bytes: Uint8Array): unknown; readonly writableLength?: number }): LineSink {
  let droppedBytes = 0;
  return (lines) => {
    if ((stream.writableLength ?? 0) >= BACKLOG_BYTES_MAX) {
      droppedBytes += lines.length;
      return;
    }
    if (droppedBytes > 0) {
      stream.write(Buffer.from(`dister: dropped ${droppedBytes} bytes of output, because its reader was too slow\n`));
    }
    droppedBytes = 0;
    stream.write(lines);
  };
}

/**
 * Reads the output of a command and its child processes, which were started with `output: "capture"`. Lines are kept as Latin-1,
 * which preserves all bytes.
 */
export class CapturedOutput {
  /** Resolves with the exit code of the command's main process, but only after that process's output has been read. */
  readonly exited: Promise<number>;
  readonly #options: CaptureOptions;
  #tail: readonly string[] = [];
  /** The result of `lastLines`, until another line arrives. */
  #masked: readonly string[] | undefined;

  constructor({ outputs, exited }: Pick<ProcessTree, "outputs" | "exited">, options: CaptureOptions) {
    this.#options = options;
    const flushes = outputs.map((stream, at) => this.#read(stream, options.sinks?.[at]));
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
    const decode = (line: string): string => Buffer.from(line, "latin1").toString();
    this.#masked ??= maskedLines(this.#tail.map(decode), this.#options.variables, this.#options.sealed);
    return this.#masked;
  }

  /** Starts reading a stream. Returns a function that flushes its unfinished line. */
  #read(stream: Readable, sink: LineSink | undefined): () => void {
    const mark = `$&[${this.#options.mark}] `;
    let unfinished = "";
    let isCut = false;
    const pass = (lines: readonly string[]): void => {
      sink?.(Buffer.from(lines.map((line) => `${line.replace(MARK_PLACE, mark)}\n`).join(""), "latin1"));
      // The rest of a cut line is not remembered, because it may begin in the middle of a password.
      const whole = lines.slice(isCut ? 1 : 0).filter((line) => line !== "");
      this.#tail = this.#tail.concat(whole).slice(-OUTPUT_LIMITS.lineCount);
      this.#masked = undefined;
      isCut = false;
    };
    const flush = (): void => {
      if (unfinished === "") return;
      pass([unfinished]);
      unfinished = "";
      isCut = true;
    };
    stream.on("data", (bytes: Buffer) => {
      const lines = bytes.toString("latin1").split("\n");
      lines[0] = unfinished + lines[0];
      unfinished = lines.pop()!;
      if (lines.length > 0) pass(lines);
      if (unfinished.length >= LINE_BYTES_MAX) flush();
    });
    stream.on("error", flush).on("end", flush);
    return flush;
  }
}
