import type { Clock } from "@dister/types";

/** A writer is busy if its writes take this long within one window: about thirty writes a second, or fewer on a slow disk. */
const BUSY_MS = 250;
const WINDOW_MS = 10_000;
/** The thread ends when the writer has not been busy for this long. */
const IDLE_MS = 30_000;

interface Thread {
  /** False while the thread starts, and if it could not start. */
  readonly isReady: boolean;
  close(): Promise<void>;
}

/**
 * Keeps a thread only while a writer is busy, because the thread needs about 8 MiB, and most logs get few writes. No write waits
 * for the thread to start.
 */
export class ThreadOnDemand<T extends Thread> {
  readonly #start: () => T;
  readonly #clock: Pick<Clock, "nowMs">;
  #thread: T | undefined;
  #ending: NodeJS.Timeout | undefined;
  #isWriting = false;
  #windowStartMs = Number.NEGATIVE_INFINITY;
  #writingMs = 0;

  constructor(start: () => T, clock: Pick<Clock, "nowMs">) {
    this.#start = start;
    this.#clock = clock;
  }

  /** Runs a write, which gets the thread if one is ready. One call at a time. */
  async use(write: (thread: T | undefined) => Promise<void>): Promise<void> {
    const startMs = this.#clock.nowMs();
    this.#isWriting = true;
    try {
      await write(this.#thread?.isReady ? this.#thread : undefined);
    } finally {
      this.#isWriting = false;
    }
    this.#count(startMs, this.#clock.nowMs());
  }

  /** Ends the thread. No write may be pending. */
  async close(): Promise<void> {
    const thread = this.#thread;
    clearTimeout(this.#ending);
    this.#thread = undefined;
    await thread?.close();
  }

  #count(startMs: number, endMs: number): void {
    if (startMs - this.#windowStartMs > WINDOW_MS) {
      this.#windowStartMs = startMs;
      this.#writingMs = 0;
    }
    this.#writingMs += endMs - startMs;
    if (this.#writingMs < BUSY_MS) return;
    this.#windowStartMs = Number.NEGATIVE_INFINITY;
    this.#thread ??= this.#start();
    this.#endLater();
  }

  #endLater(): void {
    clearTimeout(this.#ending);
    this.#ending = setTimeout(() => (this.#isWriting ? this.#endLater() : void this.close()), IDLE_MS).unref();
  }
}
