import type { LeaseId } from "@dister/types";

/** Names of keys, locks, or services by the lease on which they depend. */
export class Attachments {
  readonly #names = new Map<LeaseId, Set<string>>();
  readonly #vacated: Set<LeaseId>;

  /** @param vacated - receives each lease that loses its last name. */
  constructor(vacated: Set<LeaseId>) {
    this.#vacated = vacated;
  }

  add(lease: LeaseId, name: string): void {
    const names = this.#names.get(lease);
    if (names === undefined) this.#names.set(lease, new Set([name]));
    else names.add(name);
  }

  delete(lease: LeaseId, name: string): void {
    const names = this.#names.get(lease);
    if (!names?.delete(name) || names.size > 0) return;
    this.#names.delete(lease);
    this.#vacated.add(lease);
  }

  count(lease: LeaseId): number {
    return this.#names.get(lease)?.size ?? 0;
  }

  /** Unordered. */
  of(lease: LeaseId): string[] {
    return [...(this.#names.get(lease) ?? [])];
  }
}
