import { MemoryFileSystem } from "@dister/testing";
import { isDisterError, NO_LOGGER } from "@dister/types";
import { expect } from "vitest";
import { isSeal } from "../src/files/seal.ts";
import { type DiskLog, type LogOptions, openLog } from "../src/index.ts";
import { fileNameOf } from "../src/internal.ts";

export const IDENTITY = { group: "test", nodeId: "00000000000000AB", clusterId: "00000000000000C1" };
/** Start of the data area with ten entries per file, and end of the first records of such a file. */
export const DATA_OFFSET = 4096;
export const FIRST_RECORDS_END = DATA_OFFSET + 64 + 80 + 4 + 64 + 32;

/** A log in `/log` of a file system in memory. Defaults: ten entries per file, no cache. */
export class LogLab {
  readonly fileSystem = new MemoryFileSystem();

  open(options: Partial<LogOptions> = {}): Promise<DiskLog> {
    return openLog({
      directory: "/log",
      identity: IDENTITY,
      entriesPerFile: 10,
      preallocateBytes: 8192,
      cacheBytes: 0,
      canRepair: true,
      ...options,
      fileSystem: this.fileSystem,
      logger: NO_LOGGER,
    });
  }

  /** Opens a log, runs a function, and leaves the directory as a crash after the last sync would: without a seal. */
  async with<T>(run: (log: DiskLog) => Promise<T> | T, options?: Partial<LogOptions>): Promise<T> {
    const log = await this.open(options);
    try {
      return await run(log);
    } finally {
      await log.close();
      for (const name of this.fileSystem.list("/log").filter(isSeal)) this.fileSystem.remove(`/log/${name}`);
      this.fileSystem.syncDirectory("/log");
    }
  }

  path(baseIndex = 1): string {
    return `/log/${fileNameOf(baseIndex)}`;
  }

  bytes(baseIndex?: number): Buffer {
    return Buffer.from(this.fileSystem.contents(this.path(baseIndex)));
  }

  damage(offset: number, bytes: Uint8Array, baseIndex?: number): void {
    this.fileSystem.damage(this.path(baseIndex), offset, bytes);
  }

  /** Flips one bit of every byte in a range. */
  flip(offset: number, length: number, baseIndex?: number): void {
    const bytes = this.bytes(baseIndex).subarray(offset, offset + length);
    this.damage(
      offset,
      bytes.map((byte) => byte ^ 1),
      baseIndex,
    );
  }

  zero(offset: number, length: number, baseIndex?: number): void {
    this.damage(offset, new Uint8Array(length), baseIndex);
  }

  /** Offset of a record, according to the item of a slot. */
  startOf(slot: number, baseIndex?: number): number {
    const item = this.bytes(baseIndex).subarray(slot * 10, slot * 10 + 10);
    return Number((BigInt(`0x${item.toString("hex")}`) >> 23n) & (2n ** 43n - 1n));
  }

  item(slot: number, baseIndex?: number): string {
    return this.bytes(baseIndex).toString("hex", slot * 10, slot * 10 + 10);
  }

  /** Expects that a start rejects the log as damaged and changes nothing on disk. */
  async expectCorrupt(
    reason: string,
    where?: { baseIndex?: number; offset?: number },
    options?: Partial<LogOptions>,
  ): Promise<void> {
    const names = this.fileSystem.list("/log");
    const before = names.map((name) => this.fileSystem.contents(`/log/${name}`));
    const error = await this.open(options).then(
      () => undefined,
      (refusal: unknown) => refusal,
    );
    expect(isDisterError(error, "DISTER_ERR_LOG_CORRUPT"), `expected a damaged log, got ${String(error)}`).toBe(true);
    expect(String(error)).toContain(reason);
    if (isDisterError(error) && where !== undefined) {
      expect(error.details["file"]).toBe(this.path(where.baseIndex));
      if (where.offset !== undefined) expect(error.details["offset"]).toBe(where.offset);
    }
    expect(this.fileSystem.list("/log")).toEqual(names);
    expect(names.map((name) => this.fileSystem.contents(`/log/${name}`))).toEqual(before);
  }

  /**
   * Expects that a start truncates the log after `lastIndex`, marks it up to `index`, and backs up the changed file, and that
   * the next start changes nothing. Before and after that, a start without `canRepair` must be refused.
   */
  async expectTruncated(
    reason: string,
    expected: { lastIndex: number; index: number; baseIndex?: number; offset?: number },
  ): Promise<void> {
    const { lastIndex, index, baseIndex, offset } = expected;
    const before = this.bytes(baseIndex);
    await this.expectCorrupt("canRepair: true", undefined, { canRepair: false });
    await this.with((log) => {
      const { damage } = log.recovery;
      expect(damage).toContain(reason);
      expect(damage).toContain(
        offset === undefined ? this.path(baseIndex) : `${this.path(baseIndex)} at byte ${offset}`,
      );
      expect([log.lastIndex(), log.repairPoint()]).toEqual([lastIndex, { index, term: log.hardState().term }]);
    });
    expect(Buffer.compare(this.fileSystem.contents(`${this.path(baseIndex)}.damaged`), before)).toBe(0);
    await this.expectCorrupt(`Entries up to ${index} may be lost`, undefined, { canRepair: false });
    await this.with((log) => {
      expect(log.recovery).toMatchObject({ tornBytes: 0, itemsRebuilt: 0 });
      expect([log.recovery.damage, log.lastIndex(), log.repairPoint().index]).toEqual([undefined, lastIndex, index]);
    });
  }
}

export async function codeOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
  } catch (error) {
    return isDisterError(error) ? error.code : String(error);
  }
  return "resolved";
}
