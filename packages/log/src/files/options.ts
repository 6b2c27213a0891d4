import { checkInteger } from "@dister/types/internal/arguments";
import { dataOffsetOf } from "../format/file-header.ts";
import { ITEM_LENGTH_MAX, ITEM_START_MAX } from "../format/item.ts";

const MIB = 1024 * 1024;

/** Tuning of a log; the defaults are {@link LOG_DEFAULTS}. */
export interface LogTuning {
  /**
   * Entries per file, 1 to 10,000,000; default 1,000,000. It is recorded in each file, so it may change between two starts.
   * Compaction only removes complete files: small values create many files, large values delay compaction.
   */
  readonly entriesPerFile: number;
  /** A new file starts when the data area would exceed this size, unless the file has no entry yet; default 32 MiB. */
  readonly fileBytesMax: number;
  /**
   * Bytes of zeros written ahead of the records, 0 to 1 GiB; default 4 MiB. Low values slow syncs down, high values waste disk
   * space.
   */
  readonly preallocateBytes: number;
  /** Approximate memory for recent entries, 0 to 64 GiB; default 8 MiB. */
  readonly cacheBytes: number;
  /** Number of older files that stay open for reading, 1 to 10,000; default 16. */
  readonly openFilesMax: number;
}

/** Defaults of {@link LogTuning}. */
export const LOG_DEFAULTS: LogTuning = Object.freeze({
  entriesPerFile: 1_000_000,
  fileBytesMax: 32 * MIB,
  preallocateBytes: 4 * MIB,
  cacheBytes: 8 * MIB,
  openFilesMax: 16,
});

const RANGES: Readonly<Record<keyof LogTuning, readonly [number, number]>> = {
  entriesPerFile: [1, 10_000_000],
  // The last record may start right before this limit, and its start must still fit into 43 bits.
  fileBytesMax: [1, ITEM_START_MAX - ITEM_LENGTH_MAX - dataOffsetOf(10_000_000)],
  preallocateBytes: [0, 1024 * MIB],
  cacheBytes: [0, 64 * 1024 * MIB],
  openFilesMax: [1, 10_000],
};

/** Adds the defaults to the tuning options of a log. @throws DisterError `DISTER_ERR_INVALID` for a value out of range. */
export function tuningOf(given: { readonly [K in keyof LogTuning]?: LogTuning[K] | undefined }): LogTuning {
  const tuning = { ...LOG_DEFAULTS };
  for (const name of Object.keys(LOG_DEFAULTS) as (keyof LogTuning)[]) {
    const got = given[name] === undefined ? LOG_DEFAULTS[name] : given[name];
    checkInteger(`options.${name}`, got, ...RANGES[name]);
    Object.assign(tuning, { [name]: got });
  }
  return tuning;
}
