import { compareText, SortedList } from "@dister/model/collections";
import { Attachments } from "../core/attachments.ts";
import type { KeyBlock } from "./key-block.ts";

/**
 * An index from owners to the blocks with their keys, which needs no memory for each key. A block is named by its lower bound. It
 * can stay listed for an owner whose keys have left it, until it is split or has twice as many owners as keys.
 */
export class BlockOwners {
  readonly #ofOwner = new Map<string, SortedList<string>>();
  readonly #ofBlock = new Attachments<string>();

  /** Call this when a block has got a key of an owner. */
  add(block: KeyBlock, owner: string | undefined): void {
    if (owner === undefined || this.#ofBlock.has(block.from, owner)) return;
    this.#ofBlock.add(block.from, owner);
    this.#ofOwner.getOrInsertComputed(owner, () => new SortedList(compareText)).set(block.from);
    if (this.#ofBlock.count(block.from) > 2 * block.count) this.read(block);
  }

  /** Replaces the owners of a block by those of its keys. */
  read(block: KeyBlock): void {
    for (const owner of this.#ofBlock.of(block.from)) {
      const bounds = this.#ofOwner.get(owner)!;
      this.#ofBlock.delete(block.from, owner);
      bounds.delete(block.from);
      if (bounds.first === undefined) this.#ofOwner.delete(owner);
    }
    for (let position = 0; position < block.count; position++) this.add(block, block.attributes(position)?.owner);
  }

  /** Iterates over the lower bounds of an owner's blocks in order, from the bound `from`. */
  bounds(owner: string, from: string): Iterable<string> {
    return this.#ofOwner.get(owner)?.from(from) ?? [];
  }
}
