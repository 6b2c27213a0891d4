// The seal records where a log ended when it was closed. Without it, missing bytes at the end look like a batch that a crash
// interrupted. It is an empty file with the values in its name, so it is never torn (packages/log/docs/log-file.md, "The seal").
//
// A seal is true only until the next write. Its name ends in `.dlog.new`, like that of every file that a start removes.
import { join } from "node:path";
import { isDisterError } from "@dister/types";
import type { LogContext } from "./log-context.ts";

/** The end of a closed log. */
export interface Seal {
  /** The base index of the last file. */
  readonly baseIndex: number;
  /** The offset at which the records of the last file end. */
  readonly end: number;
  readonly lastIndex: number;
}

const SEAL_NAME = /^closed-(\d+)-(\d+)-(\d+)\.dlog\.new$/;

export function isSeal(name: string): boolean {
  return SEAL_NAME.test(name);
}

/** Seals a log whose records are all durable. On a full disk, the log stays without a seal, as it does after a crash. */
export async function writeSeal({ fileSystem, directory, logger }: LogContext, seal: Seal): Promise<void> {
  const path = join(directory, `closed-${seal.baseIndex}-${seal.end}-${seal.lastIndex}.dlog.new`);
  try {
    (await fileSystem.background.open(path, "create")).close();
    await fileSystem.background.syncDirectory(directory);
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_DISK_FULL")) throw error;
    logger.warn("no disk space to record the end of the closed log", { path });
  }
}

/** Returns undefined if the log is new, or was not closed. */
export function readSeal({ fileSystem, directory }: LogContext): Seal | undefined {
  const match = SEAL_NAME.exec(fileSystem.list(directory).find(isSeal) ?? "");
  if (match === null) return undefined;
  return { baseIndex: Number(match[1]), end: Number(match[2]), lastIndex: Number(match[3]) };
}

/** Removes the seal durably. */
export function removeSeal({ fileSystem, directory }: LogContext): void {
  const names = fileSystem.list(directory).filter(isSeal);
  for (const name of names) fileSystem.remove(join(directory, name));
  if (names.length > 0) fileSystem.syncDirectory(directory);
}
