import { appendFileSync } from "node:fs";
import { type FileHandle, mkdir, open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Output } from "./log-queue.ts";

/** Options of {@link RollingFile}. */
export interface RollingFileOptions {
  /** Directory of the files; created if it does not exist. */
  readonly directory: string;
  /** Files are named `<name>.<number>.log`; the highest number is the newest. */
  readonly name: string;
  /** Maximum size of a file in bytes; only a single longer write exceeds it. */
  readonly bytesMax: number;
  /** Number of retained files, including the newest. */
  readonly filesMax: number;
}

interface Parts {
  /** Receives a message when writing fails, and when it works again. */
  readonly report: (text: string) => void;
  readonly nowMs: () => number;
}

/** Interval between attempts after a write failure. */
const RETRY_MS = 1_000;
/** Interval between checks whether the file has been deleted. */
const CHECK_MS = 1_000;

/**
 * Writes lines to files of limited size and number. While
 * the directory cannot be written, lines are lost, which is reported once, and writing is retried.
 * The libraries rotating-file-stream and pino-roll do not recover after their directory is temporarily replaced by a file.
 */
export class RollingFile implements Output {
  readonly #options: RollingFileOptions;
  readonly #report: (text: string) => void;
  readonly #nowMs: () => number;
  #file: FileHandle | null = null;
  #number = 0;
  #bytes = 0;
  /** True if the last line in the file is incomplete. The next write then starts with a newline. */
  #isPartial = false;
  #checkMs = 0;
  /** Set while writing fails: the number of lost lines, and the time of the next attempt. */
  #failing: { lost: number; retryMs: number } | null = null;

  /**
   * Opens the newest file, or creates the first one.
   * @throws the system error if the directory cannot be used.
   */
  static async open(options: RollingFileOptions, parts: Parts): Promise<RollingFile> {
    const file = new RollingFile(options, parts);
    await file.#open();
    return file;
  }

  private constructor(options: RollingFileOptions, parts: Parts) {
    this.#options = options;
    this.#report = parts.report;
    this.#nowMs = parts.nowMs;
  }

  async write(lines: string): Promise<void> {
    const nowMs = this.#nowMs();
    if (this.#failing !== null && nowMs < this.#failing.retryMs) {
      this.#failing.lost += lineCount(lines);
      return;
    }
    try {
      await this.#closeIfDeleted(nowMs);
      await this.#append(lines);
      this.#recover();
    } catch (error) {
      this.#fail(error, nowMs, lineCount(lines));
      await this.close();
    }
  }

  writeNow(lines: string): void {
    appendFileSync(this.#path(this.#number), lines, { mode: 0o600 });
  }

  /** Closes the file. The next write opens it again. */
  async close(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    // Nothing can be done about a file that cannot be closed.
    await file?.close().catch(() => undefined);
  }

  /** Closes the file if it has been deleted, because lines written to it would be lost. */
  async #closeIfDeleted(nowMs: number): Promise<void> {
    if (this.#file === null || nowMs < this.#checkMs) return;
    this.#checkMs = nowMs + CHECK_MS;
    if ((await this.#file.stat()).nlink === 0) await this.close();
  }

  async #append(lines: string): Promise<void> {
    const bytes = Buffer.from(this.#isPartial ? `\n${lines}` : lines);
    if (this.#file === null) await this.#open();
    if (this.#bytes > 0 && this.#bytes + bytes.length > this.#options.bytesMax) await this.#roll();
    for (let done = 0; done < bytes.length;) {
      const { bytesWritten } = await this.#file!.write(bytes, done);
      done += bytesWritten;
      this.#bytes += bytesWritten;
      this.#isPartial = done < bytes.length;
    }
  }

  async #open(): Promise<void> {
    await mkdir(this.#options.directory, { recursive: true, mode: 0o700 });
    await this.#switchTo(Math.max(this.#number, (await this.#numbers()).at(-1) ?? 1));
  }

  async #roll(): Promise<void> {
    await this.#switchTo(this.#number + 1);
    for (const number of (await this.#numbers()).slice(0, -this.#options.filesMax))
      await rm(this.#path(number), { force: true });
  }

  async #switchTo(number: number): Promise<void> {
    const file = await open(this.#path(number), "a", 0o600);
    await this.close();
    this.#file = file;
    this.#number = number;
    this.#bytes = (await file.stat()).size;
  }

  #path(number: number): string {
    return join(this.#options.directory, `${this.#options.name}.${number}.log`);
  }

  /** Numbers of the existing files, ascending. */
  async #numbers(): Promise<number[]> {
    const { directory, name } = this.#options;
    const numbers = (await readdir(directory)).flatMap((file) => {
      const number = file.startsWith(`${name}.`)
        ? /^(\d{1,9})\.log$/.exec(file.slice(name.length + 1))?.[1]
        : undefined;
      return number === undefined ? [] : [Number(number)];
    });
    return numbers.sort((a, b) => a - b);
  }

  #fail(error: unknown, nowMs: number, lost: number): void {
    const { directory } = this.#options;
    if (this.#failing === null) {
      const reason = (error as Error).message;
      this.#report(`cannot write the log to ${directory}, lines are lost: ${reason}`);
    }
    this.#failing = { lost: (this.#failing?.lost ?? 0) + lost, retryMs: nowMs + RETRY_MS };
  }

  #recover(): void {
    if (this.#failing === null) return;
    const { lost } = this.#failing;
    this.#failing = null;
    this.#report(`the log is written to ${this.#options.directory} again, ${lost} lines were lost`);
  }
}

function lineCount(lines: string): number {
  return lines.split("\n").length - 1;
}
