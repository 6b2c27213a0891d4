import type { LeaseId } from "@dister/types";

/** An index from a holder (a lease or an agent) to the names of the keys, locks, or instances that depend on it. */
export class Attachments<Holder = LeaseId> {
  readonly #names = new Map<Holder, Set<string>>();
  readonly #vacated: Set<Holder> | undefined;

  /** @param vacated - a set to which a holder is added when its last name is removed. */
  constructor(vacated?: Set<Holder>) {
    this.#vacated = vacated;
  }

  add(holder: Holder, name: string): void {
    const names = this.#names.get(holder);
    if (names === undefined) this.#names.set(holder, new Set([name]));
    else names.add(name);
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

  /** Returns the names that depend on a holder, in no defined order. */
  of(holder: Holder): string[] {
    return [...(this.#names.get(holder) ?? [])];
  }
}
