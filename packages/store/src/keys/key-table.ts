import { compareText } from "@dister/model/collections";
import { isReservedKey } from "@dister/model/keys";
import type { KvRecord } from "@dister/types";
import { textBytes } from "../core/ledger.ts";
import type { RowChange } from "../core/table.ts";
import { BlockOwners } from "./block-owners.ts";
import { KeyBlock } from "./key-block.ts";
import type { KeyRange } from "./key-range.ts";
import { blockChanges, type SavedBlock } from "./key-rows.ts";
import { KeyView } from "./key-view.ts";
import { Listings } from "./listings.ts";

/**
 * Stores all keys, sorted by their UTF-8 bytes, in blocks outside of the JavaScript heap. The garbage collector does not visit
 * the blocks, and checkpoints and restarts copy them without decoding them.
 *
 * The first block starts at the empty key, and is the only block that can be empty. A block that a reader may hold is never
 * modified: it is copied first.
 */
export class KeyTable extends KeyView {
  readonly owners = new BlockOwners();
  readonly #listings = new Listings();
  /** The blocks that changed since the last checkpoint, by their lower bound. An empty block means that its row is deleted. */
  #changedBlocks = new Map<string, KeyBlock>();
  /** The large values that changed since the last checkpoint, by key. Null means that the value is deleted. */
  #changedValues = new Map<string, string | null>();
  /** Increases whenever blocks are handed to a reader. A block of an earlier generation is copied before it is changed. */
  #generation = 1;
  #size = 0;
  /**
   * The key of the last write, if that write created the key; otherwise empty. It is used to detect keys that are added in order.
   */
  #added = "";

  constructor() {
    super([new KeyBlock("", Buffer.alloc(0))], [""]);
  }

  get size(): number {
    return this.#size;
  }

  set(record: KvRecord): void {
    const { key } = record;
    const at = this.blockOf(key);
    const block = this.#toChange(at);
    const found = block.find(key);
    const oldLarge = found < 0 ? undefined : block.largeValue(found);
    if (found < 0) this.#size++;
    const position = block.put(found, record);
    this.#largeChanged(key, oldLarge, block.largeValue(position));
    this.owners.add(block, record.owner);
    if (block.isFull) this.#divide(at, position);
    this.#added = found < 0 ? key : "";
  }

  /** Splits the full block `this.blocks[at]` in two. `position` is the place in that block of the record that was just written. */
  #divide(at: number, position: number): void {
    const block = this.blocks[at]!;
    // If keys are being added in order, split at the new key instead of in the middle, so that the lower block stays full.
    const isInOrder = position > block.middle && block.key(position - 1) === this.#added;
    const cut = isInOrder ? position : block.middle;
    const upper = block.slice(cut, block.count, isInOrder);
    this.blocks.splice(at, 1, this.#changed(block.slice(0, cut)), this.#changed(upper));
    this.bounds.splice(at + 1, 0, this.blocks[at + 1]!.from);
    for (const half of this.blocks.slice(at, at + 2)) this.owners.read(half);
  }

  delete(key: string): void {
    const at = this.blockOf(key);
    const found = this.blocks[at]!.find(key);
    if (found < 0) return;
    const block = this.#toChange(at);
    this.#largeChanged(key, block.largeValue(found), undefined);
    this.#size--;
    block.remove(found);
    if (block.count > 0 || at === 0) return;
    this.owners.read(block);
    this.blocks.splice(at, 1);
    this.bounds.splice(at, 1);
  }

  /** See `StateReader.kvOfOwner`. */
  ofOwner(owner: string, after: string, readMax: number): { records: KvRecord[]; next: string | undefined } {
    const records: KvRecord[] = [];
    let readCount = 0;
    for (const bound of this.owners.bounds(owner, this.bounds[this.blockOf(after)]!)) {
      const block = this.blocks[this.blockOf(bound)]!;
      for (let position = 0; position < block.count; position++) {
        const key = block.key(position);
        if (compareText(key, after) <= 0) continue;
        if (block.attributes(position)?.owner === owner && !isReservedKey(key))
          records.push(block.record(position, key));
        if (++readCount >= readMax) return { records, next: key };
      }
    }
    return { records, next: undefined };
  }

  /** Returns the rows that changed since the previous call, for the next checkpoint. Later changes do not affect the result. */
  takeChanges(): Generator<RowChange> {
    const changes = blockChanges(this.#changedBlocks, this.#changedValues);
    this.#changedBlocks = new Map();
    this.#changedValues = new Map();
    this.#generation++;
    return changes;
  }

  /** Returns a view that has the current keys of a range, without copying them. Later changes do not affect it. */
  frozen({ from, to }: Pick<KeyRange, "from" | "to"> = { from: "", to: undefined }): KeyView {
    const start = this.blockOf(from);
    const end = to === undefined ? undefined : this.blockOf(to) + 1;
    this.#generation++;
    return new KeyView(this.blocks.slice(start, end), this.bounds.slice(start, end));
  }

  /**
   * Like {@link frozen}, but for readers outside of the store. The view expires if too much changes meanwhile; see
   * {@link Listings}.
   */
  listing(range: KeyRange): Pick<KeyView, "kvPage"> {
    const generation = this.#generation;
    return this.#listings.add(this.frozen(range), generation);
  }

  /** Fills this key table, which must be empty, with the blocks of key records that were read from the database. */
  restore(rows: Iterable<SavedBlock>): void {
    for (const { block, readLargeValue } of rows) {
      const at = block.from === "" ? 0 : this.blocks.length;
      this.blocks[at] = block;
      this.bounds[at] = block.from;
      this.#size += block.count;
      for (let position = 0; position < block.count; position++) {
        if (block.isLarge(position)) block.setLargeValue(position, readLargeValue(block.key(position)));
      }
    }
  }

  #largeChanged(key: string, old: string | undefined, value: string | undefined): void {
    if (old === undefined && value === undefined) return;
    this.#listings.replaced(textBytes(old ?? ""));
    this.#changedValues.set(key, value ?? null);
  }

  #toChange(at: number): KeyBlock {
    const block = this.blocks[at]!;
    if (block.generation === this.#generation) return block;
    this.#listings.replaced(block.byteLength, block.generation);
    this.blocks[at] = this.#changed(block.slice());
    return this.blocks[at];
  }

  #changed(block: KeyBlock): KeyBlock {
    block.generation = this.#generation;
    this.#changedBlocks.set(block.from, block);
    return block;
  }
}
