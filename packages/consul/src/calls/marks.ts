import { prefixIncludes } from "@dister/model/keys";

/** At least this many names of deleted things are remembered. */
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
  /** The changes until the next search for deleted things. The size would not do, because deleting a marked thing does not raise it. */
  #untilSearch = 2 * DELETED_MIN;

  constructor(floor: number, exists: (name: string) => boolean = () => false) {
    this.#floor = floor;
    this.#exists = exists;
  }

  set(name: string, index: number): void {
    this.#indexes.delete(name);
    this.#indexes.set(name, index);
    if (--this.#untilSearch === 0) this.#forgetDeleted();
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

  #forgetDeleted(): void {
    const deleted = [...this.#indexes].filter(([name]) => !this.#exists(name));
    // Drop many names at once. Each rise of the floor ends some queries with a new index but no change, so it should be rare.
    for (const [oldest, floor] of deleted.length < 2 * DELETED_MIN ? [] : deleted.slice(0, -DELETED_MIN)) {
      this.#indexes.delete(oldest);
      this.#floor = Math.max(this.#floor, floor);
    }
    this.#untilSearch = Math.max(DELETED_MIN, Math.floor(this.#indexes.size / 4));
  }
}
