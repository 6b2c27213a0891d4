import { statSync } from "node:fs";
import { type Clock, DisterError, type Timer, untilTick } from "@dister/types";

/** Interval between checks, in milliseconds. */
const CHECK_MS = 1_000;

/** An open file, identified by device and inode. */
interface Watched {
  readonly path: string;
  file: string;
}

interface FileWatchParts {
  readonly clock: Clock;
  /** True while the node replaces a file itself; {@link FileWatch.renew} must follow. */
  readonly isPaused: () => boolean;
  /** Called once, for the first removed or replaced file. */
  readonly onLost: (error: DisterError) => void;
}

/**
 * Detects the removal or replacement of open files. Writes to such a file succeed, but are lost when the process ends.
 */
export class FileWatch {
  readonly #parts: FileWatchParts;
  readonly #watched: Watched[];
  #timer: Timer | undefined;

  constructor(paths: readonly string[], parts: FileWatchParts) {
    this.#parts = parts;
    this.#watched = paths.map((path) => ({ path, file: fileAt(path) }));
    this.#wait();
  }

  /** Accepts the current files at the paths as the open ones. */
  renew(): void {
    for (const watched of this.#watched) watched.file = fileAt(watched.path);
  }

  close(): void {
    this.#timer?.cancel();
  }

  #wait(): void {
    const { clock } = this.#parts;
    this.#timer = clock.setTimer(untilTick(clock, CHECK_MS), () => this.#check());
  }

  #check(): void {
    const lost = this.#watched.find(({ path, file }) => fileAt(path) !== file);
    if (lost === undefined || this.#parts.isPaused()) return this.#wait();
    const { path } = lost;
    const reason = "removed or replaced";
    const message = `${path} was removed or replaced while in use`;
    this.#parts.onLost(new DisterError("DISTER_ERR_DISK", { operation: "check", path, reason }, { message }));
  }
}

/** Device and inode of a file, or the error code if it does not exist. */
function fileAt(path: string): string {
  try {
    const { dev, ino } = statSync(path, { bigint: true });
    return `${dev}:${ino}`;
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code);
  }
}
