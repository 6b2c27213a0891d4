import type { Entry } from "./subscription.ts";

/** Approximate memory of a target without its items. */
const TARGET_BYTES = 1_024;

interface Group {
  readonly name: string;
  bytes: number;
  /** Least recently used first. */
  readonly entries: Set<Entry>;
}

/**
 * Knows how much of the cache each token uses, and which target must leave a full cache: the least recently used one of the token that
 * uses the most. A token's empty targets are a group of their own, so that questions for made-up names displace only each other.
 */
export class CacheUse {
  bytes = 0;
  readonly #uses = new Map<Entry, { group: Group; bytes: number; usedMs: number }>();
  readonly #groups = new Map<string, Group>();

  get size(): number {
    return this.#uses.size;
  }

  entries(): Entry[] {
    return [...this.#uses.keys()];
  }

  usedMs(entry: Entry): number {
    return this.#uses.get(entry)!.usedMs;
  }

  /** Records a read. */
  touch(entry: Entry, usedMs: number): void {
    const use = this.#uses.get(entry);
    if (use === undefined) return this.#add(entry, { bytes: 0, usedMs });
    use.usedMs = usedMs;
    use.group.entries.delete(entry);
    use.group.entries.add(entry);
  }

  /** Records the present size of a target, and returns it. */
  resize(entry: Entry): number {
    const use = this.#uses.get(entry)!;
    const bytes = TARGET_BYTES + entry.bytes;
    if (use.group.name === groupName(entry)) {
      this.#count(use.group, bytes - use.bytes);
      use.bytes = bytes;
    } else {
      this.delete(entry);
      this.#add(entry, { bytes, usedMs: use.usedMs });
    }
    return bytes;
  }

  delete(entry: Entry): void {
    const use = this.#uses.get(entry);
    if (use === undefined) return;
    this.#uses.delete(entry);
    this.#count(use.group, -use.bytes);
    use.group.entries.delete(entry);
    if (use.group.entries.size === 0) this.#groups.delete(use.group.name);
  }

  /** Returns the target that must leave because of the limit on memory, or on the number of targets. */
  toDisplace(limit: "bytes" | "size"): Entry {
    const weight = ({ bytes, entries }: Group): number => (limit === "bytes" ? bytes : entries.size);
    const [oldest] = this.#groups.values().reduce((most, one) => (weight(one) > weight(most) ? one : most)).entries;
    return oldest!;
  }

  #add(entry: Entry, { bytes, usedMs }: { bytes: number; usedMs: number }): void {
    const group = this.#groups.getOrInsertComputed(groupName(entry), (name) => ({
      name,
      bytes: 0,
      entries: new Set(),
    }));
    this.#uses.set(entry, { group, bytes, usedMs });
    group.entries.add(entry);
    this.#count(group, bytes);
  }

  #count(group: Group, bytes: number): void {
    group.bytes += bytes;
    this.bytes += bytes;
  }
}

function groupName({ bytes, subscription }: Entry): string {
  return `${bytes === 0} ${subscription.secret}`;
}
