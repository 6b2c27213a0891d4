import type { LeaseId } from "@dister/types";

/** An index from a holder (a lease or an agent) to the names of the keys, locks, or instances that depend on it. */
export class Attachments<Holder = LeaseId> {
  readonly #names = new Map<Holder, Set<string>>();
  readonly #vacated: Set<Holder> | undefined;

  /**
   * @param vacated - a set that collects each lease or agent whose last dependent key, lock, or instance is removed from this
   * index.
   */
  constructor(vacated?: Set<Holder>) {
    this.#vacated = vacated;
  }

  add(holder: Holder, name: string): void {
    this.#names.getOrInsertComputed(holder, () => new Set()).add(name);
  }

  delete(holder: Holder, name: string): void {
    const names = this.#names.get(holder);
    if (!names?.delete(name) || names.size > 0) return;
    this.#names.delete(holder);
    this.#vacated?.add(holder);
  }

  count(holder: Holder): number {
    return this.#names.get(holder)?.size ?? 0;
  }

  /** Returns the names of the keys, locks, or instances that depend on `holder` (a lease or an agent), in no defined order. */
  of(holder: Holder): string[] {
    return [...(this.#names.get(holder) ?? [])];
  }
}
