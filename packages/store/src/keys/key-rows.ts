import { crc32 } from "node:zlib";
import { BytesError } from "../codec/bytes.ts";
import { bytesIn, type ReadRows, type RowChange } from "../core/table.ts";
import { KeyBlock } from "./key-block.ts";

// The database stores keys as whole blocks, and their large values in a second table. See packages/store/docs/database.md.
export const BLOCK_TABLE = "key_block";
export const LARGE_VALUE_TABLE = "large_value";

/**
 * A block as it is read from the database. Its large values are read separately, because they can add up to a hundred megabytes.
 */
export interface SavedBlock {
  readonly block: KeyBlock;
  /** Reads the next large value. It must be called once for each large value of the block, in order. */
  readonly readLargeValue: (key: string) => string;
}

/** Returns the row changes that save changed blocks and large values. An empty block or a null value deletes its row. */
export function* blockChanges(
  blocks: ReadonlyMap<string, KeyBlock>,
  largeValues: ReadonlyMap<string, string | null>,
): Generator<RowChange> {
  for (const [from, block] of blocks) yield [BLOCK_TABLE, from, block.count > 0 ? block.bytes : null];
  for (const [key, value] of largeValues) yield [LARGE_VALUE_TABLE, key, value];
}

/** Reads the blocks of key records from the database, sorted by key. @throws BytesError if the rows are invalid. */
export function* savedBlocks(read: ReadRows): Generator<SavedBlock> {
  const values = read(LARGE_VALUE_TABLE);
  const readLargeValue = (key: string): string => {
    const next = values.next();
    if (next.done || next.value[0] !== key) throw new BytesError("a key has no value");
    return String(next.value[1]);
  };
  try {
    for (const [from, cell] of read(BLOCK_TABLE)) {
      yield { block: new KeyBlock(String(from), bytesIn(cell)), readLargeValue };
    }
    if (!values.next().done) throw new BytesError("a value has no key");
  } finally {
    values.return(undefined);
  }
}

/** As `Table.allRows`. */
export function* blockRows(blocks: readonly KeyBlock[]): Generator<RowChange> {
  for (const block of blocks) {
    if (block.count > 0) yield [BLOCK_TABLE, block.from, block.bytes];
    for (let position = 0; position < block.count; position++) {
      const value = block.largeValue(position);
      if (value !== undefined) yield [LARGE_VALUE_TABLE, block.key(position), value];
    }
  }
}

/**
 * Implements `Table.checksums` for keys. One running checksum covers all blocks, because members divide the same keys into
 * different blocks. The zeros that are yielded before the result only let the caller pause.
 */
export function* blockChecksums(blocks: readonly KeyBlock[]): Generator<number> {
  let ofRecords = 0;
  let ofLargeValues = 0;
  for (const block of blocks) {
    if (block.count > 0) ofRecords = crc32(block.bytes, ofRecords);
    yield 0;
    for (let position = 0; position < block.count; position++) {
      const value = block.largeValue(position);
      if (value === undefined) continue;
      ofLargeValues = crc32(value, ofLargeValues);
      yield 0;
    }
  }
  yield ofRecords + ofLargeValues;
}
