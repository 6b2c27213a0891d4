import type { LeaseId } from "@dister/types";

/** Names of keys, locks, or services by the lease on which they depend. */
export class Attachments {
  readonly #names = new Map<LeaseId, Set<string>>();

  add(lease: LeaseId, name: string): void {
    const names = this.#names.get(lease);
    if (names === undefined) this.#names.set(lease, new Set([name]));
    else names.add(name);
  }

  delete(lease: LeaseId, name: string): void {
    const names = this.#names.get(lease);
    if (names?.delete(name) && names.size === 0) this.#names.delete(lease);
  }

  count(lease: LeaseId): number {
    return this.#names.get(lease)?.size ?? 0;
  }

  /** Unordered. */
  of(lease: LeaseId): string[] {
    return [...(this.#names.get(lease) ?? [])];
  }
}
