import { stat, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, Timer } from "@dister/types";

const RUNNING_NAME = "running";
/** Well below the ten seconds from which the time without a leader is an outage. */
const TOUCH_MS = 2_000;

/**
 * An empty file whose time of modification says when a member has last run, also after a crash.
 * If it cannot be written, a quick restart only counts as a long one, so errors are ignored.
 */
export class RunningFile {
  /** For how long the member was down before this start, in milliseconds. Undefined at its first start. */
  readonly downMs: number | undefined;
  readonly #path: string;
  readonly #clock: Clock;
  #timer: Timer | undefined;
  #touching = Promise.resolve();
  #isClosed = false;

  private constructor(path: string, clock: Clock, lastMs: number | undefined) {
    this.#path = path;
    this.#clock = clock;
    this.downMs = lastMs === undefined ? undefined : clock.wallMs() - lastMs;
  }

  /** @param directory - the data directory. */
  static async open(directory: string, clock: Clock): Promise<RunningFile> {
    const path = join(directory, RUNNING_NAME);
    const last = await stat(path).catch(() => undefined);
    return new RunningFile(path, clock, last?.mtimeMs);
  }

  /** Plans the next touch. Even the first one waits, so that a start that fails leaves the directory as it was. */
  start(): void {
    if (this.#isClosed) return;
    this.#timer = this.#clock.setTimer(TOUCH_MS, () => {
      this.#touching = this.#touch().then(() => this.start());
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    return this.#touching;
  }

  async #touch(): Promise<void> {
    const now = new Date(this.#clock.wallMs());
    await utimes(this.#path, now, now)
      .catch(() => writeFile(this.#path, "", { mode: 0o600 }))
      .catch(() => undefined);
  }
}
