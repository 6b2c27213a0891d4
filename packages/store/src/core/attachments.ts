import type { LeaseId } from "@dister/types";

/** An index from a holder, such as a lease, an agent, or an owner, to the names of the records that belong to it. */
export class Attachments<Holder = LeaseId, Name = string> {
  readonly #names = new Map<Holder, Set<Name>>();
  readonly #vacated: Set<Holder> | undefined;

  /**
   * @param vacated - a set that collects each lease or agent whose last dependent key, lock, or instance is removed from this
   * index.
   */
  constructor(vacated?: Set<Holder>) {
    this.#vacated = vacated;
  }

  add(holder: Holder, name: Name): void {
    this.#names.getOrInsertComputed(holder, () => new Set()).add(name);
  }

  delete(holder: Holder, name: Name): void {
    const names = this.#names.get(holder);
    if (!names?.delete(name) || names.size > 0) return;
    this.#names.delete(holder);
    this.#vacated?.add(holder);
  }

  has(holder: Holder, name: Name): boolean {
    return this.#names.get(holder)?.has(name) ?? false;
  }

  count(holder: Holder): number {
    return this.#names.get(holder)?.size ?? 0;
  }

  /** Moves a name from one holder to another. Undefined stands for no holder. */
  move(name: Name, from: Holder | undefined, to: Holder | undefined): void {
    if (from === to) return;
    if (from !== undefined) this.delete(from, name);
    if (to !== undefined) this.add(to, name);
  }

  /** Returns the names that belong to `holder`, in no defined order. */
  of(holder: Holder): Name[] {
    return [...(this.#names.get(holder) ?? [])];
  }

  /** As {@link of}, without a copy. The index must not change during the iteration. */
  *each(holder: Holder): Generator<Name> {
    yield* this.#names.get(holder) ?? [];
  }

  holders(): Holder[] {
    return [...this.#names.keys()];
  }
}
