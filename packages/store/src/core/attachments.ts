import type { LeaseId } from "@dister/types";

/** Names of keys, locks, or services by the lease or the agent on which they depend. */
export class Attachments<Holder = LeaseId> {
  readonly #names = new Map<Holder, Set<string>>();
  readonly #vacated: Set<Holder> | undefined;

  /** @param vacated - receives each holder that loses its last name. */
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

  /** Unordered. */
  of(holder: Holder): string[] {
    return [...(this.#names.get(holder) ?? [])];
  }
}
