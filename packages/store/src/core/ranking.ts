import { SortedList } from "@dister/model/collections";

interface Ranked<Name> {
  readonly name: Name;
  readonly score: number;
}

/**
 * Keeps names sorted by a score, the highest first. Scores change with every write and are rarely read, so a change only marks the
 * name, and the next read sorts the marked names in.
 */
export class Ranking<Name> {
  readonly #scoreOf: (name: Name) => number;
  readonly #byName = new Map<Name, Ranked<Name>>();
  readonly #sorted: SortedList<Ranked<Name>>;
  readonly #changed = new Set<Name>();

  /** @param compareNames - sorts the names that have the same score. */
  constructor(scoreOf: (name: Name) => number, compareNames: (a: Name, b: Name) => number) {
    this.#scoreOf = scoreOf;
    this.#sorted = new SortedList((a, b) => b.score - a.score || compareNames(a.name, b.name));
  }

  /** Adds a name, or notes that its score may have changed. */
  changed(name: Name): void {
    this.#changed.add(name);
  }

  delete(name: Name): void {
    const old = this.#byName.get(name);
    if (old !== undefined) this.#sorted.delete(old);
    this.#byName.delete(name);
    this.#changed.delete(name);
  }

  /** Iterates over the names. No score may change in the meantime. */
  *names(): Generator<Name> {
    for (const name of this.#changed) {
      const ranked = { name, score: this.#scoreOf(name) };
      this.delete(name);
      this.#byName.set(name, ranked);
      this.#sorted.set(ranked);
    }
    for (const { name } of this.#sorted) yield name;
  }
}
