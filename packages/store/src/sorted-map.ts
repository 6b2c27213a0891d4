import { compareText } from "@dister/types";

/** Number of hash tables: a single one stops the event loop for 80 ms when it grows to a million names. */
const SHARDS = 64;
/** Names in a block; a larger one is divided. */
const BLOCK_MAX = 512;
/** Characters at the end of a name that select its hash table. */
const HASHED_CHARS = 16;

/** A consistent iteration over all values while they change. */
interface Frozen<Value> {
  /** Number of the next hash table. */
  next: number;
  /** Values of the tables that have changed before the iteration reached them. */
  readonly copies: Map<number, Value[]>;
}

/**
 * Values by name, sorted by the UTF-8 bytes of the names. Changing the value of a known name only needs its hash table,
 * which is ten times as fast as a search tree with 100,000 names.
 */
export class SortedMap<Value> {
  readonly #shards = Array.from({ length: SHARDS }, () => new Map<string, Value>());
  /** All names in order. Only the first block can be empty. */
  readonly #blocks: string[][] = [[]];
  #size = 0;
  #frozen: Frozen<Value> | undefined;

  get size(): number {
    return this.#size;
  }

  get(name: string): Value | undefined {
    return this.#shards[shardOf(name)]!.get(name);
  }

  set(name: string, value: Value): void {
    const shard = this.#shardToChange(name);
    const { size } = shard;
    shard.set(name, value);
    if (shard.size === size) return;
    this.#size++;
    this.#insert(name);
  }

  delete(name: string): boolean {
    if (!this.#shardToChange(name).delete(name)) return false;
    this.#size--;
    const at = this.#blockOf(name);
    const block = this.#blocks[at]!;
    block.splice(lowerBound(block, name), 1);
    if (block.length === 0 && this.#blocks.length > 1) this.#blocks.splice(at, 1);
    return true;
  }

  values(): Value[] {
    const values: Value[] = [];
    for (const block of this.#blocks) for (const name of block) values.push(this.get(name)!);
    return values;
  }

  /**
   * Iterates over the current values in any order; later changes do not affect it. Ends an earlier iteration that is not
   * complete.
   */
  frozen(): Generator<Value> {
    const frozen: Frozen<Value> = { next: 0, copies: new Map() };
    this.#frozen = frozen;
    return this.#iterate(frozen);
  }

  *#iterate(frozen: Frozen<Value>): Generator<Value> {
    while (frozen === this.#frozen && frozen.next < SHARDS) {
      const at = frozen.next++;
      yield* frozen.copies.get(at) ?? [...this.#shards[at]!.values()];
      frozen.copies.delete(at);
    }
  }

  #shardToChange(name: string): Map<string, Value> {
    const at = shardOf(name);
    const shard = this.#shards[at]!;
    const frozen = this.#frozen;
    if (frozen !== undefined && at >= frozen.next && !frozen.copies.has(at)) frozen.copies.set(at, [...shard.values()]);
    return shard;
  }

  #insert(name: string): void {
    const at = this.#blockOf(name);
    const block = this.#blocks[at]!;
    if (block.length === 0 || compareText(block.at(-1)!, name) < 0) block.push(name);
    else block.splice(lowerBound(block, name), 0, name);
    if (block.length <= BLOCK_MAX) return;
    const isLast = at === this.#blocks.length - 1;
    this.#blocks.splice(at + 1, 0, block.splice(isLast ? BLOCK_MAX : BLOCK_MAX / 2));
  }

  /** Returns the last block whose first name is not after this one, or the first block. */
  #blockOf(name: string): number {
    let [low, high] = [0, this.#blocks.length - 1];
    // Names are loaded in order.
    if (high > 0 && compareText(this.#blocks[high]![0]!, name) <= 0) return high;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (compareText(this.#blocks[middle]![0]!, name) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/** Returns the position of the first name that is not before this one. */
function lowerBound(block: readonly string[], name: string): number {
  let [low, high] = [0, block.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareText(block[middle]!, name) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

function shardOf(name: string): number {
  let hash = name.length;
  for (let at = Math.max(0, name.length - HASHED_CHARS); at < name.length; at++) {
    hash = (hash * 31 + name.charCodeAt(at)) | 0;
  }
  return (hash ^ (hash >>> 16)) & (SHARDS - 1);
}
