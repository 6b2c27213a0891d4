// The start mark records where a log begins. Without it, a deleted first file looks like a compaction. Like the seal, it is an
// empty file with the value in its name (packages/log/docs/log-file.md, "The start mark").
//
// Its name ends in `.dlog.new`. Release 0.6.0, which compacts without moving the mark, therefore removes it when it opens the log.
import { join } from "node:path";
import { isDisterError } from "@dister/types";
import type { LogContext } from "./log-context.ts";

const START_MARK_NAME = /^first-(\d+)\.dlog\.new$/;

export function isStartMark(name: string): boolean {
  return START_MARK_NAME.test(name);
}

/** Returns the base index of a file that the log must have, or undefined if the log has no mark. */
export function readStartMark({ fileSystem, directory }: LogContext): number | undefined {
  const match = START_MARK_NAME.exec(fileSystem.list(directory).find(isStartMark) ?? "");
  return match === null ? undefined : Number(match[1]);
}

/** The mark of an open log. A log with `canRepair` has none, because its caller knows which entries it needs. */
export class StartMark {
  readonly #context: LogContext;
  /** The value on disk; undefined without a mark. */
  #baseIndex: number | undefined;

  private constructor(context: LogContext) {
    this.#context = context;
    this.#baseIndex = readStartMark(context);
  }

  /** Marks the first file of a recovered log, or removes the mark of a log with `canRepair`. */
  static async open(context: LogContext, baseIndex: number): Promise<StartMark> {
    const mark = new StartMark(context);
    if (context.canRepair) await mark.#remove();
    else await mark.moveTo(baseIndex);
    return mark;
  }

  /** Marks a file durably. Call it before the earlier files are removed. On a full disk, the log goes on without a mark. */
  async moveTo(baseIndex: number): Promise<void> {
    const { fileSystem, directory, canRepair, logger } = this.#context;
    if (canRepair || baseIndex === this.#baseIndex) return;
    const path = this.#pathOf(baseIndex);
    try {
      if (this.#baseIndex === undefined) (await fileSystem.background.open(path, "create")).close();
      else await fileSystem.background.rename(this.#pathOf(this.#baseIndex), path);
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_DISK_FULL")) throw error;
      logger.warn("no disk space to record the start of the log", { path });
      return await this.#remove();
    }
    this.#baseIndex = baseIndex;
    await fileSystem.background.syncDirectory(directory);
  }

  async #remove(): Promise<void> {
    if (this.#baseIndex === undefined) return;
    const { fileSystem, directory } = this.#context;
    await fileSystem.background.remove(this.#pathOf(this.#baseIndex));
    this.#baseIndex = undefined;
    await fileSystem.background.syncDirectory(directory);
  }

  #pathOf(baseIndex: number): string {
    return join(this.#context.directory, `first-${baseIndex}.dlog.new`);
  }
}
