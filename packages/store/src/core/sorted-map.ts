import { compareText } from "@dister/model";
import { RowMap, type Rows } from "./row-map.ts";

/** Values in a block; a larger one is divided. In a single list, releasing 100,000 locks would move gigabytes. */
const BLOCK_MAX = 512;

/** Values by name, sorted by the UTF-8 bytes of the names. */
export class SortedMap<Value extends { readonly name: string }> {
  readonly #byName = new RowMap<string, Value>();
  /** All values in order. A block is empty only if it is the only one. */
  readonly #blocks: Value[][] = [[]];

  get size(): number {
    return this.#byName.size;
  }

  /** For checkpoints and digests. */
  get rows(): Rows<Value> {
    return this.#byName;
  }

  get(name: string): Value | undefined {
    return this.#byName.get(name);
  }

  set(value: Value): void {
    const { at, block, position } = this.#find(value.name);
    block.splice(position, this.#byName.has(value.name) ? 1 : 0, value);
    this.#byName.set(value.name, value);
    if (block.length > BLOCK_MAX) this.#blocks.splice(at + 1, 0, block.splice(BLOCK_MAX / 2));
  }

  delete(name: string): void {
    if (!this.#byName.delete(name)) return;
    const { at, block, position } = this.#find(name);
    block.splice(position, 1);
    if (block.length === 0 && this.#blocks.length > 1) this.#blocks.splice(at, 1);
  }

  /** Later changes do not affect the result. */
  values(): Value[] {
    const values: Value[] = [];
    for (const block of this.#blocks) values.push(...block);
    return values;
  }

  #find(name: string): { at: number; block: Value[]; position: number } {
    const at = lowerBound(name, this.#blocks.length - 1, (one) => this.#blocks[one]!.at(-1)!.name);
    const block = this.#blocks[at]!;
    return { at, block, position: lowerBound(name, block.length, (one) => block[one]!.name) };
  }
}

/** Returns the position of the first of `count` sorted names that is not before this one. */
function lowerBound(name: string, count: number, nameAt: (position: number) => string): number {
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareText(nameAt(middle), name) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
