/** The most values in a block; a larger block is split. With a single array, removing 100,000 values would move gigabytes. */
const BLOCK_MAX = 256;

/** A sorted set of values. It is stored in blocks, so that an insertion or a deletion moves only the values of one block. */
export class SortedList<Value> {
  readonly #compare: (a: Value, b: Value) => number;
  /** The values in order, split into blocks. A block is empty only if it is the only block. */
  readonly #blocks: Value[][] = [[]];
  /** The blocks that `frozen` has handed out. Each is copied before its next change. */
  #shared: ReadonlySet<Value[]> | undefined;

  constructor(compare: (a: Value, b: Value) => number) {
    this.#compare = compare;
  }

  get first(): Value | undefined {
    return this.#blocks[0]![0];
  }

  /** Adds a value, or replaces the one that compares as equal. */
  set(value: Value): void {
    const { at, position, isPresent } = this.#find(value);
    const block = this.#writable(at);
    block.splice(position, Number(isPresent), value);
    if (block.length > BLOCK_MAX) this.#blocks.splice(at + 1, 0, block.splice(BLOCK_MAX / 2));
  }

  delete(value: Value): void {
    const { at, position, isPresent } = this.#find(value);
    if (!isPresent) return;
    const block = this.#writable(at);
    block.splice(position, 1);
    if (block.length === 0 && this.#blocks.length > 1) this.#blocks.splice(at, 1);
  }

  /** Returns the values in blocks that later changes do not affect. Nothing is copied until a block changes. */
  frozen(): readonly (readonly Value[])[] {
    this.#shared = new Set(this.#blocks);
    return [...this.#blocks];
  }

  /** Returns a copy of the values, in order. */
  values(): Value[] {
    return joinBlocks(this.#blocks);
  }

  *[Symbol.iterator](): Generator<Value> {
    for (const block of this.#blocks) yield* block;
  }

  /** Iterates from the first value that is not before `start`. The list must not change in the meantime. */
  *from(start: Value): Generator<Value> {
    const { at, position } = this.#find(start);
    yield* this.#blocks[at]!.slice(position);
    for (let next = at + 1; next < this.#blocks.length; next++) yield* this.#blocks[next]!;
  }

  #writable(at: number): Value[] {
    if (this.#shared?.has(this.#blocks[at]!)) this.#blocks[at] = [...this.#blocks[at]!];
    return this.#blocks[at]!;
  }

  #find(value: Value): { at: number; position: number; isPresent: boolean } {
    const isBefore = (other: Value): boolean => this.#compare(other, value) < 0;
    const at = lowerBound(this.#blocks.length - 1, (one) => isBefore(this.#blocks[one]!.at(-1)!));
    const block = this.#blocks[at]!;
    const position = lowerBound(block.length, (one) => isBefore(block[one]!));
    const found = block[position];
    return { at, position, isPresent: found !== undefined && this.#compare(found, value) === 0 };
  }
}

/** Concatenates blocks. This is many times faster than `flat`. */
export function joinBlocks<Value>(blocks: readonly (readonly Value[])[]): Value[] {
  return ([] as Value[]).concat(...blocks);
}

/** Returns the first of `count` positions that is not before the searched one. */
function lowerBound(count: number, isBefore: (position: number) => boolean): number {
  let low = 0;
  let high = count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
