import { MemoryFileSystem, type SeededRng } from "@dister/testing";
import { NO_LOGGER } from "@dister/types";
import { type DiskLog, type LogTuning, openLog } from "../src/index.ts";

export const DIRECTORY = "/log";
const IDENTITY = { group: "test", nodeId: "00000000000000AB", clusterId: "00000000000000C1" };

/** The files of a closed log by name. */
export type Image = ReadonlyMap<string, Uint8Array>;

export function imageOf(fileSystem: MemoryFileSystem): Image {
  const names = fileSystem.list(DIRECTORY).filter((name) => name !== "lock");
  return new Map(names.map((name) => [name, fileSystem.contents(`${DIRECTORY}/${name}`)]));
}

/** A new disk with the files of an image, all of them durable. */
export function diskOf(image: Image): MemoryFileSystem {
  const fileSystem = new MemoryFileSystem();
  fileSystem.makeDirectory(DIRECTORY);
  for (const [name, bytes] of image) {
    const file = fileSystem.open(`${DIRECTORY}/${name}`, "create");
    file.writeAt([bytes], 0);
    file.datasyncNow();
    file.close();
  }
  fileSystem.syncDirectory(DIRECTORY);
  fileSystem.syncDirectory("/");
  return fileSystem;
}

export function openOn(fileSystem: MemoryFileSystem, tuning: Partial<LogTuning>): Promise<DiskLog> {
  return openLog({
    directory: DIRECTORY,
    identity: IDENTITY,
    cacheBytes: 0,
    canRepair: true,
    ...tuning,
    fileSystem,
    logger: NO_LOGGER,
  });
}

/** Draws from a seeded sequence. */
export class Dice {
  readonly rng: SeededRng;

  constructor(rng: SeededRng) {
    this.rng = rng;
  }

  /** An integer, both ends included. */
  between(low: number, high: number): number {
    return low + Math.floor(this.rng.next() * (high - low + 1));
  }

  chance(probability: number): boolean {
    return this.rng.next() < probability;
  }

  of<T>(choices: readonly T[]): T {
    return choices[this.between(0, choices.length - 1)]!;
  }
}
