import { compareText } from "@dister/model/collections";
import type { KvRecord, StateReader } from "@dister/types";
import { checkInteger, checkNumber, checkObject, checkString } from "@dister/types/internal/arguments";
import { messageBytes } from "../core/ledger.ts";
import type { KeyBlock } from "./key-block.ts";
import { type KeyRange, listedRanges } from "./key-range.ts";

/** Selects a page of keys. Without `after`, it is the first page. */
export interface PageQuery {
  readonly prefix: string;
  readonly after?: string | undefined;
  readonly limit: number;
  readonly bytesMax?: number;
}

/** Reads keys from consecutive blocks. */
export class KeyView implements Pick<StateReader, "kvPage"> {
  /** The blocks, sorted by key. There is always at least one. */
  readonly blocks: KeyBlock[];
  /** The lower bound (`from`) of each block, copied here so that a search need not touch the blocks. */
  protected readonly bounds: string[];
  /**
   * The index of the block that the last search found. It is tried first, because a put reads its key before writing, and large
   * writes are often sorted.
   */
  #recent = 0;

  constructor(blocks: KeyBlock[], bounds: string[]) {
    this.blocks = blocks;
    this.bounds = bounds;
  }

  get(key: string): KvRecord | undefined {
    const block = this.blocks[this.blockOf(key)]!;
    const found = block.find(key);
    return found < 0 ? undefined : block.record(found, key);
  }

  /** Iterates over the records of a range in order. Do not change the table meanwhile. */
  *range(range: KeyRange): Generator<KvRecord> {
    for (const { block, start, end } of this.#parts(range)) yield* block.records(start, end);
  }

  keys(range: KeyRange): string[] {
    const keys: string[] = [];
    for (const { block, start, end } of this.#parts(range)) {
      for (let position = start; position < end; position++) keys.push(block.key(position));
    }
    return keys;
  }

  /** Counts the keys in a range. Stops early, and returns `enough + 1`, if there are more than `enough`. */
  count(range: KeyRange, enough: number): number {
    let count = 0;
    for (const { start, end } of this.#parts(range)) {
      count += end - start;
      if (count > enough) return enough + 1;
    }
    return count;
  }

  /** Counts the keys that a listing of a prefix has. The count is exact only up to `enough`. */
  countListed(prefix: string, enough: number): number {
    return listedRanges(prefix, "").reduce((sum, range) => sum + this.count(range, enough), 0);
  }

  kvPage(query: PageQuery): KvRecord[] {
    checkObject("query", query);
    const { prefix, after = "", limit, bytesMax = Number.POSITIVE_INFINITY } = query;
    checkString("prefix", prefix, 0);
    checkString("after", after, 0);
    checkInteger("limit", limit);
    checkNumber("bytesMax", bytesMax, 0, Number.POSITIVE_INFINITY);
    const page: KvRecord[] = [];
    let bytes = 0;
    if (limit === 0) return page;
    for (const range of listedRanges(prefix, after)) {
      for (const record of this.range(range)) {
        page.push(record);
        if (query.bytesMax !== undefined) {
          bytes += Buffer.byteLength(record.key) + Buffer.byteLength(record.value) + messageBytes(record.message);
        }
        if (page.length === limit || bytes >= bytesMax) return page;
      }
    }
    return page;
  }

  /** Highest modify index in a range; 0 without keys. */
  modifyIndex(range: KeyRange): number {
    let highest = 0;
    for (const { block, start, end } of this.#parts(range)) {
      for (let position = start; position < end; position++) highest = Math.max(highest, block.modifyIndex(position));
    }
    return highest;
  }

  /** Iterates over the blocks of a range, with the positions that belong to it. */
  *#parts({ from, exclusive, to }: KeyRange): Generator<{ block: KeyBlock; start: number; end: number }> {
    const first = this.blockOf(from);
    const last = to === undefined ? this.blocks.length - 1 : this.blockOf(to);
    for (let at = first; at <= last; at++) {
      const block = this.blocks[at]!;
      const start = at === first ? boundOf(block.find(from), exclusive) : 0;
      const end = at === last && to !== undefined ? boundOf(block.find(to), false) : block.count;
      if (start < end) yield { block, start, end };
    }
  }

  /** Returns the last block that does not start after a key. */
  protected blockOf(key: string): number {
    const { bounds } = this;
    let low = 0;
    let high = bounds.length - 1;
    const recent = Math.min(this.#recent, high);
    if (compareText(bounds[recent]!, key) <= 0 && (recent === high || compareText(bounds[recent + 1]!, key) > 0)) {
      return recent;
    }
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (compareText(bounds[middle]!, key) <= 0) low = middle;
      else high = middle - 1;
    }
    this.#recent = low;
    return low;
  }
}

function boundOf(found: number, isAfter: boolean): number {
  return found < 0 ? ~found : found + Number(isAfter);
}
