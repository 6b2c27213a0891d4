/** Where log lines go. */
export interface Output {
  /** Appends complete lines without blocking the event loop; one call at a time. Never rejects. */
  write(lines: string): Promise<void>;
  /** Writes like `write`, but blocks. It is for the end of the process. @throws the system error. */
  writeNow(lines: string): void;
}

/**
 * Maximum number of characters that wait for one output. Further lines are dropped, so that a blocked disk cannot exhaust the
 * memory.
 */
export const PENDING_CHARS_MAX: number = 16 * 1024 * 1024;

/** Passes lines to their outputs, one write at a time, so that a blocked disk occupies only one thread. */
export class LogQueue {
  readonly #report: (text: string) => void;
  readonly #pending = new Map<Output, string>();
  #lost = 0;
  #running: Promise<void> | undefined;

  /** @param report - receives the number of lost lines when the outputs work again. */
  constructor(report: (text: string) => void) {
    this.#report = report;
  }

  /** Queues a line. The lines of one turn of the event loop are written together. */
  add(output: Output, line: string): void {
    const lines = this.#pending.get(output) ?? "";
    if (lines.length >= PENDING_CHARS_MAX) this.#lost++;
    else this.#pending.set(output, lines + line);
    this.#running ??= this.#work();
  }

  /** Resolves when all lines are written. */
  async flush(): Promise<void> {
    await this.#running;
  }

  /** Writes the waiting lines synchronously. It is called at exit, because the last lines before a crash explain that crash. */
  flushNow(): void {
    for (const [output, lines] of this.#pending) {
      try {
        output.writeNow(lines);
      } catch {
        // Ignore the error, because throwing at exit would change the exit code.
      }
    }
    this.#pending.clear();
  }

  async #work(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    // The iteration also visits the outputs that get lines meanwhile.
    for (const [output, lines] of this.#pending) {
      this.#pending.delete(output);
      await output.write(lines);
      if (this.#lost > 0) this.#report(`the log output was blocked, so ${this.#lost} lines were lost`);
      this.#lost = 0;
    }
    this.#running = undefined;
  }
}
