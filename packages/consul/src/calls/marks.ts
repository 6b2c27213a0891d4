import { prefixIncludes } from "@dister/model/keys";

/** Between this many names of deleted things, and twice as many, are remembered. */
const DELETED_MIN = 5_000;

/**
 * Remembers the log index of the last change for names. It forgets only the oldest names of things that no longer exist. All names
 * without a mark share one index, the floor, which is never before their last change.
 */
export class Marks {
  /** The name that was set longest ago comes first. */
  readonly #indexes = new Map<string, number>();
  readonly #exists: (name: string) => boolean;
  #floor: number;
  #sizeMax = 2 * DELETED_MIN;

  constructor(floor: number, exists: (name: string) => boolean = () => false) {
    this.#floor = floor;
    this.#exists = exists;
  }

  set(name: string, index: number): void {
    this.#indexes.delete(name);
    if (this.#indexes.set(name, index).size <= this.#sizeMax) return;
    // Drop many names at once. Each rise of the floor ends some queries with a new index but no change, so it should be rare.
    const deleted = [...this.#indexes].filter(([one]) => !this.#exists(one));
    for (const [oldest, floor] of deleted.slice(0, -DELETED_MIN)) {
      this.#indexes.delete(oldest);
      this.#floor = Math.max(this.#floor, floor);
    }
    this.#sizeMax = this.#indexes.size + DELETED_MIN;
  }

  /**
   * Returns the index of a name. Something that exists gets a mark, so that its index stays when the floor rises.
   * @param stored - returns another index that is not before the last change. It is used if it is lower than the floor.
   */
  of(name: string, stored?: () => number): number {
    const marked = this.#indexes.get(name);
    if (marked !== undefined) return marked;
    if (!this.#exists(name)) return this.#floor;
    const index = Math.min(this.#floor, stored?.() ?? this.#floor);
    this.set(name, index);
    return index;
  }

  ofPrefix(prefix: string): number {
    let newest = this.#floor;
    for (const [name, index] of this.#indexes) if (index > newest && prefixIncludes(prefix, name)) newest = index;
    return newest;
  }
}
