import { stat } from "node:fs/promises";
import { type Clock, DisterError, type Timer } from "@dister/types";
import { untilTick } from "@dister/types/internal/timers";

/** Interval between checks, in milliseconds. */
const CHECK_MS = 1_000;

interface FileWatchParts {
  readonly clock: Clock;
  /** Returns a number that changes whenever the node itself replaces a file; undefined while it is doing so. */
  readonly version: () => number | undefined;
  /** Called once, for the first removed or replaced file. */
  readonly onLost: (error: DisterError) => void;
}

/**
 * Detects the removal or replacement of open files. Writes to such a file succeed, but are lost when the process ends.
 */
export class FileWatch {
  readonly #parts: FileWatchParts;
  readonly #paths: readonly string[];
  /**
   * The device and inode of each watched file, as first seen at this `version`. A different file at the same path means that the
   * open file was removed or replaced.
   */
  #known: { readonly version: number; readonly files: readonly string[] } | undefined;
  #timer: Timer | undefined;
  #isClosed = false;

  /** Starts watching. The files that are at the paths now are taken to be the open files. */
  static async start(paths: readonly string[], parts: FileWatchParts): Promise<FileWatch> {
    const watch = new FileWatch(paths, parts);
    await watch.#check();
    return watch;
  }

  private constructor(paths: readonly string[], parts: FileWatchParts) {
    this.#parts = parts;
    this.#paths = paths;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #check(): Promise<void> {
    const { clock, onLost } = this.#parts;
    const path = await this.#findLost();
    if (this.#isClosed) return;
    if (path === undefined) {
      this.#timer = clock.setTimer(untilTick(clock, CHECK_MS), () => void this.#check());
      return;
    }
    const reason = "removed or replaced";
    const message = `${path} was removed or replaced while in use`;
    onLost(new DisterError("DISTER_ERR_DISK", { operation: "check", path, reason }, { message }));
  }

  async #findLost(): Promise<string | undefined> {
    const version = this.#parts.version();
    // On Windows, `stat` opens the file for a moment, and a rename onto an open file fails. So a replacement ends the check at once.
    if (version === undefined) return undefined;
    const files: string[] = [];
    // Check the files one after the other, so that a blocked disk occupies only one thread.
    for (const path of this.#paths) {
      files.push(await fileAt(path));
      if (version !== this.#parts.version()) return undefined;
    }
    const known = this.#known?.version === version ? this.#known : { version, files };
    this.#known = known;
    return this.#paths.find((_, at) => files[at] !== known.files[at]);
  }
}

/** Device and inode of a file, or the error code if it does not exist. */
function fileAt(path: string): Promise<string> {
  return stat(path, { bigint: true }).then(
    ({ dev, ino }) => `${dev}:${ino}`,
    ({ code }: NodeJS.ErrnoException) => String(code),
  );
}
